package cloud

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"

	azblob "github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	gocloud "gocloud.dev/blob"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/outgoing"
)

// pageSize is the number of objects in a page of a list.
const pageSize = 1000

// store implements blob.Store for a bucket of any cloud.
type store struct {
	bucket    *gocloud.Bucket
	transport *http.Transport
	name      string // such as "s3://bucket/"
}

func (s *store) Close() error {
	defer s.transport.CloseIdleConnections()
	return s.bucket.Close()
}

func (s *store) List(ctx context.Context, opts blob.ListOptions, token string) ([]*blob.ListObject, string, error) {
	from := []byte(token)
	if token == "" {
		from = gocloud.FirstPageToken
	}
	options := &gocloud.ListOptions{Prefix: opts.Prefix, Delimiter: opts.Delimiter, BeforeList: listAzureMetadata}
	listed, next, err := s.bucket.ListPage(ctx, from, pageSize, options)
	var page []*blob.ListObject
	for _, o := range listed {
		if !isAzureFolder(o) {
			page = append(page, &blob.ListObject{Key: storedKey(o), Size: o.Size, ModTime: o.ModTime, IsDir: o.IsDir})
		}
	}
	slices.SortFunc(page, func(a, b *blob.ListObject) int { return strings.Compare(a.Key, b.Key) }) // by the stored keys
	return page, string(next), s.failure("list", opts.Prefix, err)
}

func (s *store) Attributes(ctx context.Context, key string) (*blob.Attributes, error) {
	a, err := s.bucket.Attributes(ctx, key)
	if err != nil {
		return nil, s.failure("describe", key, err)
	}
	return &blob.Attributes{Size: a.Size, ModTime: a.ModTime}, nil
}

func (s *store) Delete(ctx context.Context, key string) error {
	return s.failure("delete", key, s.bucket.Delete(ctx, key))
}

func (s *store) Create(ctx context.Context, key string, exclusive bool) (blob.Writer, error) {
	ctx, cancel := context.WithCancel(ctx)
	options := &gocloud.WriterOptions{ContentType: "application/octet-stream", IfNotExist: exclusive}
	options.BeforeWrite = func(as func(any) bool) error {
		sendAzureChecksums(as)
		nameGoogleUpload(s.bucket, as, key, exclusive)
		return nil
	}
	upload, err := s.bucket.NewWriter(ctx, key, options)
	if err != nil {
		cancel()
		return nil, s.failure("write", key, err)
	}
	return &writer{store: s, key: key, upload: upload, cancel: cancel}, nil
}

type writer struct {
	store  *store
	key    string
	upload *gocloud.Writer
	cancel context.CancelFunc // makes the library discard the upload
}

func (w *writer) Write(p []byte) (int, error) {
	n, err := w.upload.Write(p)
	return n, w.store.failure("write", w.key, err)
}

func (w *writer) Close() error {
	defer w.cancel()
	return w.store.failure("write", w.key, w.upload.Close())
}

func (w *writer) Abort() error {
	w.cancel()
	if err := w.upload.Close(); errors.Is(err, errPartsLeft) {
		return w.store.failure("abort", w.key, err)
	}
	return nil
}

// Read continues with another request after a broken connection, unless the object has been replaced.
func (s *store) Read(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	download, err := s.bucket.NewRangeReader(ctx, key, offset, length, nil)
	if err != nil {
		return nil, s.failure("read", key, err)
	}
	end := download.Size()
	if length >= 0 {
		end = min(end, offset+length)
	}
	return &reader{ctx: ctx, store: s, key: key, download: download, start: offset, at: offset, end: end}, nil
}

type reader struct {
	ctx      context.Context
	store    *store
	key      string
	download *gocloud.Reader
	start    int64 // of download
	at, end  int64
}

func (r *reader) Read(p []byte) (int, error) {
	n, err := r.download.Read(p)
	r.at += int64(n)
	switch {
	case errors.Is(err, io.EOF) && r.at >= r.end:
		return n, io.EOF
	case err != nil && r.start < r.at && r.at < r.end && etag(r.download) != "" && !errors.Is(err, outgoing.ErrSilent):
		err = r.resume()
	}
	return n, r.store.failure("read", r.key, err)
}

func (r *reader) resume() error {
	next, err := r.store.bucket.NewRangeReader(r.ctx, r.key, r.at, r.end-r.at, nil)
	if err != nil {
		return err
	}
	if etag(next) != etag(r.download) {
		return errors.Join(errors.New("the object was replaced while it was read"), next.Close())
	}
	_ = r.download.Close() // its connection is broken
	r.download, r.start = next, r.at
	return nil
}

func (r *reader) Close() error { return r.store.failure("read", r.key, r.download.Close()) }

// etag returns the version of the object that is read. It returns "" for Google, whose library resumes downloads itself.
func etag(download *gocloud.Reader) string {
	var amazon s3.GetObjectOutput
	var azure azblob.DownloadStreamResponse
	switch {
	case download.As(&amazon) && amazon.ETag != nil:
		return *amazon.ETag
	case download.As(&azure) && azure.ETag != nil:
		return string(*azure.ETag)
	}
	return ""
}
