package client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// answers is a daemon that gives one answer after the other and notes what it was asked.
type answers struct {
	t     *testing.T
	list  []answer
	asked []string
}

type answer struct {
	status int
	header map[string]string
	body   string
}

func (a *answers) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		a.t.Error(err)
	}
	asked := strings.TrimSpace(r.Method + " " + r.URL.String() + " " + string(body))
	if last := r.Header.Get("Last-Event-ID"); last != "" {
		asked += " after " + last
	}
	a.asked = append(a.asked, asked)
	if r.Header.Get("Authorization") != "Bearer secret" {
		a.t.Errorf("authorization is %q", r.Header.Get("Authorization"))
	}
	next := a.list[0]
	a.list = a.list[min(1, len(a.list)-1):] // the last one stays
	for name, value := range next.header {
		w.Header().Set(name, value)
	}
	w.WriteHeader(next.status)
	_, _ = io.WriteString(w, next.body) // a client may have gone
}

// daemon returns a client of a server that gives the answers.
func daemon(t *testing.T, list ...answer) (*Client, *answers) {
	t.Helper()
	a := &answers{t: t, list: list}
	server := httptest.NewServer(a)
	t.Cleanup(server.Close)
	c, err := New(Config{URL: server.URL + "/", Token: "secret", HTTP: server.Client()})
	if err != nil {
		t.Fatal(err)
	}
	return c, a
}

func (a *answers) want(requests ...string) {
	a.t.Helper()
	if strings.Join(a.asked, "\n") != strings.Join(requests, "\n") {
		a.t.Errorf("asked:\n%s\nwant:\n%s", strings.Join(a.asked, "\n"), strings.Join(requests, "\n"))
	}
}

func TestReads(t *testing.T) {
	position := map[string]string{"Lanternist-Position": "0/20@1-1", "Lanternist-Version": "131072"}
	c, a := daemon(t,
		answer{200, position, `{"id": "a/b"}`},
		answer{200, position, `{"documents": [{"id": "1", "version": 7, "document": {"a": 1}}], "cursor": "c"}`},
		answer{200, position, `{"total": 3, "exact": true, "documents": [{"id": "1", "version": 7, "document": {}, "score": 1.5}], "facets": [{"field": "status", "values": [{"value": "paid", "count": 2}], "other": 1}]}`},
		answer{200, position, `{"documents": [{"id": "1", "version": 7, "document": {}}], "missing": ["2"], "position": "0/20@1-1"}`},
	)
	doc, err := c.Get(t.Context(), "orders", "a/b", After("xid:7"), Within(time.Second), RowVersion(3))
	if err != nil || string(doc.Body) != `{"id": "a/b"}` || doc.Version != 131072 || doc.Position != "0/20@1-1" || doc.ID != "a/b" {
		t.Errorf("document %+v, error %v", doc, err)
	}
	page, err := c.Lookup(t.Context(), "orders", map[string]string{"status": "paid & sent"}, After(""), Limit(5), Cursor("b"))
	if err != nil || len(page.Documents) != 1 || page.Cursor != "c" || page.Position != "0/20@1-1" || string(page.Documents[0].Body) != `{"a": 1}` {
		t.Errorf("page %+v, error %v", page, err)
	}
	found, err := c.Search(t.Context(), "orders", Query{Text: "blue lamp", Filter: "total>=1", Sort: "-id", Facets: []string{"status", "country"}, Size: 9}, After("0/1"))
	if err != nil || found.Total != 3 || !found.Exact || found.Documents[0].ID != "1" || found.Documents[0].Score != 1.5 || found.Facets[0].Values[0].Count != 2 {
		t.Errorf("result %+v, error %v", found, err)
	}
	synced, err := c.Sync(t.Context(), "orders", "0/20", []string{"1", "2"}, Within(time.Second))
	if err != nil || len(synced.Documents) != 1 || synced.Missing[0] != "2" || synced.Position != "0/20@1-1" {
		t.Errorf("synced %+v, error %v", synced, err)
	}
	a.want(
		"GET /v1/views/orders/a%2Fb?after=xid%3A7&min_row_version=3&wait=1s",
		"GET /v1/views/orders?cursor=b&limit=5&status=paid+%26+sent",
		"GET /v1/views/orders/search?after=0%2F1&facets=status%2Ccountry&filter=total%3E%3D1&q=blue+lamp&size=9&sort=-id",
		`POST /v1/views/orders/sync {"token":"0/20","ids":["1","2"],"wait":"1s"}`,
	)
}

// TestPathOfTheURL asks a daemon behind a reverse proxy with a path prefix.
func TestPathOfTheURL(t *testing.T) {
	direct, a := daemon(t, answer{200, map[string]string{"Lanternist-Version": "7"}, `{"id": "1"}`})
	c, err := New(Config{URL: direct.base + "/lanternist/", Token: "secret", HTTP: direct.http})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Get(t.Context(), "orders", "1"); err != nil {
		t.Error(err)
	}
	a.want("GET /lanternist/v1/views/orders/1")
}

func TestErrors(t *testing.T) {
	for status, want := range map[int]error{404: ErrNotFound, 409: ErrConflict, 410: ErrGone, 503: ErrUnavailable, 504: ErrStale} {
		c, _ := daemon(t, answer{status, map[string]string{"Retry-After": "3"},
			`{"status": 1, "code": 7, "detail": "no", "wanted": "0/2", "reached": "0/1", "errors": [{"location": "query.after", "message": "bad"}]}`})
		_, err := c.Get(t.Context(), "orders", "1")
		problem, ok := errors.AsType[*Error](err)
		if !ok || !errors.Is(err, want) || problem.Status != status || problem.Wanted != "0/2" || problem.Reached != "0/1" || problem.RetryAfter != 3*time.Second {
			t.Errorf("%d: error %v, %+v", status, err, problem)
		}
		if err == nil || !strings.Contains(err.Error(), "GET /v1/views/orders/1: no; query.after: bad") {
			t.Errorf("%d: %v", status, err)
		}
	}
	c, _ := daemon(t, answer{502, nil, "a proxy's page"})
	if _, err := c.Get(t.Context(), "orders", "1"); err == nil || !strings.Contains(err.Error(), "a proxy's page") || errors.Is(err, ErrUnavailable) {
		t.Errorf("error %v", err)
	}
	for _, url := range []string{"", "localhost:8080", "ftp://x", "http://", "http://a b"} {
		if _, err := New(Config{URL: url}); err == nil {
			t.Errorf("%q is taken for a URL", url)
		}
	}
}

func TestWait(t *testing.T) {
	reached := answer{200, nil, `{"documents": [], "missing": [], "position": "0/20@1-1"}`}
	c, a := daemon(t, answer{504, nil, `{"detail": "not yet"}`}, answer{503, nil, `{"detail": "being built"}`}, reached)
	if err := c.Wait(t.Context(), "orders", "0/20"); err != nil {
		t.Error(err)
	}
	if len(a.asked) != 3 {
		t.Errorf("asked %q", a.asked)
	}
	c, a = daemon(t, answer{410, nil, `{"detail": "of another epoch"}`})
	if err := c.Wait(t.Context(), "orders", "0/20@1-1"); !errors.Is(err, ErrGone) || len(a.asked) != 1 {
		t.Errorf("error %v after %q", err, a.asked)
	}
	c, _ = daemon(t, answer{504, nil, `{"detail": "not yet"}`})
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	if err := c.Wait(ctx, "orders", "0/20"); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("error %v", err)
	}
}
