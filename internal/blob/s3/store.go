package s3

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/blob/rest"
)

// copySource is the header of CopyObject that names the original.
const copySource = "X-Amz-Copy-Source"

// store is one bucket.
type store struct {
	options
	base   *url.URL // of the bucket
	client rest.Client
}

func (s *store) Close() error {
	s.client.HTTP.CloseIdleConnections()
	return nil
}

// request returns a request for an object, or for the bucket if key is "".
func (s *store) request(method, key string, query url.Values) rest.Request {
	u := *s.base
	u.Path += key
	u.RawPath = escape(u.Path)
	u.RawQuery = strings.ReplaceAll(query.Encode(), "+", "%20")
	return rest.Request{Method: method, URL: &u, Header: http.Header{}}
}

// escape escapes all characters except those that a signature leaves unescaped.
func escape(path string) string {
	var b strings.Builder
	for i := range len(path) {
		switch c := path[i]; {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', strings.IndexByte("-._~/", c) >= 0:
			b.WriteByte(c)
		default:
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}
	return b.String()
}

// read sends a request and reads its answer. The answer can be an error although its status is 200.
func (s *store) read(ctx context.Context, r rest.Request, into any) error {
	r.Failed = isError
	return s.client.ReadInto(ctx, r, xml.Unmarshal, into)
}

func (s *store) List(ctx context.Context, opts blob.ListOptions, token string) ([]*blob.ListObject, string, error) {
	query := rest.ListQuery(url.Values{"list-type": {"2"}}, opts, "continuation-token", token)
	var answer struct {
		Contents []struct {
			Key          string
			Size         int64
			LastModified time.Time
		}
		CommonPrefixes        []string `xml:"CommonPrefixes>Prefix"`
		NextContinuationToken string
	}
	if err := s.read(ctx, s.request(http.MethodGet, "", query), &answer); err != nil {
		return nil, "", err
	}
	var page []*blob.ListObject
	for _, o := range answer.Contents {
		page = append(page, &blob.ListObject{Key: o.Key, Size: o.Size, ModTime: o.LastModified})
	}
	return rest.Page(page, answer.CommonPrefixes), answer.NextContinuationToken, nil
}

func (s *store) Attributes(ctx context.Context, key string) (*blob.Attributes, error) {
	return s.client.Attributes(ctx, s.request(http.MethodHead, key, nil))
}

func (s *store) Read(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	return s.client.Get(ctx, s.request(http.MethodGet, key, nil), offset, length)
}

func (s *store) Copy(ctx context.Context, to, from string) error {
	r := s.request(http.MethodPut, to, nil)
	s.encrypt(r.Header)
	r.Header.Set(copySource, escape("/"+s.bucket+"/"+from))
	return s.read(ctx, r, &struct{}{})
}

func (s *store) Delete(ctx context.Context, key string) error {
	_, _, err := s.client.Read(ctx, s.request(http.MethodDelete, key, nil))
	return err
}

// encrypt requests server-side encryption for a new object.
func (s *store) encrypt(h http.Header) {
	if s.encryption != "" {
		h.Set("X-Amz-Server-Side-Encryption", s.encryption)
	}
	if s.encryptedBy != "" {
		h.Set("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id", s.encryptedBy)
	}
}

// newSession begins a session with a directory bucket.
func (s *store) newSession(ctx context.Context, with *signer) (aws.Credentials, error) {
	client := s.client
	client.Sign = with.sign
	r := s.request(http.MethodGet, "", url.Values{"session": {""}})
	s.encrypt(r.Header)
	_, body, err := client.Read(ctx, r)
	if err != nil {
		return aws.Credentials{}, err
	}
	var answer struct {
		Credentials struct {
			AccessKeyID     string `xml:"AccessKeyId"`
			SecretAccessKey string
			SessionToken    string
			Expiration      time.Time
		}
	}
	if err := xml.Unmarshal(body, &answer); err != nil {
		return aws.Credentials{}, err
	}
	c := answer.Credentials
	if c.AccessKeyID == "" {
		return aws.Credentials{}, errors.New("the answer has no credentials")
	}
	return aws.Credentials{AccessKeyID: c.AccessKeyID, SecretAccessKey: c.SecretAccessKey, SessionToken: c.SessionToken, CanExpire: true, Expires: c.Expiration}, nil
}
