package cloud

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"cloud.google.com/go/storage"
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
	var next []byte
	listed, err := withoutPanic(func() (listed []*gocloud.ListObject, err error) {
		listed, next, err = s.bucket.ListPage(ctx, from, pageSize, options)
		return listed, err
	})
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
	a, err := withoutPanic(func() (*gocloud.Attributes, error) { return s.bucket.Attributes(ctx, key) })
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
	r := &reader{ctx: ctx, store: s, key: key, at: offset}
	var err error
	if r.download, err = r.request(length); err != nil {
		return nil, s.failure("read", key, err)
	}
	if r.end = r.download.Size(); length >= 0 {
		r.end = min(r.end, offset+length)
	}
	return r, nil
}

type reader struct {
	ctx      context.Context
	store    *store
	key      string
	download *download
	at, end  int64
}

// download is one request for a part of an object.
type download struct {
	*gocloud.Reader
	start  int64
	ctx    context.Context // its cause is the error that has broken the answer; see cancellingBody
	cancel context.CancelCauseFunc
}

func (r *reader) request(length int64) (d *download, err error) {
	d = &download{start: r.at}
	d.ctx, d.cancel = context.WithCancelCause(r.ctx)
	d.Reader, err = withoutPanic(func() (*gocloud.Reader, error) {
		return r.store.bucket.NewRangeReader(context.WithValue(d.ctx, downloadKey{}, d.cancel), r.key, r.at, length, nil)
	})
	if err != nil {
		d.cancel(nil)
		return nil, err
	}
	return d, nil
}

func (r *reader) Read(p []byte) (int, error) {
	n, err := r.download.Read(p)
	if r.at += int64(n); err != nil && r.ctx.Err() == nil {
		err = cmp.Or(context.Cause(r.download.ctx), err)
	}
	switch {
	case errors.Is(err, io.EOF) && r.at >= r.end:
		return n, io.EOF
	case err != nil && r.download.start < r.at && r.at < r.end && r.download.version() != "" && !errors.Is(err, outgoing.ErrSilent):
		err = r.resume()
	}
	return n, r.store.failure("read", r.key, err)
}

func (r *reader) resume() error {
	next, err := r.request(r.end - r.at)
	if err != nil {
		return err
	}
	if next.version() != r.download.version() {
		return errors.Join(errors.New("the object was replaced while it was read"), next.Close())
	}
	_ = r.download.Close() // its connection is broken
	r.download = next
	return nil
}

func (r *reader) Close() error { return r.store.failure("read", r.key, r.download.Close()) }

func (d *download) Close() error {
	defer d.cancel(nil)
	return d.Reader.Close()
}

// version identifies the contents of the object. It is "" if the service does not tell.
func (d *download) version() string {
	var amazon s3.GetObjectOutput
	var azure azblob.DownloadStreamResponse
	var google *storage.Reader
	switch {
	case d.As(&amazon) && amazon.ETag != nil:
		return *amazon.ETag
	case d.As(&azure) && azure.ETag != nil:
		return string(*azure.ETag)
	case d.As(&google) && google.Attrs.Generation != 0:
		return strconv.FormatInt(google.Attrs.Generation, 10)
	}
	return ""
}
