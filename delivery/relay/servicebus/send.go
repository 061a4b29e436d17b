package servicebus

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/cloudauth"
	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/projectors/sink"
)

const (
	// parallel is the default of a relay's concurrency.
	parallel = 50
	// propertyBytes limits one property with its name, and propertiesBytes all of them.
	propertyBytes   = 32<<10 - 128
	propertiesBytes = 64<<10 - ownBytes
)

// target is a relay.Target.
type target struct {
	*place
	rest   *relay.HTTPClient
	tokens *cloudauth.AzureTokens // nil with a shared access key
}

// Open returns the target for the URL of a queue or topic. It sends no request yet.
func Open(_ context.Context, address relay.Address) (relay.Target, error) {
	p, err := read(address)
	if err != nil {
		return nil, err
	}
	t := &target{place: p, rest: newClient(address)}
	if err := t.login(); err != nil {
		return nil, fmt.Errorf("credentials for Service Bus: %w", err)
	}
	return t, nil
}

// newClient returns a client for HTTP/1.1. HTTP/2 would change the names of properties to lower case.
func newClient(address relay.Address) *relay.HTTPClient {
	client := relay.NewHTTPClient(address, parallel, decode)
	transport := client.Transport
	transport.TLSNextProto, transport.Protocols = nil, new(http.Protocols)
	transport.Protocols.SetHTTP1(true)
	if transport.TLSClientConfig != nil {
		transport.TLSClientConfig.NextProtos = nil
	}
	return client
}

// Capabilities implements relay.Target.
func (t *target) Capabilities() relay.Capabilities {
	return relay.Capabilities{
		Order: true, MaxBytes: t.maxBytes - ownBytes, MaxMessages: 10 * t.rest.Parallel, MaxRequestBytes: t.rest.Parallel * t.maxBytes,
		Binding: relay.Binding{
			Prefix: "cloudEvents_", ContentType: "cloudEvents_datacontenttype", MaxValueBytes: propertyBytes, MaxHeaderBytes: propertiesBytes,
		},
	}
}

// Send implements relay.Target.
func (t *target) Send(ctx context.Context, messages []relay.Message) ([]relay.Rejected, error) {
	return relay.SendEach(ctx, messages, t.rest.Parallel, t.post)
}

// post sends one message.
func (t *target) post(ctx context.Context, m *relay.Message) error {
	if m.Topic != "" && !entityName.MatchString(m.Topic) {
		return sink.Permanentf("%q is not the name of a queue or topic", m.Topic)
	}
	header, body, err := encode(m)
	if err != nil {
		return sink.Permanentf("%s: %w", t.path(m.Topic), err)
	}
	header.Set("X-Ms-Retrypolicy", "NoRetry")
	_, err = t.rest.Call(ctx, outgoing.Request{
		Method: http.MethodPost, URL: t.url(m.Topic, "/messages"), Header: header, Body: body, Success: http.StatusCreated,
	})
	if err != nil {
		return t.failure(m.Topic, err)
	}
	return nil
}

func (t *target) url(entity, rest string) *url.URL {
	u := *t.endpoint
	u.Path += "/" + cmp.Or(entity, t.entity) + rest
	return &u
}

// Check reports whether the service answers, accepts the credentials and has the queue or topic. It sends no message. If
// the credentials do not allow to read settings, it does not find out whether the queue exists.
func (t *target) Check(ctx context.Context) error {
	u := t.url("", "")
	u.RawQuery = "api-version=2021-05"
	settings, err := t.rest.Call(ctx, outgoing.Request{Method: http.MethodGet, URL: u})
	switch {
	case mayOnlySend(err):
		return nil
	case err != nil:
		return t.failure("", err)
	case !bytes.Contains(settings, []byte("<entry")): // the answer for an unknown name is an empty list
		return sink.Fatalf("Create the queue or topic, or correct the address.", "%s: there is no queue or topic with this name", t.path(""))
	}
	return nil
}

// Close implements relay.Target.
func (t *target) Close() error { return t.rest.Close() }
