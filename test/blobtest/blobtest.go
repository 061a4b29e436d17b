// Package blobtest has the tests that every store passes.
package blobtest

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/blob"
)

// Run tests an empty bucket.
func Run(t *testing.T, b *blob.Bucket) {
	t.Run("object", func(t *testing.T) { object(t, b) })
	t.Run("list", func(t *testing.T) { list(t, b) })
	t.Run("exclusive", func(t *testing.T) { exclusive(t, b) })
	t.Run("aborted", func(t *testing.T) { aborted(t, b) })
	t.Run("parts", func(t *testing.T) { parts(t, b) })
	t.Run("missing", func(t *testing.T) { missing(t, b) })
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func content(t *testing.T, b *blob.Bucket, key, want string) {
	t.Helper()
	if text, err := b.ReadAll(t.Context(), key); err != nil || string(text) != want {
		t.Errorf("%s is %.100q, %v; want %.100q", key, text, err, want)
	}
}

func object(t *testing.T, b *blob.Bucket) {
	for _, key := range []string{"object/a", "object/a=1, b+c & (d) é %41.txt"} {
		began := time.Now()
		must(t, b.WriteAll(t.Context(), key, []byte("0123456789")))
		content(t, b, key, "0123456789")
		for _, part := range []struct {
			offset, length int64
			want           string
		}{{0, 3, "012"}, {4, 2, "45"}, {8, 2, "89"}, {8, -1, "89"}, {0, -1, "0123456789"}, {3, 0, ""}} {
			r, err := b.NewRangeReader(t.Context(), key, part.offset, part.length)
			must(t, err)
			text, err := io.ReadAll(r)
			if must(t, errors.Join(err, r.Close())); string(text) != part.want {
				t.Errorf("%d bytes from %d are %q, want %q", part.length, part.offset, text, part.want)
			}
		}
		a, err := b.Attributes(t.Context(), key)
		must(t, err)
		if a.Size != 10 || a.ModTime.Before(began.Add(-2*time.Second)) || a.ModTime.After(time.Now().Add(2*time.Second)) {
			t.Errorf("attributes %+v of an object written after %s", a, began)
		}
		must(t, b.WriteAll(t.Context(), key, nil))
		content(t, b, key, "")
		must(t, b.WriteAll(t.Context(), key, []byte("other")))
		must(t, b.Copy(t.Context(), key+".copy", key))
		must(t, b.Delete(t.Context(), key))
		content(t, b, key+".copy", "other")
		if there, err := b.Exists(t.Context(), key); there || err != nil {
			t.Errorf("%s is there after it was deleted: %t, %v", key, there, err)
		}
	}
}

func list(t *testing.T, b *blob.Bucket) {
	for _, key := range []string{"list/b/2", "list/a", "list/b/1", "list/b-c", "list/d/e/f", "list/é", "lis"} {
		must(t, b.WriteAll(t.Context(), key, []byte(key)))
	}
	for _, test := range []struct {
		opts blob.ListOptions
		want []string
	}{
		{blob.ListOptions{Prefix: "list/"}, []string{"list/a", "list/b-c", "list/b/1", "list/b/2", "list/d/e/f", "list/é"}},
		{blob.ListOptions{Prefix: "list/", Delimiter: "/"}, []string{"list/a", "list/b-c", "list/b/", "list/d/", "list/é"}},
		{blob.ListOptions{Prefix: "list/b"}, []string{"list/b-c", "list/b/1", "list/b/2"}},
		{blob.ListOptions{Prefix: "list/none/"}, nil},
	} {
		var keys []string
		it := b.List(&test.opts)
		for {
			o, err := it.Next(t.Context())
			if errors.Is(err, io.EOF) {
				break
			}
			must(t, err)
			if keys = append(keys, o.Key); !o.IsDir && (o.Size != int64(len(o.Key)) || time.Since(o.ModTime) > time.Hour) {
				t.Errorf("listed %+v", o)
			}
		}
		if !slices.Equal(keys, test.want) {
			t.Errorf("%+v lists %q, want %q", test.opts, keys, test.want)
		}
	}
}

// write writes an object in pieces.
func write(t *testing.T, b *blob.Bucket, key string, text []byte, exclusive bool) error {
	t.Helper()
	w, err := b.NewWriter(t.Context(), key, exclusive)
	must(t, err)
	for piece := range slices.Chunk(text, 1<<20) {
		if _, err := w.Write(piece); err != nil {
			return errors.Join(err, w.Abort())
		}
	}
	if there, err := b.Exists(t.Context(), key); there && !exclusive || err != nil {
		t.Errorf("%s is there before it is closed: %t, %v", key, there, err)
	}
	return w.Close()
}

func exclusive(t *testing.T, b *blob.Bucket) {
	must(t, write(t, b, "exclusive/x", []byte("first"), true))
	if err := write(t, b, "exclusive/x", []byte("second"), true); !errors.Is(err, blob.ErrExists) {
		t.Errorf("written twice: %v", err)
	}
	if err := write(t, b, "exclusive/x", make([]byte, 20<<20), true); !errors.Is(err, blob.ErrExists) {
		t.Errorf("written again in parts: %v", err)
	}
	content(t, b, "exclusive/x", "first")
}

func aborted(t *testing.T, b *blob.Bucket) {
	for _, size := range []int{4, 20 << 20} {
		w, err := b.NewWriter(t.Context(), "aborted/x", false)
		must(t, err)
		_, err = w.Write(make([]byte, size))
		must(t, err)
		must(t, w.Abort())
		ctx, cancel := context.WithCancel(t.Context())
		w, err = b.NewWriter(ctx, "aborted/x", false)
		must(t, err)
		_, err = w.Write(make([]byte, size))
		must(t, err)
		if cancel(); w.Close() == nil {
			t.Error("closed after its context had ended")
		}
		if there, err := b.Exists(t.Context(), "aborted/x"); there || err != nil {
			t.Errorf("an object of %d bytes is there: %t, %v", size, there, err)
		}
	}
}

func parts(t *testing.T, b *blob.Bucket) {
	text := make([]byte, 33<<20+5)
	random := rand.NewChaCha8([32]byte{1})
	_, _ = random.Read(text)
	must(t, write(t, b, "parts/x", text, false))
	if stored, err := b.ReadAll(t.Context(), "parts/x"); err != nil || !bytes.Equal(stored, text) {
		t.Errorf("%d bytes, %v; want the %d that were written", len(stored), err, len(text))
	}
	must(t, b.Delete(t.Context(), "parts/x"))
}

func missing(t *testing.T, b *blob.Bucket) {
	_, reading := b.ReadAll(t.Context(), "missing")
	_, looking := b.Attributes(t.Context(), "missing")
	copying := b.Copy(t.Context(), "other", "missing")
	for what, err := range map[string]error{"read": reading, "attributes": looking, "copy": copying} {
		if !errors.Is(err, blob.ErrNotFound) {
			t.Errorf("%s: %v, want %v", what, err, blob.ErrNotFound)
		}
	}
	if err := b.Delete(t.Context(), "missing"); err != nil && !errors.Is(err, blob.ErrNotFound) {
		t.Errorf("delete: %v", err)
	}
}
