package gcs

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/test/blobtest"
)

// fake imitates the JSON API of Cloud Storage.
type fake struct {
	objects *blob.Bucket

	mu       sync.Mutex
	sessions map[string]*session
}

// session is a resumable upload.
type session struct {
	key       string
	exclusive bool
	body      []byte
	partly    bool // the next part is stored in part only
}

func (f *fake) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	err := f.serve(w, r)
	status, reason := http.StatusBadRequest, "invalid"
	switch {
	case err == nil:
		return
	case errors.Is(err, blob.ErrNotFound):
		status, reason = http.StatusNotFound, "notFound"
	case errors.Is(err, blob.ErrExists):
		status, reason = http.StatusPreconditionFailed, "conditionNotMet"
	}
	w.WriteHeader(status)
	if r.URL.Query().Get("alt") == "media" {
		fmt.Fprintf(w, "No such object: %s", r.URL.Path)
		return
	}
	fmt.Fprintf(w, `{"error":{"code":%d,"message":%q,"errors":[{"reason":%q}]}}`, status, err.Error(), reason)
}

func (f *fake) serve(w http.ResponseWriter, r *http.Request) error {
	const objects = "/storage/v1/b/bucket/o"
	query := r.URL.Query()
	path := r.URL.EscapedPath()
	if key, ok := strings.CutPrefix(path, objects+"/"); ok {
		if from, to, ok := strings.Cut(key, "/rewriteTo/b/bucket/o/"); ok {
			return f.rewrite(w, r, unescaped(to), unescaped(from))
		}
		return f.object(w, r, unescaped(key))
	}
	switch {
	case path == objects:
		return f.list(w, r)
	case path != "/upload"+objects:
		return fmt.Errorf("path %s", path)
	}
	exclusive := query.Get("ifGenerationMatch") == "0"
	switch query.Get("uploadType") {
	case "media":
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return err
		}
		return f.write(w, r, query.Get("name"), body, exclusive)
	case "resumable":
		f.mu.Lock()
		defer f.mu.Unlock()
		id := strconv.Itoa(len(f.sessions))
		f.sessions[id] = &session{key: query.Get("name"), exclusive: exclusive, partly: true}
		w.Header().Set("Location", "http://"+r.Host+r.URL.Path+"?uploadType=session&upload_id="+id)
		return nil
	}
	return f.part(w, r, query.Get("upload_id"))
}

func unescaped(s string) string {
	plain, err := url.PathUnescape(s)
	if err != nil || strings.Contains(s, "/") {
		return "not escaped: " + s
	}
	return plain
}

// part stores a part of a resumable upload. Half of the first one is lost.
func (f *fake) part(w http.ResponseWriter, r *http.Request, id string) error {
	f.mu.Lock()
	s, ok := f.sessions[id]
	f.mu.Unlock()
	if !ok {
		return blob.ErrNotFound
	}
	if r.Method == http.MethodDelete {
		delete(f.sessions, id)
		w.WriteHeader(499)
		return nil
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	var first, last int
	var total string
	if _, err := fmt.Sscanf(r.Header.Get("Content-Range"), "bytes %d-%d/%s", &first, &last, &total); err != nil || last-first+1 != len(body) || first != len(s.body) {
		return fmt.Errorf("%d bytes are there, %d come as %q: %w", len(s.body), len(body), r.Header.Get("Content-Range"), err)
	}
	if total == "*" && len(body)%(256<<10) != 0 {
		return fmt.Errorf("a part of %d bytes", len(body))
	}
	if s.partly {
		body, s.partly = body[:len(body)/2], false
	}
	s.body = append(s.body, body...)
	if total == strconv.Itoa(len(s.body)) {
		return f.write(w, r, s.key, s.body, s.exclusive)
	}
	w.Header().Set("Range", fmt.Sprintf("bytes=0-%d", len(s.body)-1))
	w.WriteHeader(http.StatusPermanentRedirect)
	return nil
}

func (f *fake) write(w http.ResponseWriter, r *http.Request, key string, body []byte, exclusive bool) error {
	out, err := f.objects.NewWriter(r.Context(), key, exclusive)
	if err != nil {
		return err
	}
	if _, err := out.Write(body); err != nil {
		return err
	}
	if err := out.Close(); err != nil {
		return err
	}
	return f.describe(r.Context(), w, key)
}

func (f *fake) describe(ctx context.Context, w io.Writer, key string) error {
	a, err := f.objects.Attributes(ctx, key)
	if err != nil {
		return err
	}
	body, err := f.objects.ReadAll(ctx, key)
	if err != nil {
		return err
	}
	sum := binary.BigEndian.AppendUint32(nil, crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli)))
	return json.NewEncoder(w).Encode(map[string]any{
		"name": key, "size": strconv.FormatInt(a.Size, 10), "updated": a.ModTime.Format(time.RFC3339Nano), "crc32c": base64.StdEncoding.EncodeToString(sum),
	})
}

func (f *fake) object(w http.ResponseWriter, r *http.Request, key string) error {
	if r.Method == http.MethodDelete {
		w.WriteHeader(http.StatusNoContent)
		return f.objects.Delete(r.Context(), key)
	}
	if r.URL.Query().Get("alt") != "media" {
		return f.describe(r.Context(), w, key)
	}
	body, err := f.objects.ReadAll(r.Context(), key)
	if err != nil {
		return err
	}
	w.Header().Set("X-Goog-Generation", "17")
	http.ServeContent(w, r, "", time.Time{}, strings.NewReader(string(body)))
	return nil
}

// rewrite copies an object only at the second request.
func (f *fake) rewrite(w http.ResponseWriter, r *http.Request, to, from string) error {
	if r.URL.Query().Get("rewriteToken") == "" {
		if _, err := f.objects.Attributes(r.Context(), from); err != nil {
			return err
		}
		_, err := fmt.Fprint(w, `{"done":false,"rewriteToken":"more"}`)
		return err
	}
	if err := f.objects.Copy(r.Context(), to, from); err != nil {
		return err
	}
	_, err := fmt.Fprint(w, `{"done":true}`)
	return err
}

// list returns pages of two entries.
func (f *fake) list(w http.ResponseWriter, r *http.Request) error {
	query := r.URL.Query()
	answer := struct {
		Items         []map[string]string `json:"items,omitempty"`
		Prefixes      []string            `json:"prefixes,omitempty"`
		NextPageToken string              `json:"nextPageToken,omitempty"`
	}{}
	it := f.objects.List(&blob.ListOptions{Prefix: query.Get("prefix"), Delimiter: query.Get("delimiter")})
	for n := 0; n < 2; {
		o, err := it.Next(r.Context())
		if errors.Is(err, io.EOF) {
			answer.NextPageToken = ""
			break
		}
		if err != nil {
			return err
		}
		if o.Key <= query.Get("pageToken") {
			continue
		}
		if o.IsDir {
			answer.Prefixes = append(answer.Prefixes, o.Key)
		} else {
			answer.Items = append(answer.Items, map[string]string{"name": o.Key, "size": strconv.FormatInt(o.Size, 10), "updated": o.ModTime.Format(time.RFC3339Nano)})
		}
		n++
		answer.NextPageToken = o.Key
	}
	return json.NewEncoder(w).Encode(answer)
}

func serve(t *testing.T) *httptest.Server {
	server := httptest.NewServer(&fake{objects: blob.NewMemory(), sessions: map[string]*session{}})
	t.Cleanup(server.Close)
	return server
}

func TestStore(t *testing.T) {
	t.Setenv("STORAGE_EMULATOR_HOST", serve(t).Listener.Addr().String())
	b, err := blob.Open(t.Context(), &url.URL{Scheme: "gs", Host: "bucket"})
	if err != nil {
		t.Fatal(err)
	}
	blobtest.Run(t, b)
	if err := b.Close(); err != nil {
		t.Error(err)
	}
}
