package rest

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/blob"
)

// serve returns a client and a request for a test server. handle receives the number of earlier requests.
func serve(t *testing.T, handle func(n int, w http.ResponseWriter, r *http.Request)) (*Client, Request, *atomic.Int32) {
	count := new(atomic.Int32)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { handle(int(count.Add(1))-1, w, r) }))
	t.Cleanup(server.Close)
	u, err := url.Parse(server.URL + "/a?signature=secret")
	if err != nil {
		t.Fatal(err)
	}
	c := &Client{
		HTTP: NewHTTP(), Backoff: backoff.Config{Min: time.Millisecond, Max: time.Millisecond},
		Decode: func(e *Error, _ http.Header, body []byte) { e.Message = string(body) },
	}
	return c, Request{Method: http.MethodPut, URL: u, Body: []byte("body")}, count
}

func TestRequestIsSentAgain(t *testing.T) {
	c, r, count := serve(t, func(n int, w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil || string(body) != "body" {
			t.Errorf("request %d has body %q, %v", n, body, err)
		}
		switch n {
		case 0:
			w.WriteHeader(http.StatusServiceUnavailable)
		case 1:
			w.WriteHeader(http.StatusTooManyRequests)
		case 2:
			panic(http.ErrAbortHandler) // the connection breaks
		default:
			_, _ = io.WriteString(w, "answer")
		}
	})
	_, body, err := c.Read(t.Context(), r)
	if err != nil || string(body) != "answer" || count.Load() != 4 {
		t.Errorf("%q, %v after %d requests", body, err, count.Load())
	}
}

func TestErrors(t *testing.T) {
	c, r, count := serve(t, func(_ int, w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		_, _ = io.WriteString(w, "no\n rights")
	})
	_, err := c.Do(t.Context(), r)
	if err == nil || !strings.HasSuffix(err.Error(), "/a: 403 Forbidden: no rights") || strings.Contains(err.Error(), "secret") || count.Load() != 1 {
		t.Errorf("%v after %d requests", err, count.Load())
	}
	c, r, count = serve(t, func(_ int, w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusInternalServerError) })
	if _, err = c.Do(t.Context(), r); err == nil || count.Load() != attempts {
		t.Errorf("%v after %d requests", err, count.Load())
	}
	ctx, cancel := context.WithCancel(t.Context())
	c, r, _ = serve(t, func(_ int, w http.ResponseWriter, _ *http.Request) {
		cancel()
		w.WriteHeader(http.StatusInternalServerError)
	})
	if _, err = c.Do(ctx, r); !errors.Is(err, context.Canceled) && err == nil {
		t.Errorf("%v after the context has ended", err)
	}
}

// TestReadingContinues reads an object whose connection breaks after every third byte.
func TestReadingContinues(t *testing.T) {
	const content = "0123456789"
	etag := `"1"`
	c, r, count := serve(t, func(n int, w http.ResponseWriter, r *http.Request) {
		if match := r.Header.Get("If-Match"); n > 0 && match != `"1"` {
			t.Errorf("request %d has no condition", n)
		} else if n > 0 && match != etag {
			w.WriteHeader(http.StatusPreconditionFailed)
			return
		}
		w.Header().Set("ETag", etag)
		http.ServeContent(&breaking{ResponseWriter: w}, r, "", time.Time{}, strings.NewReader(content))
	})
	r.Method = http.MethodGet
	for _, part := range []struct {
		offset, length int64
		want           string
	}{{0, -1, content}, {2, -1, content[2:]}, {1, 8, content[1:9]}} {
		count.Store(0)
		b, err := c.Get(t.Context(), r, part.offset, part.length)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(b)
		if err := errors.Join(err, b.Close()); err != nil || string(text) != part.want {
			t.Errorf("%d bytes from %d: %q, %v", part.length, part.offset, text, err)
		}
	}
	count.Store(0)
	b, err := c.Get(t.Context(), r, 0, -1)
	if err != nil {
		t.Fatal(err)
	}
	defer b.Close()
	etag = `"2"`
	c.Decode = func(e *Error, _ http.Header, _ []byte) { e.Kind = blob.ErrExists }
	if text, err := io.ReadAll(b); err == nil || errors.Is(err, blob.ErrExists) {
		t.Errorf("the rest of another object was read: %q, %v", text, err)
	}
}

// breaking writes three bytes and breaks the connection.
type breaking struct{ http.ResponseWriter }

func (b *breaking) Write(p []byte) (int, error) {
	if len(p) <= 3 {
		return b.ResponseWriter.Write(p)
	}
	if _, err := b.ResponseWriter.Write(p[:3]); err != nil {
		return 0, err
	}
	if err := http.NewResponseController(b.ResponseWriter).Flush(); err != nil {
		return 0, err
	}
	panic(http.ErrAbortHandler)
}
