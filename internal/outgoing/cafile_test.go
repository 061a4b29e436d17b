package outgoing

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
	"github.com/lanternist/lanternist/test/outgoingtest"
)

func TestTrustVerifiesServers(t *testing.T) {
	for name, connector := range map[string]func(*Trust) func(address string) error{
		"dialer": func(trust *Trust) func(string) error {
			return func(address string) error {
				conn, err := trust.Dialer(time.Minute)(t.Context(), "tcp", address)
				if err != nil {
					return err
				}
				return conn.Close()
			}
		},
		"transport": func(trust *Trust) func(string) error {
			options := Options{NoKeepAlive: true}
			client := options.ClientOver(options.TransportTrusting(trust))
			return func(address string) error {
				_, err := get(client, "https://"+address)
				return err
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			ca, other := tlsproxy.NewAuthority(t), outgoingtest.NewService(t, nil)
			server := httptest.NewUnstartedServer(http.NotFoundHandler())
			server.TLS = ca.Server(tls.NoClientCert)
			server.StartTLS()
			defer server.Close()
			address := server.Listener.Addr().String()
			trusting := func(serverName string) func(string) error {
				trust, err := TLS{CAFile: ca.File, ServerName: serverName}.Trust()
				if err != nil {
					t.Fatal(err)
				}
				return connector(trust)
			}
			for _, wrong := range []string{"127.0.0.2", "other.example"} { // only compared with the certificate
				if err := trusting(wrong)(address); !errors.As(err, new(x509.HostnameError)) {
					t.Errorf("a certificate that is not for %s: %v", wrong, err)
				}
			}
			connect := trusting("")
			if err := errors.Join(os.Remove(ca.File), connect(address)); err != nil {
				t.Errorf("the file has vanished before the first connection: %v", err)
			}
			err := connect(strings.TrimPrefix(other.URL, "https://"))
			if !errors.As(err, new(*tls.CertificateVerificationError)) || !strings.Contains(fmt.Sprint(err), "ca_file: open") {
				t.Errorf("another authority, while the file is missing: %v", err)
			}
		})
	}
}
