package nats

import (
	"crypto/tls"
	"os"
	"strings"
	"testing"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
	"github.com/lanternist/lanternist/test/natstest"
	"github.com/lanternist/lanternist/test/relaytest"
)

// deliver creates a stream with the login of a target, and fails unless the target can check it and publish to it.
func deliver(t *testing.T, to *target) {
	t.Helper()
	js, err := to.connect()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: "ORDERS", Subjects: []string{"orders"}}); err != nil {
		t.Fatal(err)
	}
	if err := to.Check(t.Context()); err != nil {
		t.Error(err)
	}
	if rejected, err := to.Send(t.Context(), []relay.Message{relaytest.Message(to, "a", 1)}); err != nil || len(rejected) > 0 {
		t.Errorf("rejected %v, %v", rejected, err)
	}
}

func TestCertificates(t *testing.T) {
	ca := tlsproxy.NewAuthority(t)
	s := natstest.StartWith(t, server.Options{JetStream: true, TLSConfig: ca.Server(tls.RequireAndVerifyClientCert), TLSVerify: true, TLSTimeout: 20})
	url := "tls://" + s.Addr().String() + "/orders"
	cert, key := ca.Issue("relay")
	deliver(t, open(t, url+"?ca_file="+ca.File+"&cert_file="+cert+"&key_file="+key))
	wantClass(t, open(t, url+"?cert_file="+cert+"&key_file="+key).Check(t.Context()), sink.Transient, "certificate")
	wantClass(t, open(t, url+"?ca_file="+ca.File).Check(t.Context()), sink.Transient, "")

	// A renewed certificate is used without a restart.
	oldCert, oldKey := tlsproxy.NewAuthority(t).Issue("relay")
	renewed := open(t, url+"?ca_file="+ca.File+"&cert_file="+oldCert+"&key_file="+oldKey)
	wantClass(t, renewed.Check(t.Context()), sink.Transient, "")
	for from, to := range map[string]string{cert: oldCert, key: oldKey} {
		if err := os.Rename(from, to); err != nil {
			t.Fatal(err)
		}
	}
	if err := renewed.Check(t.Context()); err != nil {
		t.Errorf("after the renewal: %v", err)
	}
}

func TestCredentialsFile(t *testing.T) {
	options := server.Options{JetStream: true}
	own, other := natstest.RequireCredentials(t, &options), natstest.RequireCredentials(t, &server.Options{})
	url := natstest.StartWith(t, options).ClientURL() + "/orders"
	deliver(t, open(t, url+"?creds_file="+own))
	wantClass(t, open(t, url+"?creds_file="+other).Check(t.Context()), sink.Fatal, "Authorization Violation")
	wantClass(t, open(t, url).Check(t.Context()), sink.Fatal, "Authorization Violation")
}

func TestWrongFiles(t *testing.T) {
	for url, want := range map[string]string{
		"nats://a.example/orders?ca_file=x":                "need tls://",
		"nats://token@a.example/orders?creds_file=x":       "both a user and creds_file",
		"nats://a.example/orders?creds_file=" + os.DevNull: "has no seed of a user",
		"nats://a.example/orders?creds_file=/missing":      "creds_file: open /missing",
		"tls://a.example/orders?ca_file=/missing":          "ca_file: open /missing",
		"tls://a.example/orders?ca_file=a&ca_file=b":       "ca_file is there twice",
		"tls://a.example/orders?cert_file=/missing":        "cert_file and key_file",
	} {
		if _, err := Open(t.Context(), relay.Address{URL: url}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", url, err, want)
		}
	}
}
