package gcs

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/blob/rest"
)

// store is one bucket. It uses the JSON API.
type store struct {
	bucket  string
	service *url.URL
	client  rest.Client
}

func (s *store) Close() error {
	s.client.HTTP.CloseIdleConnections()
	return nil
}

// object is the service's description of an object.
type object struct {
	Name    string    `json:"name"`
	Size    int64     `json:"size,string"`
	Updated time.Time `json:"updated"`
	CRC32C  string    `json:"crc32c"`
}

// request returns a request whose path consists of names, which may contain slashes.
func (s *store) request(method string, query url.Values, names ...string) rest.Request {
	u := *s.service
	plain, escaped := strings.TrimSuffix(u.Path, "/"), strings.TrimSuffix(u.EscapedPath(), "/")
	for _, name := range names {
		plain += "/" + name
		escaped += "/" + url.PathEscape(name)
	}
	u.Path, u.RawPath, u.RawQuery = plain, escaped, query.Encode()
	return rest.Request{Method: method, URL: &u, Header: http.Header{}}
}

// object returns a request for one object.
func (s *store) object(method, key string, query url.Values) rest.Request {
	return s.request(method, query, "storage", "v1", "b", s.bucket, "o", key)
}

// read sends a request and reads its answer.
func (s *store) read(ctx context.Context, r rest.Request, into any) error {
	return s.client.ReadInto(ctx, r, json.Unmarshal, into)
}

func (s *store) List(ctx context.Context, opts blob.ListOptions, token string) ([]*blob.ListObject, string, error) {
	query := url.Values{"projection": {"noAcl"}, "fields": {"nextPageToken,prefixes,items(name,size,updated)"}}
	query = rest.ListQuery(query, opts, "pageToken", token)
	var answer struct {
		Items         []object `json:"items"`
		Prefixes      []string `json:"prefixes"`
		NextPageToken string   `json:"nextPageToken"`
	}
	if err := s.read(ctx, s.request(http.MethodGet, query, "storage", "v1", "b", s.bucket, "o"), &answer); err != nil {
		return nil, "", err
	}
	var page []*blob.ListObject
	for _, o := range answer.Items {
		page = append(page, &blob.ListObject{Key: o.Name, Size: o.Size, ModTime: o.Updated})
	}
	return rest.Page(page, answer.Prefixes), answer.NextPageToken, nil
}

func (s *store) Attributes(ctx context.Context, key string) (*blob.Attributes, error) {
	var o object
	if err := s.read(ctx, s.object(http.MethodGet, key, url.Values{"projection": {"noAcl"}}), &o); err != nil {
		return nil, err
	}
	return &blob.Attributes{Size: o.Size, ModTime: o.Updated}, nil
}

func (s *store) Read(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	return s.client.Get(ctx, s.object(http.MethodGet, key, url.Values{"alt": {"media"}}), offset, length)
}

// pin limits a request to the generation of the object that the first request read.
func pin(r *rest.Request, first http.Header) bool {
	generation := first.Get("X-Goog-Generation")
	if generation == "" {
		return false
	}
	u := *r.URL
	query := u.Query()
	query.Set("generation", generation)
	u.RawQuery = query.Encode()
	r.URL = &u
	return true
}

// Copy repeats the request until a large object is copied.
func (s *store) Copy(ctx context.Context, to, from string) error {
	var answer struct {
		Done         bool   `json:"done"`
		RewriteToken string `json:"rewriteToken"`
	}
	for !answer.Done {
		query := url.Values{}
		if answer.RewriteToken != "" {
			query.Set("rewriteToken", answer.RewriteToken)
		}
		r := s.request(http.MethodPost, query, "storage", "v1", "b", s.bucket, "o", from, "rewriteTo", "b", s.bucket, "o", to)
		if err := s.read(ctx, r, &answer); err != nil {
			return err
		}
	}
	return nil
}

func (s *store) Delete(ctx context.Context, key string) error {
	_, _, err := s.client.Read(ctx, s.object(http.MethodDelete, key, nil))
	return err
}
