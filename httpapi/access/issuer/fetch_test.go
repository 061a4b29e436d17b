package issuer

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
)

// publish serves a discovery document below /realm, and ecKey at /keys.
func (w *world) publish(issuer, jwks string) {
	mux := http.NewServeMux()
	mux.HandleFunc("/realm/.well-known/openid-configuration", func(rw http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(rw, `{"issuer":%q,"jwks_uri":%q}`, issuer, jwks)
	})
	mux.HandleFunc("/keys", func(rw http.ResponseWriter, _ *http.Request) { io.WriteString(rw, keysOf(jwkOf(ecKey, nil))) })
	w.handle(mux.ServeHTTP)
}

func (w *world) redirect(to string) { w.handle(http.RedirectHandler(to, http.StatusFound).ServeHTTP) }

func (w *world) trustProvider() {
	w.keys().client.Transport.(*http.Transport).TLSClientConfig = w.server.Client().Transport.(*http.Transport).TLSClientConfig
}

func TestDiscovery(t *testing.T) {
	for name, c := range map[string]struct{ configured, published, jwks, want string }{
		"plain":          {"/realm", "/realm", "/keys", ""},
		"final slash":    {"/realm/", "/realm/", "/keys", ""},
		"missing slash":  {"/realm", "/realm/", "/keys", "the provider calls itself"},
		"many tenants":   {"/realm", "/{tenantid}", "/keys", "the provider calls itself"},
		"no document":    {"/other", "/other", "/keys", "openid-configuration: the answer has status 404"},
		"no key set":     {"/realm", "/realm", "/gone", "/gone: the answer has status 404"},
		"keys not a set": {"/realm", "/realm", "/realm/.well-known/openid-configuration", "not a JWKS"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, nil)
			w.useDiscovery(c.configured)
			w.publish(w.server.URL+c.published, w.server.URL+c.jwks)
			token := sign(ecKey, nil, object{"iss": w.settings.Issuer})
			if c.want != "" {
				w.cannotCheck(token, c.want)
				return
			}
			w.accepts(token)
			w.wantRequests(2)
		})
	}
}

func TestHTTPS(t *testing.T) {
	plain, token := newWorld(t, nil), sign(ecKey, nil, nil)
	w := startWorld(t, (*httptest.Server).StartTLS, nil)
	w.cannotCheck(token, "certificate")

	w.trustProvider()
	w.redirect(plain.settings.JWKS)
	w.pass(retryAfter)
	w.cannotCheck(token, "from HTTPS to plain HTTP")

	w.useDiscovery("/realm")
	w.trustProvider()
	token = sign(ecKey, nil, object{"iss": w.settings.Issuer})
	for jwks, want := range map[string]string{plain.settings.JWKS: "from HTTPS to plain HTTP", "": "not a discovery document"} {
		w.publish(w.settings.Issuer, jwks)
		w.cannotCheck(token, want)
		w.pass(retryAfter)
	}
	w.publish(w.settings.Issuer, w.server.URL+"/keys")
	w.accepts(token)
	plain.wantRequests(0)
}

func TestCAFile(t *testing.T) {
	ca, token := tlsproxy.NewAuthority(t), sign(ecKey, nil, nil)
	w := startWorld(t, func(s *httptest.Server) { s.TLS = ca.Server(tls.NoClientCert); s.StartTLS() }, nil)
	w.cannotCheck(token, "certificate")
	w.reload(func(s *Settings) { s.CAFile = ca.File })
	w.accepts(token)
	w.reload(func(s *Settings) { s.CAFile = tlsproxy.NewAuthority(t).File })
	w.cannotCheck(token, "certificate")
}

func TestRedirects(t *testing.T) {
	w, target, token := newWorld(t, nil), newWorld(t, nil), sign(ecKey, nil, nil)
	w.redirect("/again")
	w.cannotCheck(token, "more than 3 redirects")
	w.wantRequests(1 + maxRedirects)
	w.redirect(target.settings.JWKS)
	w.pass(retryAfter)
	w.accepts(token)
}

func TestFollowURL(t *testing.T) {
	from := must(url.Parse("http://127.0.0.1/keys"))
	for text, allowed := range map[string]bool{
		"https://keys.example/": true, "http://[::1]:1/": true, "http://localhost/": true,
		"http://keys.example/": false, "http://localhost.example/": false, "http://127.0.0.1@keys.example/": false,
		"file:///keys": false, "/keys": false,
	} {
		if _, err := followURL(from, text); (err == nil) != allowed {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestQueryIsNotShown(t *testing.T) {
	w := newWorld(t, func(s *Settings) { s.JWKS += "?apikey=hidden" })
	w.handle(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	err := w.cannotCheck(sign(ecKey, nil, nil), "/keys: ")
	if text := err.Error() + w.log.String(); strings.Contains(text, "hidden") {
		t.Error(text)
	}
}

func TestStalledBodyEndsWithTheContext(t *testing.T) {
	w := newWorld(t, nil)
	ctx, cancel := context.WithCancel(t.Context())
	w.handle(func(rw http.ResponseWriter, r *http.Request) {
		io.WriteString(rw, `{"keys":[`)
		rw.(http.Flusher).Flush()
		cancel()
		<-r.Context().Done()
	})
	if _, err := w.keys().source.fetch(ctx, w.keys().client); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
