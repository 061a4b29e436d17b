package httpapi

import (
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/test/accesstest"
)

func TestCertificateFollowsItsFiles(t *testing.T) {
	cert, key, first := certificate(t)
	newCert, newKey, second := certificate(t)
	var log accesstest.Log
	e, err := Enter(t.Context(), route.Config{Listen: "127.0.0.1:0", TLSCert: cert, TLSKey: key}, log.Logger(slog.LevelInfo))
	must(t, err)
	defer func() { must(t, e.Close()) }()
	want := func(trusted *x509.CertPool, message string) {
		t.Helper()
		for range 2 {
			conn, err := tls.Dial("tcp", e.listener.Addr().String(), &tls.Config{RootCAs: trusted})
			must(t, err)
			conn.Close()
		}
		if got := log.Take(); !strings.Contains(got, message) || strings.Count(got, "msg=") != min(1, len(message)) {
			t.Errorf("the log has %q, want one line with %q", got, message)
		}
	}
	want(first, "")
	must(t, os.Rename(newCert, cert))
	want(first, "does not match")
	must(t, os.Rename(newKey, key))
	want(second, "certificate reloaded")
	must(t, os.Remove(key))
	want(second, "no such file")
}
