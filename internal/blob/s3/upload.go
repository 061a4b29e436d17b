package s3

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/xml"
	"errors"
	"hash/crc32"
	"net/http"
	"net/url"
	"strconv"
	"sync"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/blob/rest"
)

const (
	// partSize allows objects of 78 GiB: an upload has 10,000 parts at most.
	partSize = 8 << 20
	// atOnce is how many parts of an object are sent at once.
	atOnce = 5
)

func (s *store) Create(ctx context.Context, key string, exclusive bool) (blob.Writer, error) {
	return rest.NewWriter(ctx, &upload{store: s, key: key, exclusive: exclusive}, partSize, atOnce), nil
}

// upload writes one object.
type upload struct {
	store     *store
	key       string
	exclusive bool
	id        string // of an upload in parts

	mu    sync.Mutex
	parts []part // by number, from 1
}

// part describes a part to the service when the object is put together.
type part struct {
	PartNumber    int
	ETag          string
	ChecksumCRC32 string `xml:",omitempty"`
}

// checksum adds the CRC-32 of a body to the header, and returns it.
func (u *upload) checksum(h http.Header, body []byte) string {
	if u.store.noChecksum {
		return ""
	}
	sum := base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(body)))
	h.Set("X-Amz-Checksum-Crc32", sum)
	return sum
}

// only adds the condition that no object has the key, if the upload is exclusive.
func (u *upload) only(h http.Header) {
	if u.exclusive {
		h.Set("If-None-Match", "*")
	}
}

// Put implements rest.Upload.
func (u *upload) Put(ctx context.Context, whole []byte) error {
	r := u.store.request(http.MethodPut, u.key, nil)
	r.Body = whole
	r.Header.Set("Content-Type", "application/octet-stream")
	u.store.encrypt(r.Header)
	u.checksum(r.Header, whole)
	u.only(r.Header)
	_, _, err := u.store.client.Read(ctx, r)
	return err
}

// Begin implements rest.Upload.
func (u *upload) Begin(ctx context.Context) error {
	r := u.store.request(http.MethodPost, u.key, url.Values{"uploads": {""}})
	r.Header.Set("Content-Type", "application/octet-stream")
	u.store.encrypt(r.Header)
	if !u.store.noChecksum {
		r.Header.Set("X-Amz-Checksum-Algorithm", "CRC32")
	}
	var answer struct {
		ID string `xml:"UploadId"`
	}
	if err := u.store.read(ctx, r, &answer); err != nil {
		return err
	}
	if answer.ID == "" {
		return errors.New("begin an upload in parts: the answer has no upload ID")
	}
	u.id = answer.ID
	return nil
}

// Part implements rest.Upload.
func (u *upload) Part(ctx context.Context, number int, body []byte) error {
	r := u.store.request(http.MethodPut, u.key, url.Values{"partNumber": {strconv.Itoa(number)}, "uploadId": {u.id}})
	r.Body = body
	sum := u.checksum(r.Header, body)
	header, _, err := u.store.client.Read(ctx, r)
	if err != nil {
		return err
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	for len(u.parts) < number {
		u.parts = append(u.parts, part{})
	}
	u.parts[number-1] = part{PartNumber: number, ETag: header.Get("ETag"), ChecksumCRC32: sum}
	return nil
}

// Finish implements rest.Upload.
func (u *upload) Finish(ctx context.Context, number int, last []byte) error {
	if err := u.Part(ctx, number, last); err != nil {
		return err
	}
	body, err := xml.Marshal(struct {
		XMLName xml.Name `xml:"http://s3.amazonaws.com/doc/2006-03-01/ CompleteMultipartUpload"`
		Part    []part
	}{Part: u.parts})
	if err != nil {
		return err
	}
	r := u.store.request(http.MethodPost, u.key, url.Values{"uploadId": {u.id}})
	r.Body = body
	r.Header.Set("Content-Type", "application/xml")
	u.only(r.Header)
	return u.store.read(ctx, r, &struct{}{})
}

// Discard implements rest.Upload.
func (u *upload) Discard(ctx context.Context) error {
	_, _, err := u.store.client.Read(ctx, u.store.request(http.MethodDelete, u.key, url.Values{"uploadId": {u.id}}))
	if errors.Is(err, blob.ErrNotFound) { // the object has appeared, or its parts are removed already
		return nil
	}
	return err
}
