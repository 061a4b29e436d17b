package azure

import (
	"context"
	"crypto/md5"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"encoding/xml"
	"net/http"
	"net/url"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/blob/rest"
)

const (
	// partSize allows objects of 390 GiB: a blob has 50,000 blocks at most.
	partSize = 8 << 20
	// atOnce is how many parts of an object are sent at once.
	atOnce = 5
)

func (s *store) Create(ctx context.Context, key string, exclusive bool) (blob.Writer, error) {
	u := &upload{store: s, key: key, exclusive: exclusive}
	_, err := rand.Read(u.block[:16])
	return rest.NewWriter(ctx, u, partSize, atOnce), err
}

// upload writes one block blob.
type upload struct {
	store     *store
	key       string
	exclusive bool
	// block begins the names of the blocks, so that those of two writers differ. All names of a blob are equally long.
	block [64]byte
}

// name returns the name of a block.
func (u *upload) name(number int) string {
	name := u.block
	binary.BigEndian.PutUint32(name[16:], uint32(number))
	return base64.StdEncoding.EncodeToString(name[:])
}

func (u *upload) put(ctx context.Context, query url.Values, body []byte, header http.Header) error {
	r := u.store.request(http.MethodPut, u.key, query)
	r.Body, r.Header = body, header
	sum := md5.Sum(body) // the service compares it
	r.Header.Set("Content-MD5", base64.StdEncoding.EncodeToString(sum[:]))
	_, _, err := u.store.client.Read(ctx, r)
	return err
}

// appearing returns the header of the request that creates the object.
func (u *upload) appearing() http.Header {
	h := http.Header{}
	h.Set("X-Ms-Blob-Content-Type", "application/octet-stream")
	if u.exclusive {
		h.Set("If-None-Match", "*")
	}
	return h
}

// Put implements rest.Upload.
func (u *upload) Put(ctx context.Context, whole []byte) error {
	h := u.appearing()
	h.Set("X-Ms-Blob-Type", "BlockBlob")
	return u.put(ctx, nil, whole, h)
}

// Begin implements rest.Upload.
func (u *upload) Begin(context.Context) error { return nil }

// Part implements rest.Upload.
func (u *upload) Part(ctx context.Context, number int, part []byte) error {
	return u.put(ctx, url.Values{"comp": {"block"}, "blockid": {u.name(number)}}, part, http.Header{})
}

// Finish implements rest.Upload.
func (u *upload) Finish(ctx context.Context, number int, last []byte) error {
	if err := u.Part(ctx, number, last); err != nil {
		return err
	}
	list := struct {
		XMLName xml.Name `xml:"BlockList"`
		Latest  []string
	}{}
	for i := range number {
		list.Latest = append(list.Latest, u.name(i+1))
	}
	body, err := xml.Marshal(list)
	if err != nil {
		return err
	}
	return u.put(ctx, url.Values{"comp": {"blocklist"}}, body, u.appearing())
}

// Discard implements rest.Upload. The service removes blocks that no blob has after a week.
func (u *upload) Discard(context.Context) error { return nil }
