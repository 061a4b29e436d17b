package outgoing

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
	"github.com/lanternist/lanternist/test/outgoingtest"
)

func get(c *http.Client, url string) (*http.Response, error) {
	answer, err := c.Get(url)
	if err == nil {
		answer.Body.Close()
	}
	return answer, err
}

func TestProtocolsAndRedirects(t *testing.T) {
	ca := tlsproxy.NewAuthority(t)
	server := httptest.NewUnstartedServer(http.RedirectHandler("/again", http.StatusFound))
	server.TLS, server.EnableHTTP2 = ca.Server(tls.RequireAndVerifyClientCert), true
	server.StartTLS()
	defer server.Close()
	cert, key := ca.Issue("client")
	conf, err := TLS{CAFile: ca.File, SystemToo: true, CertFile: cert, KeyFile: key}.Config()
	if err != nil {
		t.Fatal(err)
	}
	for _, major := range []int{2, 1} {
		answer, err := get(Options{TLS: conf, NoHTTP2: major == 1}.Client(), server.URL)
		if err != nil || answer.ProtoMajor != major || answer.StatusCode != http.StatusFound {
			t.Errorf("want a redirect in HTTP/%d, got %v, %v", major, answer, err)
		}
	}
	if _, err := get(Options{TLS: conf, Redirect: FollowRedirects}.Client(), server.URL); !strings.Contains(fmt.Sprint(err), "10 redirects") {
		t.Errorf("endless redirects: %v", err)
	}
}

func TestClientFollowsCAFile(t *testing.T) {
	a, b := outgoingtest.NewService(t, nil), outgoingtest.NewService(t, nil)
	file := filepath.Join(t.TempDir(), "ca.pem")
	client := Options{}.ClientTrusting(file)
	defer client.CloseIdleConnections()
	if _, err := get(client, a.URL); !errors.Is(err, ErrNoAuthorities) {
		t.Fatalf("without the file: %v", err)
	}
	check := func(changing error, trusted, other *outgoingtest.Service, want string) {
		t.Helper()
		if _, err := get(client, trusted.URL); err != nil || changing != nil {
			t.Fatal(err, changing)
		}
		if _, err := get(client, other.URL); !strings.Contains(fmt.Sprint(err), want) {
			t.Fatalf("got %v, want %q", err, want)
		}
	}
	check(os.Rename(a.CAFile, file), a, b, "unknown authority")
	check(os.Truncate(file, 0), a, b, "ca_file: no certificate")
	check(os.Rename(b.CAFile, file), b, a, "unknown authority")
	check(os.Remove(file), b, a, "ca_file: open")
}

func TestRenewedURLChangesOnlyTheLogin(t *testing.T) {
	const configured = "https://u:old@a/v1?key=old"
	for renewed, want := range map[string]string{
		"https://v:new@a/v1/?key=new":       "https://v:new@a/v1?key=new",
		"https://u:new@a":                   "https://u:new@a/v1",
		"https://u:b@b/v1,https://u:a@a/v1": "https://u:a@a/v1",
		"https://u:new@b/v1":                configured,
		"https://u:new@a/v2":                configured,
		"http://u:new@a/v1":                 configured,
		"%":                                 configured,
	} {
		var login Login
		if got := login.NodeURL(configured, secret.Fixed(renewed)); got != want || (login.problem != nil) != (want == configured) {
			t.Errorf("%s: got %s and %v, want %s", renewed, got, login.problem, want)
		}
	}
}
