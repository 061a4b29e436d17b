package front

import (
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/store/cluster"
)

// The limits of connections to other nodes.
const (
	connectTimeout  = 2 * time.Second
	idleConnections = 256              // to each node
	idleTimeout     = 90 * time.Second // less than the other node's, so that it closes no connection under a write
	answerBytesMax  = 64 << 20         // of an answer that this node reads itself
)

// peers sends requests to the other nodes. It implements http.RoundTripper.
type peers struct {
	self, instance, token string
	transport             *http.Transport
	client                *http.Client
}

func newPeers(self cluster.Node, token, caFile string) (*peers, error) {
	trust, err := outgoing.TLS{CAFile: caFile}.Trust()
	if err != nil {
		return nil, fmt.Errorf("cluster.%w", err)
	}
	// It uses HTTP/1.1, so that a request that is abandoned closes its connection.
	options := outgoing.Options{
		ConnectTimeout: connectTimeout, IdleConnections: idleConnections, IdleTimeout: idleTimeout,
		NoProxy: true, NoHTTP2: true, NoCompression: true,
	}
	p := &peers{self: self.Name, instance: self.Instance, token: token, transport: options.Transport()}
	p.transport.DialTLSContext = trust.Dialer(connectTimeout)
	p.client = options.ClientOver(p)
	return p, nil
}

// RoundTrip adds the token, and the headers that identify this node.
func (p *peers) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	p.identify(r.Header)
	if p.token != "" {
		r.Header.Set("Authorization", "Bearer "+p.token)
	}
	return p.transport.RoundTrip(r)
}

type credentialKey struct{}

// keepCredential puts the header Authorization into the context, for the requests that are forwarded for the client.
func keepCredential(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		kept := r.WithContext(context.WithValue(r.Context(), credentialKey{}, r.Header.Get("Authorization")))
		defer func() { r.Pattern = kept.Pattern }() // the port counts requests by it
		next.ServeHTTP(w, kept)
	})
}

// forClient sends a request with the credential that keepCredential has put into its context, and never with the token.
func (p *peers) forClient(r *http.Request) (*http.Response, error) {
	p.identify(r.Header)
	credential, _ := r.Context().Value(credentialKey{}).(string)
	r.Header.Set("Authorization", credential)
	return p.transport.RoundTrip(r)
}

func (p *peers) identify(h http.Header) {
	h.Set(originHeader, p.self)
	h.Set(instanceHeader, p.instance)
}

// IsFromNode reports whether a node of the roster has sent a request. Clients may have the token, so the proof is the
// node's instance: it is random, and only the state of the cluster has it.
func (f *Front) IsFromNode(r *http.Request) bool {
	n, known := f.state.Load().nodes[r.Header.Get(originHeader)]
	return known && subtle.ConstantTimeCompare([]byte(n.instance), []byte(r.Header.Get(instanceHeader))) == 1
}

// forNodes returns a handler that refuses the requests of clients.
func (f *Front) forNodes(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !f.IsFromNode(r) {
			route.Refuse(w, http.StatusForbidden, 0, "this route is only for the nodes of the cluster, and node "+f.peers.self+" does not know the sender")
			return
		}
		next(w, r)
	}
}

// get returns the body of a successful answer.
func (p *peers) get(ctx context.Context, url string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	return p.do(req, answerBytesMax)
}

// do sends a request, and returns the body of a successful answer that has at most limit bytes.
func (p *peers) do(req *http.Request, limit int) ([]byte, error) {
	res, err := p.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(io.LimitReader(res.Body, int64(limit)+1))
	switch {
	case err != nil:
		return nil, err
	case len(body) > limit:
		return nil, errors.New("the answer is too large")
	case res.StatusCode != http.StatusOK:
		return nil, errors.New(detailOf(res.StatusCode, body))
	}
	return body, nil
}

// detailOf returns the message of a problem document, or else the status.
func detailOf(status int, body []byte) string {
	var problem struct {
		Detail string `json:"detail"`
	}
	if json.Unmarshal(body, &problem) != nil || problem.Detail == "" {
		return fmt.Sprintf("%d %s", status, http.StatusText(status))
	}
	return problem.Detail
}
