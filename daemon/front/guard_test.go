package front

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
	"github.com/lanternist/lanternist/views/plan"
)

func TestClientIsCheckedFirst(t *testing.T) {
	const page = "https://app.example.com"
	w := newWorld(t)
	a, b := w.node("a"), w.node("b", func(c *route.Config) { c.CORS = []string{page} })
	a.lead()
	b.front.Handle(InternalPath+"echo", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	for _, line := range []string{"GET /v1/views/orders/1", "POST /v1/apply", "GET /v1/cluster", "GET /metrics", "GET " + InternalPath + "echo", "GET " + positionsPath} {
		b.send(line, "Authorization", "Bearer wrong", originHeader, "a").want(t, 401)
	}
	for _, path := range []string{InternalPath + "echo", positionsPath, ownPrefix + "/v1/status"} {
		b.send("GET "+path).want(t, 403)
		b.send("GET "+path, originHeader, "a", instanceHeader, "guessed").want(t, 403)
	}
	b.send("POST /v1/apply", "Origin", "https://other.example.com").want(t, 403)
	b.send("POST /v1/preview "+strings.Repeat("x", 65<<10)).want(t, 413)
	b.send("GET /v1/nothing").want(t, 404, "there is nothing at")
	b.send("PUT /v1/status").want(t, 405)
	b.send("GET /ui/", "Authorization", "").want(t, 200)
	if n := a.proxy.Stats().Connections; n != 0 {
		t.Errorf("%d connections to the leader", n)
	}
	if got := b.send("POST /v1/views/orders/rebuild", "Origin", page).want(t, 202).header; len(got["Access-Control-Allow-Origin"]) != 1 {
		t.Errorf("headers %v", got)
	}
	res, err := a.front.Client().Post(b.front.URL()+InternalPath+"echo", "text/plain", strings.NewReader(strings.Repeat("x", 1<<20)))
	must(t, err)
	if res.Body.Close(); res.StatusCode != http.StatusOK {
		t.Errorf("route between nodes: %s", res.Status)
	}
}

// originChanges is an httpapi.Changes that refuses every change with the origin of the request.
type originChanges struct{ httpapi.Changes }

func (originChanges) Prepare(ctx context.Context, _ plan.Options) (*httpapi.Change, error) {
	return nil, &httpapi.RefusedError{Problems: []string{"origin (" + Origin(ctx) + ")"}}
}

func TestRequestIsForwardedOnce(t *testing.T) {
	w := newWorld(t)
	a, b, _ := w.node("a"), w.node("b"), w.node("c")
	a.lead(func(p *httpapi.Parts) { p.Changes = originChanges{} })
	b.open(Follower, false, func(p *httpapi.Parts) { p.Changes = originChanges{} })
	b.send("POST /v1/apply", originHeader, "c", instanceHeader, "c").want(t, 503, "node b does not hold the duty source")
	a.send("POST /v1/apply", originHeader, "c").want(t, 503, "does not know the sender")
	if n := a.proxy.Stats().Connections; n != 0 {
		t.Errorf("%d connections to the leader", n)
	}
	a.send("POST /v1/apply").want(t, 422, "origin ()")
	b.send("POST /v1/apply").want(t, 422, "origin (b)")
	b.send("POST /v1/apply", originHeader, "b", instanceHeader, "b").want(t, 422, "origin (b)")

	w.give("b", cluster.Source) // the Server of a follower must not answer as the leader
	b.send("GET /v1/events?wait=1ms").want(t, 504, "cannot answer yet")
}

func TestOtherTokenIsNamed(t *testing.T) {
	w := newWorld(t)
	w.node("a").lead()
	b := w.node("b", func(c *route.Config) { c.Token = "other" })
	b.send("POST /v1/apply").want(t, 503, "nothing was changed", "give all nodes the same http.token")
}

func TestTLS(t *testing.T) {
	w := newWorld(t)
	donor := httptest.NewTLSServer(nil) // its certificate is valid for 127.0.0.1
	defer donor.Close()
	w.client = donor.Client()
	private, err := x509.MarshalPKCS8PrivateKey(donor.TLS.Certificates[0].PrivateKey)
	must(t, err)
	cert, key := filepath.Join(t.TempDir(), "cert.pem"), filepath.Join(t.TempDir(), "key.pem")
	must(t, os.WriteFile(cert, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: donor.Certificate().Raw}), 0o600))
	must(t, os.WriteFile(key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), 0o600))
	secure := func(c *route.Config) { c.TLSCert, c.TLSKey = cert, key }
	w.node("a", secure).lead()
	w.node("b", secure).send("GET /v1/views").want(t, 503, "cluster.ca_file")
	w.options.CAFile = tlsproxy.NewAuthority(t).File
	c := w.node("c", secure)
	c.send("GET /v1/views").want(t, 503, "cluster.ca_file")
	for _, content := range []string{cert, key} { // the key is no certificate, so the former one stays in use
		text, err := os.ReadFile(content)
		must(t, err)
		must(t, os.WriteFile(w.options.CAFile, text, 0o600))
		c.front.peers.transport.CloseIdleConnections()
		c.send("GET /v1/views").want(t, 200, "orders")
	}
	if _, err := newPeers(cluster.Node{}, token, key); err == nil || !strings.Contains(err.Error(), "cluster.ca_file") {
		t.Errorf("a file without a certificate: %v", err)
	}
}
