package issuer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/outgoing"
)

const (
	// fetchTimeout bounds discovery and the download of the key set together.
	fetchTimeout = 5 * time.Second
	// maxDocumentBytes bounds a key set or a discovery document, after decompression.
	maxDocumentBytes = 1 << 20
	maxRedirects     = 3
)

// source is the place of an issuer's key set.
type source struct {
	issuer string
	jwks   string // empty: use discovery
	caFile string // empty: trust the system's authorities
}

// newClient returns a client that keeps no connections, because minutes pass between fetches.
func newClient(caFile string) *http.Client {
	return outgoing.Options{NoKeepAlive: true, MaxHeaderBytes: 64 << 10, Redirect: checkRedirect}.ClientTrusting(caFile)
}

func checkRedirect(next *http.Request, earlier []*http.Request) error {
	if len(earlier) > maxRedirects {
		return fmt.Errorf("more than %d redirects", maxRedirects)
	}
	next.Header.Del("Referer") // the query may have a secret
	if _, err := followURL(earlier[len(earlier)-1].URL, next.URL.String()); err != nil {
		return fmt.Errorf("the redirect to %s is refused: %w", showURL(next.URL), err)
	}
	return nil
}

func (s source) fetch(ctx context.Context, client *http.Client) (*keySet, error) {
	place, err := s.locate(ctx, client)
	if err != nil {
		return nil, err
	}
	body, err := download(ctx, client, place)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", showURL(place), err)
	}
	set, err := parseKeySet(body)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", showURL(place), err)
	}
	return set, nil
}

// locate returns the URL of the key set. Discovery is repeated for each fetch, because the URL can change.
func (s source) locate(ctx context.Context, client *http.Client) (*url.URL, error) {
	if s.jwks != "" {
		return parseURL(s.jwks)
	}
	place, err := discoveryURL(s.issuer)
	if err != nil {
		return nil, err
	}
	keys, err := s.discover(ctx, client, place)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", showURL(place), err)
	}
	return keys, nil
}

func (s source) discover(ctx context.Context, client *http.Client, place *url.URL) (*url.URL, error) {
	body, err := download(ctx, client, place)
	if err != nil {
		return nil, err
	}
	var document struct {
		Issuer string `json:"issuer"`
		JWKS   string `json:"jwks_uri"`
	}
	if err := json.Unmarshal(body, &document); err != nil || document.JWKS == "" {
		return nil, errors.New("the answer is not a discovery document with a jwks_uri; set jwks to the URL of the key set")
	}
	if document.Issuer != s.issuer {
		return nil, fmt.Errorf("the provider calls itself %s, not %s; correct issuer, or set jwks", quote(document.Issuer), quote(s.issuer))
	}
	keys, err := followURL(place, document.JWKS)
	if err != nil {
		return nil, fmt.Errorf("its jwks_uri is refused: %w", err)
	}
	return keys, nil
}

func download(ctx context.Context, client *http.Client, place *url.URL) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, place.String(), nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Accept", "application/json, application/jwk-set+json")
	request.Header.Set("User-Agent", "lanternist")
	response, err := client.Do(request)
	if err != nil {
		return nil, outgoing.WithoutURL(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the answer has status %d", response.StatusCode)
	}
	body, err := io.ReadAll(io.LimitReader(response.Body, maxDocumentBytes+1))
	if len(body) > maxDocumentBytes {
		return nil, fmt.Errorf("the answer has more than %d bytes", maxDocumentBytes)
	}
	return body, err
}

// parseURL accepts the URLs from which keys may be fetched.
func parseURL(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Hostname() == "" || u.Scheme != "https" && u.Scheme != "http":
		return nil, errors.New("it must be a URL that begins with https://")
	case u.User != nil:
		return nil, errors.New("it must not contain a user or password")
	case u.Scheme == "http" && u.Hostname() != "localhost" && !net.ParseIP(u.Hostname()).IsLoopback():
		return nil, errors.New("it must begin with https://; plain HTTP is allowed only on loopback")
	}
	return u, nil
}

// followURL is parseURL for a URL in the answer from another one. HTTPS never leads to plain HTTP, even on loopback.
func followURL(from *url.URL, text string) (*url.URL, error) {
	u, err := parseURL(text)
	if err == nil && from.Scheme == "https" && u.Scheme != "https" {
		return nil, errors.New("it leads from HTTPS to plain HTTP")
	}
	return u, err
}

func discoveryURL(issuer string) (*url.URL, error) {
	const path = "/.well-known/openid-configuration"
	switch {
	case strings.ContainsAny(issuer, "?#"):
		return nil, errors.New("it must not have a query or fragment")
	case strings.HasSuffix(issuer, path):
		return nil, errors.New("it must end before " + path)
	}
	if _, err := parseURL(issuer); err != nil {
		return nil, err
	}
	return parseURL(strings.TrimSuffix(issuer, "/") + path)
}

// showURL leaves out user and query, which may have secrets.
func showURL(u *url.URL) string {
	return shorten((&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}).String())
}
