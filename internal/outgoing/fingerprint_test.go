package outgoing

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"os"
	"testing"

	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
)

func TestFingerprintNeedsSignatures(t *testing.T) {
	authority := tlsproxy.NewAuthority(t)
	text, err := os.ReadFile(authority.File)
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode(text)
	ca, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	server := authority.Server(tls.NoClientCert).Certificates[0].Leaf
	stranger := tlsproxy.NewAuthority(t).Server(tls.NoClientCert).Certificates[0].Leaf
	for name, c := range map[string]struct {
		pinned, first, second *x509.Certificate
		accepted              bool
	}{
		"the server":                  {server, server, ca, true},
		"its authority":               {ca, server, ca, true},
		"a copy of the authority":     {ca, stranger, ca, false},
		"a copy of the server's leaf": {server, stranger, server, false},
	} {
		sum := sha256.Sum256(c.pinned.Raw)
		err := TLS{Fingerprint: sum[:]}.verifyFingerprint(tls.ConnectionState{PeerCertificates: []*x509.Certificate{c.first, c.second}})
		if (err == nil) != c.accepted {
			t.Errorf("%s: %v", name, err)
		}
	}
}
