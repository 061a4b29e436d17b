package pubsub

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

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
			Kind: "pubsub", Name: "our own emulator", Target: openAt(t, relay.Address{URL: example}, f.Server), Received: f.received, Interrupt: f.interrupt,
			TooLarge: messageBytes, Reason: "takes at most 10000000",
		}
	})
}

// TestLimits sends what the service restricts.
func TestLimits(t *testing.T) {
	f := newStrictFake(t)
	target := openAt(t, relay.Address{URL: example}, f.Server)
	messages := []relay.Message{relaytest.Message(target, strings.Repeat("long", 300), 0), relaytest.Message(target, "b", 1), relaytest.Message(target, "c", 2)}
	messages[1].Headers = append(messages[1].Headers, relay.Header{Name: "ce-subject", Value: strings.Repeat("long", 300)})
	rejected, err := target.Send(t.Context(), messages)
	if err != nil || len(rejected) != 1 || rejected[0].Index != 1 || sink.Class(rejected[0].Err) != sink.Permanent {
		t.Errorf("rejected %v, %v", rejected, err)
	}
	if len(f.messages) != 2 {
		t.Errorf("%d messages are stored", len(f.messages))
	}
}

func TestTopicsOfMessages(t *testing.T) {
	f := newStrictFake(t)
	target := openAt(t, relay.Address{URL: "projects/shop/topics/absent"}, f.Server)
	messages := []relay.Message{relaytest.Message(target, "a", 0), relaytest.Message(target, "b", 1), relaytest.Message(target, "c", 2)}
	messages[0].Topic, messages[1].Topic, messages[2].Topic = "orders", "invoices", "../../other/topics/orders"
	rejected, err := target.Send(t.Context(), messages)
	if err != nil || len(rejected) != 2 || sink.Class(rejected[0].Err) != sink.Permanent || sink.Class(rejected[1].Err) != sink.Permanent {
		t.Errorf("rejected %v, %v", rejected, err)
	}
	if _, err := target.Send(t.Context(), []relay.Message{relaytest.Message(target, "a", 0)}); sink.Class(err) != sink.Fatal {
		t.Errorf("sent to a topic that does not exist: %v", err)
	}
}

func TestErrorClasses(t *testing.T) {
	for _, test := range []struct {
		status int
		code   string
		class  sink.ErrorClass
	}{
		{400, "INVALID_ARGUMENT", sink.Permanent}, {413, "", sink.Permanent}, {400, "FAILED_PRECONDITION", sink.Fatal},
		{401, "UNAUTHENTICATED", sink.Fatal}, {403, "PERMISSION_DENIED", sink.Fatal}, {404, "NOT_FOUND", sink.Fatal}, {302, "", sink.Fatal},
		{409, "ABORTED", sink.Transient}, {429, "RESOURCE_EXHAUSTED", sink.Transient}, {499, "CANCELLED", sink.Transient},
		{500, "INTERNAL", sink.Transient}, {503, "UNAVAILABLE", sink.Transient}, {504, "DEADLINE_EXCEEDED", sink.Transient},
		{200, "", sink.Transient}, // there is no id
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fail(w, test.status, test.code, "why") }))
		target := openAt(t, relay.Address{URL: example}, server)
		rejected, err := target.Send(t.Context(), []relay.Message{relaytest.Message(target, "a", 0)})
		if len(rejected) == 1 {
			err = rejected[0].Err
		}
		if err == nil || sink.Class(err) != test.class || (sink.Hint(err) != "") != (test.class == sink.Fatal) {
			t.Errorf("status %d, %s: %s, %v", test.status, test.code, sink.Class(err), err)
		}
		if test.status != 200 && !strings.Contains(err.Error(), "why") {
			t.Errorf("status %d: the error has no text of the service: %v", test.status, err)
		}
		server.Close()
	}
}

// TestDeniedTopic checks that an event for a topic that the account may not use does not stop the relay.
func TestDeniedTopic(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fail(w, http.StatusForbidden, "PERMISSION_DENIED", "User not authorized to perform this action.")
	}))
	defer server.Close()
	target := openAt(t, relay.Address{URL: example}, server)
	message := relaytest.Message(target, "a", 0)
	message.Topic = "invoices"
	rejected, err := target.Send(t.Context(), []relay.Message{message})
	if err != nil || len(rejected) != 1 || sink.Class(rejected[0].Err) != sink.Permanent {
		t.Errorf("rejected %v, %v", rejected, err)
	}
}

// serviceAccount returns a key whose server issues token1, token2 and so on.
func serviceAccount(t *testing.T) string {
	t.Helper()
	var issued atomic.Int32
	tokens := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("assertion") == "" {
			t.Errorf("request for a token: %v", r.Form)
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token":"token%d","token_type":"Bearer","expires_in":3600}`, issued.Add(1))
	}))
	t.Cleanup(tokens.Close)
	t.Cleanup(http.DefaultClient.CloseIdleConnections)
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := json.Marshal(map[string]string{
		"type": "service_account", "client_email": "someone@example.com", "token_uri": tokens.URL,
		"private_key": string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})),
	})
	if err != nil {
		t.Fatal(err)
	}
	return string(secret)
}

// TestServiceAccount authenticates requests with a key in the secret.
func TestServiceAccount(t *testing.T) {
	secret := serviceAccount(t)
	f := &strictFake{t: t, authorize: "Bearer token1", allowed: true}
	f.Server = httptest.NewTLSServer(f)
	defer f.Close()
	target := openAt(t, relay.Address{URL: example, Secret: secret}, f.Server)
	if _, err := target.Send(t.Context(), []relay.Message{relaytest.Message(target, "a", 0)}); err != nil || len(f.messages) != 1 {
		t.Errorf("%d messages are stored, %v", len(f.messages), err)
	}
	if err := target.Check(t.Context()); err != nil {
		t.Error(err)
	}
	f.allowed = false
	if err := target.Check(t.Context()); sink.Class(err) != sink.Fatal {
		t.Errorf("without the permission: %v", err)
	}
	f.authorize = "other"
	if err := target.Check(t.Context()); sink.Class(err) != sink.Fatal {
		t.Errorf("with credentials that are not accepted: %v", err)
	}
}

// TestExpiredToken sends to a service that takes the first token for expired.
func TestExpiredToken(t *testing.T) {
	f := &strictFake{t: t, authorize: "Bearer token2"}
	f.Server = httptest.NewTLSServer(f)
	defer f.Close()
	target := openAt(t, relay.Address{URL: example, Secret: serviceAccount(t)}, f.Server)
	messages := []relay.Message{relaytest.Message(target, "a", 0), relaytest.Message(target, "b", 1), relaytest.Message(target, "c", 2)}
	if rejected, err := target.Send(t.Context(), messages); err != nil || len(rejected) > 0 || len(f.messages) != 3 {
		t.Errorf("%d messages are stored, rejected %v, %v", len(f.messages), rejected, err)
	}
}

func TestLongAttribute(t *testing.T) {
	f := newStrictFake(t)
	relaytest.LongAttribute(t, openAt(t, relay.Address{URL: example}, f.Server), 1025, f.received)
}

func TestCheckOfAnEmulator(t *testing.T) {
	f := newStrictFake(t)
	if err := openAt(t, relay.Address{URL: example}, f.Server).Check(t.Context()); err != nil {
		t.Error(err)
	}
	if err := openAt(t, relay.Address{URL: "projects/shop/topics/absent"}, f.Server).Check(t.Context()); sink.Class(err) != sink.Fatal {
		t.Errorf("a topic that does not exist: %v", err)
	}
}

// TestAddresses sends no request.
func TestAddresses(t *testing.T) {
	for _, test := range []struct{ url, endpoint, emulator, secret, want string }{
		{url: example, want: "https://pubsub.googleapis.com/v1/projects/shop/topics/orders"},
		{url: example + "?region=europe-west1", want: "https://europe-west1-pubsub.googleapis.com/v1/projects/shop/topics/orders"},
		{url: "projects/example.com:shop/topics/orders", endpoint: "https://pubsub.example.com/", want: "https://pubsub.example.com/v1/projects/example.com:shop/topics/orders"},
		{url: example, emulator: "localhost:8085", want: "http://localhost:8085/v1/projects/shop/topics/orders"},
		{url: "orders", want: "not the path of a topic"},
		{url: "projects/Shop/topics/goog-orders?regio=x", want: `"Shop" is not the name of a project`},
		{url: "projects/Shop/topics/goog-orders?regio=x", want: `"goog-orders" is not the name of a topic`},
		{url: "projects/Shop/topics/goog-orders?regio=x", want: `option "regio"`},
		{url: example, secret: "hidden", want: "not the key of a service account"},
		{url: example, secret: "hidden", endpoint: "http://localhost:8085", want: "without https"},
		{url: example, endpoint: "localhost", want: "the endpoint is not an address"},
	} {
		t.Setenv("PUBSUB_EMULATOR_HOST", test.emulator)
		opened, err := Open(t.Context(), relay.Address{URL: test.url, Endpoint: test.endpoint, Secret: test.secret})
		got := fmt.Sprint(err)
		if err == nil {
			result := opened.(*target)
			got = result.url(result.path("")).String()
		}
		if !strings.Contains(got, test.want) || strings.Contains(got, "hidden") {
			t.Errorf("%+v: %s", test, got)
		}
	}
}
