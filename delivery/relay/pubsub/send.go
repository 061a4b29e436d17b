package pubsub

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/projectors/sink"
)

const (
	// parallel is the default of a relay's concurrency.
	parallel       = 50
	messageBytes   = 10_000_000
	attributeBytes = 1024
)

// target is a relay.Target.
type target struct {
	*place
	rest  *relay.HTTPClient
	login *login // nil for an emulator
}

// Open returns the target for the path of a topic. It sends no request yet.
func Open(_ context.Context, address relay.Address) (relay.Target, error) {
	p, err := read(address)
	if err != nil {
		return nil, err
	}
	t := &target{place: p, rest: relay.NewHTTPClient(address, parallel, decode)}
	if !p.emulated {
		if t.login, err = newLogin(address.Secret); err != nil {
			return nil, fmt.Errorf("address of Pub/Sub: %w", err)
		}
	}
	return t, nil
}

// Capabilities implements relay.Target.
func (t *target) Capabilities() relay.Capabilities {
	return relay.Capabilities{
		Order: true, MaxBytes: messageBytes, MaxMessages: 10 * t.rest.Parallel, MaxRequestBytes: 2 * messageBytes,
		Binding: relay.Binding{Prefix: "ce-", ContentType: "content-type", MaxValueBytes: attributeBytes},
	}
}

// Send implements relay.Target.
func (t *target) Send(ctx context.Context, messages []relay.Message) ([]relay.Rejected, error) {
	return relay.SendEach(ctx, messages, t.rest.Parallel, t.publish)
}

type pubsubMessage struct {
	Data        []byte            `json:"data"` // in Base64
	Attributes  map[string]string `json:"attributes,omitempty"`
	OrderingKey string            `json:"orderingKey"`
}

// publish sends one message.
func (t *target) publish(ctx context.Context, m *relay.Message) error {
	if m.Topic != "" && !isTopic(m.Topic) {
		return sink.Permanentf("%q is not the name of a topic", m.Topic)
	}
	sent := pubsubMessage{Data: m.Body, OrderingKey: orderingKey(m.Key), Attributes: map[string]string{}}
	for _, h := range m.Headers {
		sent.Attributes[h.Name] = h.Value
	}
	if strings.HasPrefix(m.ContentType, "application/cloudevents") { // consumers recognize the structured mode by it
		sent.Attributes["content-type"] = m.ContentType
	}
	var answer struct{ MessageIDs []string }
	if err := t.call(ctx, t.path(m.Topic)+":publish", map[string]any{"messages": []pubsubMessage{sent}}, &answer); err != nil {
		return t.failure(m.Topic, err)
	}
	if len(answer.MessageIDs) != 1 {
		return fmt.Errorf("%s: the answer has no id for the message", t.path(m.Topic))
	}
	return nil
}

// orderingKey returns the key, or its SHA-256 if Pub/Sub does not accept it.
func orderingKey(key string) string {
	if len(key) <= 1024 {
		return key
	}
	return relay.Digest(key)
}

// Check reports whether the service answers and allows this account to publish to the topic. It sends no message.
func (t *target) Check(ctx context.Context) error {
	if t.emulated { // emulators have no permissions
		if err := t.call(ctx, t.path(""), nil, nil); err != nil {
			return t.failure("", err)
		}
		return nil
	}
	const permission = "pubsub.topics.publish"
	var answer struct{ Permissions []string }
	if err := t.call(ctx, t.path("")+":testIamPermissions", map[string]any{"permissions": []string{permission}}, &answer); err != nil {
		return t.failure("", err)
	}
	if len(answer.Permissions) == 0 {
		return sink.Fatalf("Create the topic, or give the account the role Pub/Sub Publisher for it.",
			"%s: the topic does not exist, or the account has no permission %s", t.path(""), permission)
	}
	return nil
}

// call sends a request: POST with a body in JSON, or else GET.
func (t *target) call(ctx context.Context, path string, body, answer any) error {
	r := outgoing.Request{Method: http.MethodGet, URL: t.url(path)}
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			return err
		}
		r.Method, r.Body, r.Header = http.MethodPost, text, http.Header{"Content-Type": {"application/json"}}
	}
	text, err := t.request(ctx, r)
	if isUnauthenticated(err) && t.login != nil { // the token may have expired on the way
		text, err = t.request(ctx, r)
	}
	if err != nil || answer == nil {
		return err
	}
	if err := json.Unmarshal(text, answer); err != nil {
		return fmt.Errorf("read the answer to %s: %w", r, err)
	}
	return nil
}

// request sends a request with the current token. If that is refused, the next request gets a new one.
func (t *target) request(ctx context.Context, r outgoing.Request) ([]byte, error) {
	client := t.rest.API
	if t.login == nil {
		return client.Call(ctx, r)
	}
	signer, err := t.login.find(ctx)
	if err != nil {
		return nil, fmt.Errorf("%s: authenticate: %w", r, err)
	}
	client.Sign = signer.Sign
	text, err := client.Call(ctx, r)
	if isUnauthenticated(err) {
		t.login.discard(signer)
	}
	return text, err
}

// Warnings returns the parts of the address that have no effect.
func (t *target) Warnings() []string { return t.warnings }

func (t *target) url(path string) *url.URL {
	u := *t.endpoint
	u.Path += "/v1/" + path
	return &u
}

// Close implements relay.Target.
func (t *target) Close() error { return t.rest.Close() }
