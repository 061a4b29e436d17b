package rest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/blob"
)

// Attributes returns the description of an object from the answer to a HEAD request.
func (c *Client) Attributes(ctx context.Context, r Request) (*blob.Attributes, error) {
	header, _, err := c.Read(ctx, r)
	if err != nil {
		return nil, err
	}
	size, err := strconv.ParseInt(header.Get("Content-Length"), 10, 64)
	if err != nil {
		return nil, fmt.Errorf("%s: the answer has no size", r)
	}
	modified, err := http.ParseTime(header.Get("Last-Modified"))
	if err != nil {
		return nil, fmt.Errorf("%s: the answer has no time: %w", r, err)
	}
	return &blob.Attributes{Size: size, ModTime: modified}, nil
}

// Get reads length bytes of an object from offset. length must not be 0; if it is negative, Get reads to the end. After
// a broken connection, the reader continues with another request, which fails if the object has been replaced.
func (c *Client) Get(ctx context.Context, r Request, offset, length int64) (io.ReadCloser, error) {
	b := &body{ctx: ctx, client: c, request: r, at: offset, end: -1, wait: c.backoff()}
	if length >= 0 {
		b.end = offset + length
	}
	if err := b.open(); err != nil {
		return nil, err
	}
	return b, nil
}

type body struct {
	ctx     context.Context
	client  *Client
	request Request
	answer  *http.Response
	first   http.Header // of the first answer
	at, end int64       // end is -1 for the end of the object
	wait    backoff.Backoff
}

// open requests the bytes that have not been read yet.
func (b *body) open() error {
	r := b.request
	r.Header = http.Header{}
	if b.request.Header != nil {
		r.Header = b.request.Header.Clone()
	}
	if b.end >= 0 {
		r.Header.Set("Range", fmt.Sprintf("bytes=%d-%d", b.at, b.end-1))
	} else if b.at > 0 {
		r.Header.Set("Range", fmt.Sprintf("bytes=%d-", b.at))
	}
	if b.first != nil && !b.client.pin(&r, b.first) {
		return errNotPinned
	}
	answer, err := b.client.Do(b.ctx, r)
	if err != nil {
		return err
	}
	if r.Header.Get("Range") != "" && answer.StatusCode != http.StatusPartialContent {
		return errors.Join(fmt.Errorf("%s: the answer is not the requested range", r), answer.Body.Close())
	}
	b.answer = answer
	if b.first == nil {
		b.first = answer.Header
	}
	return nil
}

// errNotPinned means that the rest could be read from another version of the object.
var errNotPinned = errors.New("the connection broke, and the service does not name the version of the object")

func (c *Client) pin(r *Request, first http.Header) bool {
	if c.Pin != nil {
		return c.Pin(r, first)
	}
	r.Header.Set("If-Match", first.Get("ETag"))
	return first.Get("ETag") != ""
}

// Read implements io.Reader.
func (b *body) Read(p []byte) (int, error) {
	n, err := b.answer.Body.Read(p)
	b.at += int64(n)
	if n > 0 {
		b.wait.Reset()
	}
	if err == nil || errors.Is(err, io.EOF) || b.ctx.Err() != nil {
		return n, err
	}
	if b.wait.Attempts() == attempts-1 || errors.Is(err, errSilent) {
		return n, fmt.Errorf("%s: read: %w", b.request, err)
	}
	if b.at == b.end {
		return n, io.EOF
	}
	_ = b.answer.Body.Close() // the connection is broken
	if err := b.wait.Wait(b.ctx); err != nil {
		return n, err
	}
	return n, b.open()
}

// Close implements io.Closer.
func (b *body) Close() error { return b.answer.Body.Close() }
