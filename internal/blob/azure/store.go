package azure

import (
	"context"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/blob/rest"
)

// store is one container.
type store struct {
	container *url.URL // ends with "/"
	sas       url.Values
	client    rest.Client
}

func (s *store) Close() error {
	s.client.HTTP.CloseIdleConnections()
	return nil
}

// request returns a request for an object, or for the container if key is "".
func (s *store) request(method, key string, query url.Values) rest.Request {
	u := *s.container
	if key == "" {
		u.Path = strings.TrimSuffix(u.Path, "/")
	}
	u.Path += key
	u.RawPath = ""
	all := url.Values{}
	for _, values := range []url.Values{query, s.sas} {
		maps.Copy(all, values)
	}
	u.RawQuery = all.Encode()
	return rest.Request{Method: method, URL: &u, Header: http.Header{}}
}

// metadata is the metadata of a blob in a list.
type metadata struct {
	Entries []struct {
		XMLName xml.Name
		Value   string `xml:",chardata"`
	} `xml:",any"`
}

// isFolder reports whether the blob stands for a folder of an account with a hierarchical namespace.
func (m metadata) isFolder() bool {
	for _, e := range m.Entries {
		if strings.EqualFold(e.XMLName.Local, "hdi_isfolder") {
			return strings.EqualFold(e.Value, "true")
		}
	}
	return false
}

// List omits the folders of a hierarchical namespace, which the service lists as blobs but does not delete as such.
func (s *store) List(ctx context.Context, opts blob.ListOptions, token string) ([]*blob.ListObject, string, error) {
	query := url.Values{"restype": {"container"}, "comp": {"list"}, "include": {"metadata"}}
	query = rest.ListQuery(query, opts, "marker", token)
	r := s.request(http.MethodGet, "", query)
	var answer struct {
		Blobs struct {
			Blob []struct {
				Name       string
				Metadata   metadata
				Properties struct {
					Modified string `xml:"Last-Modified"`
					Size     int64  `xml:"Content-Length"`
				}
			}
			Prefixes []string `xml:"BlobPrefix>Name"`
		}
		NextMarker string
	}
	if err := s.client.ReadInto(ctx, r, xml.Unmarshal, &answer); err != nil { // it skips the byte order mark
		return nil, "", err
	}
	var page []*blob.ListObject
	for _, b := range answer.Blobs.Blob {
		if b.Metadata.isFolder() {
			continue
		}
		modified, err := http.ParseTime(b.Properties.Modified)
		if err != nil {
			return nil, "", fmt.Errorf("%s: %s: %w", r, b.Name, err)
		}
		page = append(page, &blob.ListObject{Key: b.Name, Size: b.Properties.Size, ModTime: modified})
	}
	return rest.Page(page, answer.Blobs.Prefixes), answer.NextMarker, nil
}

func (s *store) Attributes(ctx context.Context, key string) (*blob.Attributes, error) {
	return s.client.Attributes(ctx, s.request(http.MethodHead, key, nil))
}

func (s *store) Read(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	return s.client.Get(ctx, s.request(http.MethodGet, key, nil), offset, length)
}

// Copy waits until the service has copied the object.
func (s *store) Copy(ctx context.Context, to, from string) error {
	r := s.request(http.MethodPut, to, nil)
	r.Header.Set("X-Ms-Copy-Source", s.request(http.MethodGet, from, nil).URL.String())
	header, _, err := s.client.Read(ctx, r)
	for wait := backoff.New(backoff.Config{Min: 100 * time.Millisecond, Max: 5 * time.Second}); err == nil; {
		switch state := header.Get("X-Ms-Copy-Status"); state {
		case "success":
			return nil
		case "pending":
		default:
			return fmt.Errorf("%s: the copy is %s: %s", r, state, header.Get("X-Ms-Copy-Status-Description"))
		}
		if err := wait.Wait(ctx); err != nil {
			return err
		}
		header, _, err = s.client.Read(ctx, s.request(http.MethodHead, to, nil))
	}
	return err
}

func (s *store) Delete(ctx context.Context, key string) error {
	_, _, err := s.client.Read(ctx, s.request(http.MethodDelete, key, nil))
	return err
}
