package blob_test

import (
	"context"
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"testing"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/test/blobtest"
)

func TestMemory(t *testing.T) { blobtest.Run(t, blob.NewMemory()) }

func TestFolder(t *testing.T) {
	dir := t.TempDir()
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(dir, link); err != nil {
		t.Fatal(err)
	}
	b, err := blob.OpenFolder(link)
	if err != nil {
		t.Fatal(err)
	}
	blobtest.Run(t, b)
	left, err := filepath.Glob(filepath.Join(dir, "*", "*.tmp"))
	if len(left) > 0 || err != nil {
		t.Errorf("left in the folder: %v, %v", left, err)
	}
	for _, key := range []string{"../x", "a/../../x", "/x", "", "."} {
		if err := b.WriteAll(t.Context(), key, nil); err == nil {
			t.Errorf("%q was written", key)
		}
	}
}

func TestPrefix(t *testing.T) {
	inner := blob.NewMemory()
	blob.Register("s3", func(_ context.Context, u *url.URL) (blob.Store, error) {
		if u.RawQuery != "other=1" {
			return nil, errors.New("the query is " + u.RawQuery)
		}
		return blob.Unwrap(inner), nil
	}, func(*url.URL) error { return nil })
	b, err := blob.Open(t.Context(), "s3://bucket?other=1&prefix=some/folder/", "")
	if err != nil {
		t.Fatal(err)
	}
	blobtest.Run(t, b)
	if ok, err := inner.Exists(t.Context(), "some/folder/exclusive/x"); !ok || err != nil {
		t.Errorf("the object has no prefix: %t, %v", ok, err)
	}
}
