package search

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/lanternist/lanternist/internal/outgoing"
)

// loginTransport adds the login to each request, and renews it after a refusal. It gets the request after the node is
// chosen, because each node's URL can have its own login.
type loginTransport struct {
	next  http.RoundTripper
	cfg   *Config
	nodes []*url.URL // in the order of cfg.URLs
}

// RoundTrip implements http.RoundTripper.
func (t *loginTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	var login outgoing.Login
	answer, err := login.Send(func() (_ *http.Response, err error) {
		attempt := req.Clone(req.Context())
		if login.Repeated() && req.Body != nil && req.Body != http.NoBody {
			if req.GetBody == nil {
				return nil, errors.New("the login was renewed, but the request cannot be repeated")
			}
			if attempt.Body, err = req.GetBody(); err != nil {
				return nil, fmt.Errorf("repeat request: %w", err)
			}
		}
		t.authorize(attempt, &login)
		return t.next.RoundTrip(attempt)
	})
	if login.Refused() {
		answer.Body = refusedBody{answer.Body, &login}
	}
	return answer, err
}

// authorize sets the first login that exists: that of the node's URL, the API key, or the user with the password.
func (t *loginTransport) authorize(req *http.Request, login *outgoing.Login) {
	c := t.cfg
	if u, err := url.Parse(login.NodeURL(c.URLs[t.nodeOf(req.URL)], c.RenewableURLs)); err == nil && u.User != nil {
		password, _ := u.User.Password()
		req.SetBasicAuth(u.User.Username(), password)
	} else if key := login.Header(c.APIKey, c.RenewableAPIKey); key != "" {
		req.Header.Set("Authorization", "APIKey "+key)
	} else if password := login.Text(c.Password, c.RenewablePassword); c.Username != "" && password != "" {
		req.SetBasicAuth(c.Username, password)
	}
}

// nodeOf returns the index of the node that a request is sent to.
func (t *loginTransport) nodeOf(to *url.URL) (index int) {
	longest := -1
	for i, u := range t.nodes {
		if u.Scheme == to.Scheme && u.Host == to.Host && len(u.Path) > longest && strings.HasPrefix(to.Path, u.Path+"/") {
			index, longest = i, len(u.Path)
		}
	}
	return index
}

// refusedBody is the body of an answer that refuses a login. It carries the login through the client library.
type refusedBody struct {
	io.ReadCloser
	login *outgoing.Login
}

// explainRefusal completes the error of an answer with this body, if the answer refuses a login.
func explainRefusal(body io.Reader, err error) error {
	if refused, ok := body.(refusedBody); ok {
		return refused.login.Explain(err)
	}
	return err
}
