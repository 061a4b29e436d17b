package aws

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/lanternist/lanternist/internal/relay"
	"github.com/lanternist/lanternist/internal/relay/requests"
	"github.com/lanternist/lanternist/projectors"
)

// service is what differs between the four services.
type service interface {
	// size returns the size of a message as the service counts it.
	size(m *relay.Message) int
	// send sends one request, as requests.Call describes.
	send(ctx context.Context, messages []*relay.Message) ([]relay.Rejected, error)
	// look requests a description of the target.
	look(ctx context.Context) error
}

// target is a relay.Target.
type target struct {
	*client
	service
	capabilities relay.Capabilities
	limits       requests.Limits
}

// open reads an address and returns the target that build completes.
func (k kind) open(ctx context.Context, address relay.Address, build func(*client) *target) (relay.Target, error) {
	p, err := k.read(address)
	if err != nil {
		return nil, err
	}
	c, err := connect(ctx, p, address.Endpoint != "")
	if err != nil {
		return nil, err
	}
	t := build(c)
	t.client = c
	t.rest.HTTP.Timeout = cmp.Or(address.Timeout, requestTimeout)
	t.limits.Parallel = cmp.Or(address.Concurrency, t.limits.Parallel)
	t.capabilities.Binding.NoDots = !k.names.MatchString("a.b")
	t.capabilities.MaxMessages = t.limits.Messages * t.limits.Parallel
	t.capabilities.MaxRequestBytes = t.limits.Bytes * t.limits.Parallel
	return t, nil
}

// Capabilities implements relay.Target.
func (t *target) Capabilities() relay.Capabilities { return t.capabilities }

// Send implements relay.Target.
func (t *target) Send(ctx context.Context, messages []relay.Message) ([]relay.Rejected, error) {
	return requests.Send(ctx, messages, t.limits, t.size, func(ctx context.Context, messages []*relay.Message) ([]relay.Rejected, error) {
		// Another form of name could lead to another account.
		if topic := messages[0].Topic; topic != "" && !t.names.MatchString(topic) {
			return nil, projectors.Permanentf("%q is not the name of a %s", topic, t.noun)
		}
		return t.send(ctx, messages)
	})
}

// Check reports whether the service answers, accepts the credentials and has the target. It sends no message.
func (t *target) Check(ctx context.Context) error {
	if err := t.look(ctx); err != nil {
		return t.failure("", err)
	}
	return nil
}

// Close implements relay.Target.
func (t *target) Close() error {
	t.rest.HTTP.CloseIdleConnections()
	return nil
}

// identifier returns a group id or a deduplication id: the text itself, or its SHA-256 if the services do not accept it.
func identifier(text string) string {
	if len(text) <= 128 && !strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return text
	}
	return digest(text)
}

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

// maxHeaders is what the relay's own four attributes leave of the ten that SQS accepts.
const maxHeaders = 6

// attributes returns the attributes of a message in SQS and SNS, which accept no empty values.
func attributes(m *relay.Message) []relay.Header {
	all := []relay.Header{{Name: "id", Value: m.ID}, {Name: "type", Value: m.Type}, {Name: "subject", Value: m.Subject}}
	if identifier(m.Key) != m.Key {
		all = append(all, relay.Header{Name: "key", Value: m.Key})
	}
	for _, h := range m.Headers {
		if h.Name != "id" { // of the preset debezium
			all = append(all, h)
		}
	}
	kept := all[:0]
	for _, a := range all {
		if a.Value != "" {
			kept = append(kept, relay.Header{Name: a.Name, Value: strings.Map(printable, a.Value)})
		}
	}
	return kept
}

// attributedSize returns the size of a message with its attributes.
func attributedSize(m *relay.Message) int {
	size := len(m.Body)
	for _, a := range attributes(m) {
		size += len(a.Name) + len("String") + len(a.Value)
	}
	return size
}

// printable replaces the characters that XML 1.0 does not have. SQS refuses them.
func printable(r rune) rune {
	if r < ' ' && r != '\t' && r != '\n' && r != '\r' || r == '\uFFFE' || r == '\uFFFF' {
		return '\uFFFD'
	}
	return r
}

// nonCharacters escapes the only two characters that JSON may contain and XML 1.0 may not.
var nonCharacters = strings.NewReplacer("\uFFFE", `\ufffe`, "\uFFFF", `\uffff`)

// text returns the body of a message for SQS and SNS.
func text(m *relay.Message) string {
	if strings.Contains(m.ContentType, "json") {
		return nonCharacters.Replace(string(m.Body))
	}
	return string(m.Body)
}
