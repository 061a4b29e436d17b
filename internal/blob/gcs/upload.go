package gcs

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/blob/rest"
)

// partSize is a multiple of 256 KiB, which the service requires.
const partSize = 16 << 20

func (s *store) Create(ctx context.Context, key string, exclusive bool) (blob.Writer, error) {
	return rest.NewWriter(ctx, &upload{store: s, key: key, exclusive: exclusive}, partSize, 1), nil
}

// upload writes one object. A long one is written by a resumable upload, whose parts must come in order.
type upload struct {
	store     *store
	key       string
	exclusive bool
	session   *url.URL
	at        int64  // bytes that the service has
	sum       uint32 // CRC-32C of these bytes
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// begin returns the request that begins an upload.
func (u *upload) begin(kind string) rest.Request {
	query := url.Values{"uploadType": {kind}, "name": {u.key}}
	if u.exclusive {
		query.Set("ifGenerationMatch", "0") // the generation of an object that does not exist
	}
	return u.store.request(http.MethodPost, query, "upload", "storage", "v1", "b", u.store.bucket, "o")
}

// Put implements rest.Upload.
func (u *upload) Put(ctx context.Context, whole []byte) error {
	r := u.begin("media")
	r.Header.Set("Content-Type", "application/octet-stream")
	r.Body = whole
	_, body, err := u.store.client.Read(ctx, r)
	if err != nil {
		return err
	}
	u.sum = crc32.Checksum(whole, castagnoli)
	return u.compare(ctx, body)
}

// compare compares the checksum of the stored object. If it differs, compare removes the object and returns an error.
func (u *upload) compare(ctx context.Context, body []byte) error {
	var written object
	if err := json.Unmarshal(body, &written); err != nil {
		return fmt.Errorf("write %s: read the answer: %w", u.key, err)
	}
	sum := base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, u.sum))
	if written.CRC32C == "" || written.CRC32C == sum {
		return nil
	}
	return errors.Join(fmt.Errorf("write %s: the stored object has CRC-32C %s, what was sent has %s", u.key, written.CRC32C, sum), u.store.Delete(ctx, u.key))
}

// Begin implements rest.Upload.
func (u *upload) Begin(ctx context.Context) error {
	r := u.begin("resumable")
	r.Header.Set("X-Upload-Content-Type", "application/octet-stream")
	header, _, err := u.store.client.Read(ctx, r)
	if err != nil {
		return err
	}
	if u.session, err = url.Parse(header.Get("Location")); err != nil || u.session.Host == "" {
		return fmt.Errorf("%s: the answer does not say where to write", r)
	}
	return nil
}

// Part implements rest.Upload.
func (u *upload) Part(ctx context.Context, _ int, part []byte) error {
	_, err := u.send(ctx, part, "*")
	return err
}

// Finish implements rest.Upload.
func (u *upload) Finish(ctx context.Context, _ int, part []byte) error {
	body, err := u.send(ctx, part, strconv.FormatInt(u.at+int64(len(part)), 10))
	if err != nil {
		return err
	}
	return u.compare(ctx, body)
}

// send sends a part until the service has all of it. The service ignores bytes that it already has.
func (u *upload) send(ctx context.Context, part []byte, total string) ([]byte, error) {
	u.sum = crc32.Update(u.sum, castagnoli, part)
	for {
		r := rest.Request{
			Method: http.MethodPut, URL: u.session, Body: part,
			Header: http.Header{"Content-Range": {fmt.Sprintf("bytes %d-%d/%s", u.at, u.at+int64(len(part))-1, total)}},
			Accept: func(status int) bool { return status/100 == 2 || status == http.StatusPermanentRedirect }, // 308: continue
		}
		status, header, body, err := u.store.client.ReadStatus(ctx, r)
		if err != nil {
			return nil, err
		}
		if status != http.StatusPermanentRedirect {
			u.at += int64(len(part))
			return body, nil
		}
		stored, err := storedBytes(header.Get("Range"))
		if err != nil || stored < u.at || stored > u.at+int64(len(part)) {
			return nil, fmt.Errorf("%s: the service has the range %q after %d bytes", r, header.Get("Range"), u.at+int64(len(part)))
		}
		part = part[stored-u.at:]
		u.at = stored
		if len(part) == 0 {
			return body, nil
		}
	}
}

// storedBytes returns how many bytes the service has: 10 for "bytes=0-9", and 0 for "".
func storedBytes(header string) (int64, error) {
	if header == "" {
		return 0, nil
	}
	last, err := strconv.ParseInt(strings.TrimPrefix(header, "bytes=0-"), 10, 64)
	return last + 1, err
}

// Discard implements rest.Upload.
func (u *upload) Discard(ctx context.Context) error {
	const cancelled = 499
	r := rest.Request{Method: http.MethodDelete, URL: u.session, Accept: func(status int) bool { return status/100 == 2 || status == cancelled }}
	_, _, err := u.store.client.Read(ctx, r)
	if errors.Is(err, blob.ErrNotFound) { // the upload has ended
		return nil
	}
	return err
}
