package cloud

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/outgoing"
)

var operations = map[string]func(*blob.Bucket) error{"read": reading("a"), "write": writing("a"), "list": listing("a")}

// inEachCloud runs a test for each cloud, in virtual time.
func inEachCloud(t *testing.T, test func(t *testing.T, scheme string)) {
	withCredentials(t)
	for scheme := range clouds {
		t.Run(scheme, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(t, scheme) }) })
	}
}

func TestRefusals(t *testing.T) {
	withCredentials(t)
	for _, test := range []struct {
		scheme, operation string
		status            int
		code              string
		want              error
	}{
		{"s3", "read", 404, "NoSuchKey", blob.ErrNotFound},
		{"s3", "read", 404, "NoSuchBucket", nil},
		{"s3", "list", 403, "AccessDenied", blob.ErrForbidden},
		{"s3", "write", 412, "PreconditionFailed", blob.ErrExists},
		{"s3", "write", 501, "NotImplemented", blob.ErrNotExclusive},
		{"gs", "read", 403, "", blob.ErrForbidden},
		{"gs", "list", 403, "forbidden", blob.ErrForbidden},
		{"gs", "write", 412, "conditionNotMet", blob.ErrExists},
		{"azblob", "read", 404, "BlobNotFound", blob.ErrNotFound},
		{"azblob", "read", 404, "ContainerNotFound", nil},
		{"azblob", "list", 403, "AuthorizationPermissionMismatch", blob.ErrForbidden},
		{"azblob", "write", 409, "BlobAlreadyExists", blob.ErrExists},
	} {
		var requests atomic.Int32
		err := operations[test.operation](openHandled(t, clouds[test.scheme], func(w http.ResponseWriter, r *http.Request) {
			requests.Add(1)
			refuse(w, r, test.scheme, test.status, test.code)
		}))
		want := &outgoing.StatusError{Request: test.operation + " " + test.scheme + "://bucket/a", Status: test.status, Code: test.code, Message: "the reason"}
		if err == nil || err.Error() != want.Error() || !errors.Is(errors.Unwrap(err), test.want) || requests.Load() != 1 {
			t.Errorf("%v (%v) after %d requests\nwant %v (%v)", err, errors.Unwrap(err), requests.Load(), want, test.want)
		}
	}
}

func TestRequestIsSentAgain(t *testing.T) {
	inEachCloud(t, func(t *testing.T, scheme string) {
		var requests atomic.Int32
		b := openHandled(t, clouds[scheme], func(w http.ResponseWriter, r *http.Request) {
			if body, err := io.ReadAll(r.Body); err != nil || !strings.Contains(string(body), "text") {
				t.Errorf("the body is %q, %v", body, err)
			}
			switch requests.Add(1) {
			case 1:
				w.WriteHeader(http.StatusServiceUnavailable)
			case 2:
				w.WriteHeader(http.StatusTooManyRequests)
			case 3:
				panic(http.ErrAbortHandler) // the connection breaks
			default:
				accept(w, scheme)
			}
		})
		if err := writing("a")(b); err != nil || requests.Load() != 4 {
			t.Errorf("%v after %d requests", err, requests.Load())
		}
	})
}

// accept answers that an object is written.
func accept(w http.ResponseWriter, scheme string) {
	switch scheme {
	case "gs":
		io.WriteString(w, "{}")
	case "azblob":
		w.WriteHeader(http.StatusCreated)
	}
}

func TestAttemptsAreLimited(t *testing.T) {
	inEachCloud(t, func(t *testing.T, scheme string) {
		for name, use := range operations {
			var requests atomic.Int32
			err := use(openHandled(t, clouds[scheme], func(w http.ResponseWriter, r *http.Request) {
				requests.Add(1)
				refuse(w, r, scheme, http.StatusInternalServerError, "InternalError")
			}))
			if err == nil || !strings.Contains(err.Error(), "500 Internal") || requests.Load() != attempts {
				t.Errorf("%s: %v after %d requests", name, err, requests.Load())
			}
		}
	})
}

func TestBrokenConnectionIsNoAnswer(t *testing.T) {
	inEachCloud(t, func(t *testing.T, scheme string) {
		for name, use := range operations {
			err := use(openHandled(t, clouds[scheme], func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
			if err == nil || errors.Unwrap(err) != nil || strings.Contains(err.Error(), signature) || strings.Contains(err.Error(), "code=") {
				t.Errorf("%s: %v, which wraps %v", name, err, errors.Unwrap(err))
			}
		}
	})
}

func TestCancelledRequest(t *testing.T) {
	inEachCloud(t, func(t *testing.T, scheme string) {
		ctx, cancel := context.WithCancel(t.Context())
		b := openHandled(t, clouds[scheme], func(_ http.ResponseWriter, r *http.Request) {
			cancel()
			<-r.Context().Done()
		})
		if _, err := b.ReadAll(ctx, "a"); !errors.Is(err, context.Canceled) || strings.Contains(err.Error(), signature) {
			t.Error(err)
		}
	})
}

func TestSilentServerEndsTheRequest(t *testing.T) {
	inEachCloud(t, func(t *testing.T, scheme string) {
		for name, use := range operations {
			var requests atomic.Int32
			err := use(openHandled(t, clouds[scheme], func(http.ResponseWriter, *http.Request) {
				requests.Add(1)
				<-t.Context().Done()
			}))
			if !errors.Is(err, outgoing.ErrSilent) || requests.Load() != 1 {
				t.Errorf("%s: %v after %d requests", name, err, requests.Load())
			}
		}
	})
}

func TestSilenceWithinAnObjectEndsTheRead(t *testing.T) {
	inEachCloud(t, func(t *testing.T, scheme string) {
		var requests atomic.Int32
		err := reading("a")(openHandled(t, clouds[scheme], func(w http.ResponseWriter, r *http.Request) {
			requests.Add(1)
			serveObject(&interrupted{w, func() { <-t.Context().Done() }}, r, "1")
		}))
		if !errors.Is(err, outgoing.ErrSilent) || requests.Load() != 1 {
			t.Errorf("%v after %d requests", err, requests.Load())
		}
	})
}

func TestDownloadWithoutProgressEnds(t *testing.T) {
	inEachCloud(t, func(t *testing.T, scheme string) {
		var requests atomic.Int32
		err := reading("a")(openHandled(t, clouds[scheme], func(w http.ResponseWriter, _ *http.Request) {
			if requests.Add(1) > attempts {
				w.WriteHeader(http.StatusNotFound)
				return
			}
			w.Header().Set("Content-Length", "10")
			w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
			http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		}))
		if err == nil || errors.Unwrap(err) != nil || !strings.Contains(err.Error(), "unexpected EOF") {
			t.Errorf("%v after %d requests", err, requests.Load())
		}
	})
}

func TestPageOfAProxyIsNoList(t *testing.T) {
	inEachCloud(t, func(t *testing.T, scheme string) {
		for _, page := range []string{"", "<html><body>Sign in</body></html>", "<EnumerationResults/>"} {
			b := openHandled(t, clouds[scheme], func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, page) })
			if err := listing("a")(b); err == nil || errors.Is(err, io.EOF) {
				t.Errorf("%q is a list: %v", page, err)
			}
			if err := reading("a")(b); scheme == "azblob" && err == nil { // in other clouds, a file's checksum refuses it
				t.Errorf("%q is an object", page)
			}
		}
	})
}

const content = "0123456789"

// serveObject answers with a version of content, in the way of all clouds.
func serveObject(w http.ResponseWriter, r *http.Request, version string) {
	if wanted := r.URL.Query().Get("generation"); wanted != "" && wanted != version {
		w.WriteHeader(http.StatusNotFound)
		return
	}
	if part := r.Header.Get("X-Ms-Range"); part != "" {
		r.Header.Set("Range", part)
	}
	w.Header().Set("ETag", `"`+version+`"`)
	w.Header().Set("X-Goog-Generation", version)
	http.ServeContent(w, r, "", time.Now(), strings.NewReader(content))
}

// interrupted sends three bytes of a longer body, and then calls a function.
type interrupted struct {
	http.ResponseWriter
	then func()
}

func (i *interrupted) Write(p []byte) (int, error) {
	if len(p) <= 3 {
		return i.ResponseWriter.Write(p)
	}
	i.ResponseWriter.Write(p[:3])
	http.NewResponseController(i.ResponseWriter).Flush()
	i.then()
	panic(http.ErrAbortHandler)
}

// TestReadingContinues reads an object whose connection breaks after every third byte.
func TestReadingContinues(t *testing.T) {
	inEachCloud(t, func(t *testing.T, scheme string) {
		var replaced atomic.Bool
		b := openHandled(t, clouds[scheme], func(w http.ResponseWriter, r *http.Request) {
			serveObject(&interrupted{w, func() {}}, r, map[bool]string{false: "1", true: "2"}[replaced.Load()])
		})
		for _, part := range []struct {
			offset, length int64
			want           string
		}{{0, -1, content}, {2, -1, content[2:]}, {1, 8, content[1:9]}, {1, 20, content[1:]}} {
			r, err := b.NewRangeReader(t.Context(), "a", part.offset, part.length)
			must(t, err)
			text, err := io.ReadAll(r)
			if err := errors.Join(err, r.Close()); err != nil || string(text) != part.want {
				t.Errorf("%d bytes from %d: %q, %v", part.length, part.offset, text, err)
			}
		}
		r, err := b.NewReader(t.Context(), "a")
		must(t, err)
		defer r.Close()
		replaced.Store(true)
		if text, err := io.ReadAll(r); err == nil || errors.Is(err, blob.ErrExists) {
			t.Errorf("the rest of another object was read: %q, %v", text, err)
		}
	})
}
