package webhook

import (
	"context"

	"github.com/lanternist/lanternist/delivery/relay"
)

// batchBytes limits the body of a batch. It is the default limit of nginx. A larger event is a batch of its own.
const batchBytes = 1 << 20

// batching is a target that posts several events in one request, in the batched mode of CloudEvents.
type batching struct {
	*target
	events int // in one request, at most
}

// Capabilities implements relay.Target. The empty binding makes each body a whole CloudEvent.
func (b batching) Capabilities() relay.Capabilities {
	return relay.Capabilities{
		Order: true, Concurrency: b.client.Parallel, MaxMessages: b.events, MaxRequestBytes: batchBytes, MaxHeaders: relay.NoHeaders,
	}
}

// Send implements relay.Target. A rejected batch is halved until the rejected events are alone.
func (b batching) Send(ctx context.Context, messages []relay.Message) ([]relay.Rejected, error) {
	limits := relay.RequestLimits{Messages: b.events, Bytes: batchBytes - len("["), Parallel: 1}
	size := func(m *relay.Message) int { return len(m.Body) + len(",") }
	return relay.SendBatches(ctx, messages, limits, size, func(ctx context.Context, part []*relay.Message) ([]relay.Rejected, error) {
		if err := b.awaitResume(ctx); err != nil {
			return nil, err
		}
		return nil, b.post(ctx, batchOf(part))
	})
}

// batchOf joins one or more structured messages. The id is a digest of the body, so a receiver that skips a known id
// loses no event.
func batchOf(messages []*relay.Message) *relay.Message {
	body := []byte{'['}
	for _, m := range messages {
		body = append(append(body, m.Body...), ',')
	}
	body[len(body)-1] = ']'
	return &relay.Message{ID: relay.Digest(string(body)), ContentType: "application/cloudevents-batch+json; charset=UTF-8", Body: body}
}
