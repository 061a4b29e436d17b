package kafka

import (
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
)

// issuer returns a token endpoint for the client shop with the secret hunter2. It is not started. token gets the number
// of the token.
func issuer(t *testing.T, token func(r *http.Request, number int32) string) *httptest.Server {
	var issued atomic.Int32
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if id, secret, _ := r.BasicAuth(); id != "shop" || secret != "hunter2" || r.FormValue("grant_type") != "client_credentials" {
			w.WriteHeader(http.StatusUnauthorized)
			fmt.Fprintf(w, `{"error":"invalid_client","error_description":%q}`, secret+r.FormValue("client_secret"))
			return
		}
		fmt.Fprintf(w, `{"access_token":%q,"token_type":"Bearer","expires_in":3600}`, token(r, issued.Add(1)))
	}))
	t.Cleanup(server.Close)
	return server
}

// acceptBearer makes brokers accept only OAUTHBEARER with this text after "auth=Bearer ".
func acceptBearer(c *kfake.Cluster, want string) {
	c.ControlKey(int16(kmsg.SASLHandshake), func(request kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		return request.ResponseKind(), nil, request.(*kmsg.SASLHandshakeRequest).Mechanism == "OAUTHBEARER"
	})
	c.ControlKey(int16(kmsg.SASLAuthenticate), func(request kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		answer := request.ResponseKind().(*kmsg.SASLAuthenticateResponse)
		if string(request.(*kmsg.SASLAuthenticateRequest).SASLAuthBytes) != "n,,\x01auth=Bearer "+want+"\x01\x01" {
			answer.ErrorCode = kerr.SaslAuthenticationFailed.Code
		}
		return answer, nil, true
	})
}

// TestTokenEndpoint uses a private authority. The brokers refuse the first token, as they do when it has expired.
func TestTokenEndpoint(t *testing.T) {
	ca := tlsproxy.NewAuthority(t)
	tokens := issuer(t, func(r *http.Request, number int32) string {
		return fmt.Sprint(r.FormValue("scope"), "/", r.FormValue("audience"), "/", number)
	})
	tokens.TLS = ca.Server(tls.NoClientCert)
	tokens.StartTLS()
	c := cluster(t, kfake.TLS(ca.Server(tls.NoClientCert)))
	acceptBearer(c, "read write/kafka/2\x01cluster=a\x01pool=b")
	rest := "/orders?tls=true&ca_file=" + ca.File + "&sasl=oauthbearer&scope=read+write&audience=kafka&extensions=pool:b,cluster:a&token_url=" + tokens.URL
	to := target(t, c.ListenAddrs(), "shop:hunter2@", rest)
	if rejected, err := to.Send(t.Context(), numbered(to, 0, 9)); err != nil || len(rejected) > 0 {
		t.Errorf("rejected %v, %v", rejected, err)
	}
	for login, hint := range map[string]string{"shop:hunter2@": hintLogin, "shop:hunter3@": hintClient} {
		to := target(t, c.ListenAddrs(), login, rest)
		if _, err := to.Send(t.Context(), numbered(to, 0, 1)); sink.Hint(err) != hint || strings.Contains(err.Error(), "hunter") {
			t.Errorf("%s: %v, with the hint %q; want %q", login, err, sink.Hint(err), hint)
		}
	}
}

func TestTokenFile(t *testing.T) {
	c, file := cluster(t), filepath.Join(t.TempDir(), "token")
	acceptBearer(c, "new")
	to := target(t, c.ListenAddrs(), "", "/orders?sasl=oauthbearer&token_file="+file)
	if err := to.Check(t.Context()); err == nil || !strings.Contains(err.Error(), "token_file: open") {
		t.Errorf("without the file: %v", err)
	}
	for _, test := range []struct{ token, hint string }{{"old", hintLogin}, {"new\n", ""}} {
		if err := os.WriteFile(file, []byte(test.token), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := to.Check(t.Context()); sink.Hint(err) != test.hint || (err == nil) != (test.hint == "") {
			t.Errorf("token %q: %v", test.token, err)
		}
	}
}

// checkOAuthLogin connects to a real listener that accepts unsigned tokens until they expire.
func checkOAuthLogin(t *testing.T, address string) {
	u, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	for life, hint := range map[time.Duration]string{time.Hour: "", -time.Hour: hintLogin} {
		tokens := issuer(t, func(*http.Request, int32) string {
			end := time.Now().Add(life).Unix()
			encode := base64.RawURLEncoding.EncodeToString
			return encode([]byte(`{"alg":"none"}`)) + "." + encode(fmt.Appendf(nil, `{"sub":"shop","iat":%d,"exp":%d}`, end-7200, end)) + "."
		})
		tokens.Start()
		err := target(t, []string{u.Host}, "shop:hunter2@", "?sasl=oauthbearer&token_url="+tokens.URL).Check(t.Context())
		if sink.Hint(err) != hint || (err == nil) != (hint == "") {
			t.Errorf("a token that ends in %s: %v, with the hint %q", life, err, sink.Hint(err))
		}
	}
}

func TestWrongOAuthOptions(t *testing.T) {
	for address, want := range map[string]string{
		"a/t?token_file=x":     "need sasl=oauthbearer",
		"a/t?sasl=oauthbearer": "either token_url or token_file",
		"a/t?sasl=oauthbearer&token_file=x&token_url=https://b":  "either token_url or token_file",
		"a/t?sasl=oauthbearer&token_file=x&scope=y":              "token_file takes no user, password, scope",
		"a/t?sasl=oauthbearer&token_url=https://b":               "needs the client id",
		"u:p@a/t?sasl=oauthbearer&token_url=b":                   "token_url must be a URL",
		"a/t?sasl=oauthbearer&token_file=x&extensions=a:1,auth:": "extensions must be a list",
	} {
		if _, err := Open(t.Context(), relay.Address{URL: "kafka://" + address}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", address, err, want)
		}
	}
}
