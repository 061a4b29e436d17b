package servicebus

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/relaytest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestSuite(t *testing.T) {
	relaytest.Run(t, func(t *testing.T) relaytest.Service {
		f := newStrictFake(t)
		return relaytest.Service{
			Kind: "servicebus", Name: "our own emulator", Target: openAt(t, example, f.Server), Received: f.received, Interrupt: f.interrupt,
			TooLarge: standardBytes, Reason: "takes at most 261120",
		}
	})
}

// TestIdentifiers sends ids and keys that the service restricts.
func TestIdentifiers(t *testing.T) {
	f := newStrictFake(t)
	target := openAt(t, example, f.Server)
	message := relaytest.Message(target, strings.Repeat("ä", 128), 0)
	for _, key := range []string{message.Key, message.Key + "ä"} {
		message.Key = key
		if rejected, err := target.Send(t.Context(), []relay.Message{message}); err != nil || len(rejected) > 0 {
			t.Fatal(rejected, err)
		}
	}
	if f.messages[0].Key != strings.Repeat("ä", 128) || len(f.messages[1].Key) != 64 || f.messages[0].ID != message.ID || f.messages[0].Type != message.Type {
		t.Errorf("stored %+v", f.messages)
	}
}

func TestQueuesOfMessages(t *testing.T) {
	f := newStrictFake(t)
	target := openAt(t, "https://shop.servicebus.windows.net/absent", f.Server)
	messages := []relay.Message{relaytest.Message(target, "a", 0), relaytest.Message(target, "b", 1), relaytest.Message(target, "c", 2)}
	messages[0].Topic, messages[1].Topic, messages[2].Topic = "orders", "invoices", "orders?x=1"
	rejected, err := target.Send(t.Context(), messages)
	if err != nil || len(rejected) != 2 || sink.Class(rejected[0].Err) != sink.Permanent || sink.Class(rejected[1].Err) != sink.Permanent {
		t.Errorf("rejected %v, %v", rejected, err)
	}
	if _, err := target.Send(t.Context(), []relay.Message{relaytest.Message(target, "a", 0)}); sink.Class(err) != sink.Fatal {
		t.Errorf("sent to a queue that does not exist: %v", err)
	}
}

func TestErrorClasses(t *testing.T) {
	for status, class := range map[int]sink.ErrorClass{
		400: sink.Permanent, 413: sink.Permanent, 401: sink.Fatal, 404: sink.Fatal, 410: sink.Fatal, 302: sink.Fatal,
		403: sink.Transient, 429: sink.Transient, 500: sink.Transient, 503: sink.Transient,
		200: sink.Transient, // only 201 means that the message is stored
	} {
		server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fail(w, status, "why") }))
		target := openAt(t, example, server)
		rejected, err := target.Send(t.Context(), []relay.Message{relaytest.Message(target, "a", 0)})
		if len(rejected) == 1 {
			err = rejected[0].Err
		}
		if err == nil || sink.Class(err) != class || (sink.Hint(err) != "") != (class == sink.Fatal) || !strings.Contains(err.Error(), "why") {
			t.Errorf("status %d: %s, %v", status, sink.Class(err), err)
		}
		server.Close()
	}
}

func TestCheck(t *testing.T) {
	f := newStrictFake(t)
	existing, absent := openAt(t, example, f.Server), openAt(t, "https://shop.servicebus.windows.net/absent", f.Server)
	for _, manage := range []bool{false, true} {
		f.manage = manage
		if err := existing.Check(t.Context()); err != nil {
			t.Error(err)
		}
		if err := absent.Check(t.Context()); (sink.Class(err) == sink.Fatal) != manage {
			t.Errorf("a queue that does not exist, with the claim Manage %t: %v", manage, err)
		}
	}
	existing.key.key = "other"
	if err := existing.Check(t.Context()); sink.Class(err) != sink.Fatal {
		t.Errorf("with another key: %v", err)
	}
}

func TestCheckAcceptsOnlyAMissingClaim(t *testing.T) {
	for detail, passes := range map[string]bool{
		"Manage,EntityRead claims required for this operation. TrackingId:1":                                      true,
		"Authorization failed for specified action: Manage,EntityRead.":                                           true,
		"Unauthorized access. 'Manage' claim(s) are required to perform this operation.":                          true,
		"LocalAuthDisabled: Authorization failed because SAS authentication has been disabled for the namespace.": false,
		"Ip has been prevented to connect to the endpoint.":                                                       false,
		"Unauthorized access. 'Send' claim(s) are required to perform this operation.":                            false,
	} {
		server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fail(w, http.StatusUnauthorized, detail) }))
		if err := openAt(t, example, server).Check(t.Context()); (err == nil) != passes {
			t.Errorf("%s: %v", detail, err)
		}
		server.Close()
	}
}

func TestFullOrTooLarge(t *testing.T) {
	for detail, class := range map[string]sink.ErrorClass{
		"The maximum entity size has been reached or exceeded for Queue: 'shop:queue:orders'. Size of entity in bytes:5368728747": sink.Transient,
		"The received message (delivery-id:0, size:300000 bytes) exceeds the limit (262144 bytes) currently allowed on the link.": sink.Permanent,
		"The message is too large.":               sink.Permanent,
		"Messaging entity is currently disabled.": sink.Transient,
	} {
		server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fail(w, http.StatusForbidden, detail) }))
		target := openAt(t, example, server)
		rejected, err := target.Send(t.Context(), []relay.Message{relaytest.Message(target, "a", 0)})
		if len(rejected) == 1 {
			err = rejected[0].Err
		}
		if err == nil || sink.Class(err) != class {
			t.Errorf("%v is %s, want %s", err, sink.Class(err), class)
		}
		server.Close()
	}
}

// TestContentType sends properties of every kind. A message has a content type if they can be headers of HTTP.
func TestContentType(t *testing.T) {
	f := newStrictFake(t)
	target := openAt(t, example, f.Server)
	for i, test := range []struct{ name, value, want string }{
		{"tenant", `{"name": "north"}`, "application/json"}, {"tenant", "12", "application/json"},
		{"tenant", "Zoë", ""}, {"tenant", "a\r\nb", ""}, {"tenant", `a\b`, ""}, {"tenant", strings.Repeat("x", 20_000), ""},
		{"tenant", "Sun, 06 Nov 1994 08:49:37 GMT", ""}, {"authorization", "mine", ""}, {"User-Agent", "mine", ""},
	} {
		m := relaytest.Message(target, "Zoë 🙂", i)
		m.Headers = append(m.Headers, relay.Header{Name: test.name, Value: test.value})
		if rejected, err := target.Send(t.Context(), []relay.Message{m}); err != nil || len(rejected) > 0 {
			t.Fatal(rejected, err)
		}
		got := f.messages[i]
		has := slices.ContainsFunc(got.Headers, func(h relay.Header) bool { return strings.EqualFold(h.Name, test.name) && h.Value == test.value })
		if got.ContentType != test.want || !has || got.Key != m.Key || string(got.Body) != string(m.Body) {
			t.Errorf("%s: %.40q: content type %q, want %q; key %q, properties %.200v", test.name, test.value, got.ContentType, test.want, got.Key, got.Headers)
		}
	}
}

func TestNamesKeepTheirCase(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.ProtoMajor != 1 {
			t.Errorf("%s has only names in lower case", r.Proto)
		}
	}))
	server.TLS = &tls.Config{NextProtos: []string{"h2", "http/1.1"}}
	server.StartTLS()
	defer server.Close()
	client := newClient(relay.Address{})
	defer client.Close()
	client.Transport.TLSClientConfig.RootCAs = server.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs
	header, _, err := encode(&relay.Message{Headers: []relay.Header{{Name: "cloudEvents_id", Value: "1"}}})
	if _, ok := header["cloudEvents_id"]; err != nil || !ok { //nolint:staticcheck // the name is not canonical on purpose
		t.Errorf("header %v, %v", header, err)
	}
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, server.URL, nil)
	if err != nil {
		t.Fatal(err)
	}
	answer, err := client.HTTP.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	if err := answer.Body.Close(); err != nil {
		t.Error(err)
	}
}

func TestLongAttribute(t *testing.T) {
	f := newStrictFake(t)
	relaytest.LongAttribute(t, openAt(t, example, f.Server), 33<<10, f.received)
}

// credential is what Azure's library finds on a machine. It numbers its tokens.
type credential struct{ issued int }

func (c *credential) GetToken(_ context.Context, options policy.TokenRequestOptions) (azcore.AccessToken, error) {
	if len(options.Scopes) != 1 || options.Scopes[0] != "https://servicebus.azure.net/.default" {
		return azcore.AccessToken{}, errors.New("other scopes")
	}
	c.issued++
	return azcore.AccessToken{Token: fmt.Sprint("token", c.issued), ExpiresOn: time.Now().Add(time.Hour)}, nil
}

// TestExpiredToken sends to a service that takes the first token for expired.
func TestExpiredToken(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer token2" {
			fail(w, http.StatusUnauthorized, "ExpiredToken: The token is expired.")
			return
		}
		w.WriteHeader(http.StatusCreated)
	}))
	defer server.Close()
	target := openAt(t, example, server)
	target.useTokens(&credential{})
	message := []relay.Message{relaytest.Message(target, "a", 0)}
	if _, err := target.Send(t.Context(), message); err == nil || sink.Class(err) != sink.Transient {
		t.Errorf("%v is %s, want a transient error", err, sink.Class(err))
	}
	for range 2 {
		if _, err := target.Send(t.Context(), message); err != nil {
			t.Errorf("with a new token: %v", err)
		}
	}
}

// TestAddresses sends no request.
func TestAddresses(t *testing.T) {
	const valid = "relay:hidden"
	for _, test := range []struct{ url, endpoint, secret, want string }{
		{url: example, secret: valid, want: "https://shop.servicebus.windows.net/orders/messages 261120 relay"},
		{url: example + "/eu?max_bytes=1048576", secret: valid, want: "https://shop.servicebus.windows.net/orders/eu/messages 1047552 relay"},
		{url: example, secret: valid, endpoint: "https://10.0.0.4/", want: "https://10.0.0.4/orders/messages"},
		{url: example, secret: "Endpoint=sb://shop.servicebus.windows.net/;SharedAccessKeyName=send;SharedAccessKey=hidden=", want: "messages 261120 send"},
		{url: example, secret: "hidden", want: "neither POLICY:KEY nor a connection string"},
		{url: "http://shop.servicebus.windows.net/orders", secret: valid, want: "not a URL with https"},
		{url: "https://relay:hidden@shop.servicebus.windows.net/orders", secret: valid, want: "without a password"},
		{url: "https://shop.servicebus.windows.net/?max_bytes=1MB&x=1", secret: valid, want: `"" is not the name of a queue`},
		{url: "https://shop.servicebus.windows.net/?max_bytes=1MB&x=1", secret: valid, want: `"1MB", want a number`},
		{url: "https://shop.servicebus.windows.net/?max_bytes=1MB&x=1", secret: valid, want: `option "x"`},
		{url: example, secret: valid, endpoint: "http://10.0.0.4/", want: "the endpoint is not a URL"},
	} {
		opened, err := Open(t.Context(), relay.Address{URL: test.url, Endpoint: test.endpoint, Secret: test.secret})
		got := fmt.Sprint(err)
		if err == nil {
			result := opened.(*target)
			got = fmt.Sprint(result.url("", "/messages"), " ", result.Capabilities().MaxBytes, " ", result.key.policy)
		}
		if !strings.Contains(got, test.want) || strings.Contains(got, "hidden") {
			t.Errorf("%+v: %s", test, got)
		}
	}
}
