package events

import (
	"crypto/tls"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/test/awstest"
	"github.com/lanternist/lanternist/test/devstack/tlsproxy"
	"github.com/lanternist/lanternist/test/relaytest"
)

// TestCloseOverHTTP closes each target with an HTTP API. The brokers have this test in their packages.
func TestCloseOverHTTP(t *testing.T) {
	awstest.Static(t)
	ca := tlsproxy.NewAuthority(t)
	t.Setenv("AWS_CA_BUNDLE", ca.File)
	refuse := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) })
	plain, secure := httptest.NewServer(refuse), httptest.NewUnstartedServer(refuse)
	defer plain.Close()
	secure.TLS, secure.EnableHTTP2 = ca.Server(tls.NoClientCert), true
	secure.TLS.NextProtos = []string{"h2", "http/1.1"}
	secure.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError) // of broken handshakes
	secure.StartTLS()
	defer secure.Close()
	transport := http.DefaultTransport.(*http.Transport) // the targets copy it
	before := transport.Clone().TLSClientConfig
	transport.TLSClientConfig = &tls.Config{RootCAs: secure.TLS.ClientCAs}
	defer func() { transport.TLSClientConfig = before }()

	addresses := map[string]relay.Address{
		"sqs":         {URL: "https://sqs.eu-central-1.amazonaws.com/123456789012/orders"},
		"sns":         {URL: "arn:aws:sns:eu-central-1:123456789012:orders"},
		"kinesis":     {URL: "arn:aws:kinesis:eu-central-1:123456789012:stream/orders"},
		"eventbridge": {URL: "arn:aws:events:eu-central-1:123456789012:event-bus/orders"},
		"pubsub":      {URL: "projects/shop/topics/orders"},
		"servicebus":  {URL: "https://shop.servicebus.windows.net/orders", Secret: "policy:key"},
	}
	for _, kind := range append([]string{"webhook"}, clouds...) {
		t.Run(kind, func(t *testing.T) {
			server, scheme := secure, "https://"
			if kind == "pubsub" { // an emulator, which needs no credentials
				server, scheme = plain, "http://"
			}
			proxy := relaytest.Proxy(t, server.Listener.Addr().String())
			address := addresses[kind]
			if address.Endpoint = scheme + proxy.Address(); kind == "webhook" {
				address = relay.Address{URL: address.Endpoint}
			}
			relaytest.Closes(t, proxy, func() (relay.Target, error) { return OpenTarget(t.Context(), kind, address) })
		})
	}
}
