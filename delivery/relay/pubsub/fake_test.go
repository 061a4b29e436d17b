package pubsub

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"unicode/utf8"

	"github.com/lanternist/lanternist/delivery/relay"
)

// strictFake is an imitation of Google Pub/Sub with one topic, projects/shop/topics/orders. It enforces the documented
// rules of the REST protocol and its limits.
type strictFake struct {
	*httptest.Server
	t *testing.T

	mu        sync.Mutex
	messages  []relay.Message
	lose      int // this many answers are lost after the message was stored
	allowed   bool
	authorize string // the header that requests must have
}

func newStrictFake(t *testing.T) *strictFake {
	f := &strictFake{t: t, allowed: true}
	f.Server = httptest.NewServer(f)
	t.Cleanup(f.Close)
	return f
}

// fail writes an error in the form of Google's services.
func fail(w http.ResponseWriter, status int, code, format string, args ...any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]any{"error": map[string]any{"code": status, "message": fmt.Sprintf(format, args...), "status": code}})
}

func (f *strictFake) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if got := r.Header.Get("Authorization"); got != f.authorize {
		fail(w, http.StatusUnauthorized, "UNAUTHENTICATED", "authorization is %q", got)
		return
	}
	path, verb, _ := strings.Cut(r.URL.Path, ":")
	if path != "/v1/projects/shop/topics/orders" {
		if verb == "testIamPermissions" {
			fmt.Fprint(w, "{}")
			return
		}
		fail(w, http.StatusNotFound, "NOT_FOUND", "Resource not found (resource=%s).", path[strings.LastIndexByte(path, '/')+1:])
		return
	}
	switch {
	case r.Method == http.MethodGet && verb == "":
		fmt.Fprint(w, `{"name":"projects/shop/topics/orders"}`)
	case r.Method == http.MethodPost && verb == "testIamPermissions":
		if f.allowed {
			fmt.Fprint(w, `{"permissions":["pubsub.topics.publish"]}`)
		} else {
			fmt.Fprint(w, "{}")
		}
	case r.Method == http.MethodPost && verb == "publish":
		f.publish(w, r)
	default:
		fail(w, http.StatusNotFound, "NOT_FOUND", "%s %s", r.Method, r.URL)
	}
}

// publish stores the messages of a request, or none of them.
func (f *strictFake) publish(w http.ResponseWriter, r *http.Request) {
	var request struct{ Messages []pubsubMessage }
	decoder := json.NewDecoder(r.Body)
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&request); err != nil {
		fail(w, http.StatusBadRequest, "INVALID_ARGUMENT", "Invalid JSON payload received: %v", err)
		return
	}
	var ids []string
	var accepted []relay.Message
	for _, m := range request.Messages {
		if problem := broken(m, request.Messages[0].OrderingKey); problem != "" {
			fail(w, http.StatusBadRequest, "INVALID_ARGUMENT", "%s", problem)
			return
		}
		ids = append(ids, fmt.Sprint(len(f.messages)+len(accepted)+1))
		got := relay.Message{Body: m.Data, Key: m.OrderingKey, ContentType: m.Attributes["content-type"]}
		for name, value := range m.Attributes {
			got.Headers = append(got.Headers, relay.Header{Name: name, Value: value})
		}
		accepted = append(accepted, got)
	}
	if len(ids) == 0 || len(ids) > 1000 {
		fail(w, http.StatusBadRequest, "INVALID_ARGUMENT", "The request has %d messages.", len(ids))
		return
	}
	f.messages = append(f.messages, accepted...)
	if f.lose > 0 {
		f.lose--
		panic(http.ErrAbortHandler)
	}
	if err := json.NewEncoder(w).Encode(map[string]any{"messageIds": ids}); err != nil {
		f.t.Error(err)
	}
}

// broken returns which rule a message breaks, or "". All messages of a request have the same ordering key.
func broken(m pubsubMessage, key string) string {
	size := len(m.Data) + len(m.OrderingKey)
	for name, value := range m.Attributes {
		size += len(name) + len(value)
		if name == "" || strings.HasPrefix(name, "goog") || len(name) > 256 || len(value) > 1024 || !utf8.ValidString(value) {
			return "Attribute " + name + " is invalid."
		}
	}
	switch {
	case m.OrderingKey != key:
		return "In a single publish request, all messages must have no ordering key or they must all have the same ordering key."
	case len(m.OrderingKey) > 1024:
		return "The ordering key is too long."
	case len(m.Attributes) > 100:
		return "The message has too many attributes."
	case len(m.Data) == 0 && len(m.Attributes) == 0:
		return "The message has no data and no attributes."
	case size > 10_000_000:
		return "The value for message is too large. The maximum allowed is 10000000."
	}
	return ""
}

func (f *strictFake) received(context.Context) ([]relay.Message, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.messages, nil
}

func (f *strictFake) interrupt(*testing.T) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.lose = 3
}

// openAt opens a target that can connect only to a server of the test.
func openAt(t *testing.T, address relay.Address, server *httptest.Server) *target {
	t.Helper()
	t.Setenv("PUBSUB_EMULATOR_HOST", "")
	t.Setenv("GOOGLE_APPLICATION_CREDENTIALS", "/none") // no request may look for the machine's credentials
	address.Endpoint = server.URL
	opened, err := Open(t.Context(), address)
	if err != nil {
		t.Fatal(err)
	}
	only, err := url.Parse(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	result := opened.(*target)
	transport := result.rest.Transport
	transport.Proxy = nil
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		if address != only.Host {
			return nil, fmt.Errorf("the test does not connect to %s", address)
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	if own, ok := server.Client().Transport.(*http.Transport); ok {
		transport.TLSClientConfig = own.TLSClientConfig
	}
	t.Cleanup(func() { result.Close() })
	return result
}
