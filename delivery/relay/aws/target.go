package aws

import (
	"context"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
)

// service is what differs between the four services.
type service interface {
	// size returns the size of a message as the service counts it.
	size(m *relay.Message) int
	// send sends one request, as relay.Request describes.
	send(ctx context.Context, messages []*relay.Message) ([]relay.Rejected, error)
	// look requests a description of the target.
	look(ctx context.Context) error
}

// target is a relay.Target.
type target struct {
	*client
	service
	capabilities relay.Capabilities
	limits       relay.RequestLimits
}

// open reads an address and returns the target that build completes. limits.Parallel is a default.
func (k kind) open(ctx context.Context, address relay.Address, limits relay.RequestLimits, build func(*client) *target) (relay.Target, error) {
	p, err := k.read(address)
	if err != nil {
		return nil, err
	}
	c, err := connect(ctx, p, address, limits.Parallel)
	if err != nil {
		return nil, err
	}
	t := build(c)
	t.client, t.limits = c, limits
	t.limits.Parallel = c.rest.Parallel
	t.capabilities.Binding.NoDots = !k.names.MatchString("a.b")
	t.capabilities.MaxMessages = t.limits.Messages * t.limits.Parallel
	t.capabilities.MaxRequestBytes = t.limits.Bytes * t.limits.Parallel
	return t, nil
}

// Capabilities implements relay.Target.
func (t *target) Capabilities() relay.Capabilities { return t.capabilities }

// Send implements relay.Target.
func (t *target) Send(ctx context.Context, messages []relay.Message) ([]relay.Rejected, error) {
	return relay.SendBatches(ctx, messages, t.limits, t.size, func(ctx context.Context, messages []*relay.Message) ([]relay.Rejected, error) {
		// Another form of name could lead to another account.
		if topic := messages[0].Topic; topic != "" && !t.names.MatchString(topic) {
			return nil, sink.Permanentf("%q is not the name of a %s", topic, t.noun)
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
func (t *target) Close() error { return t.rest.Close() }
