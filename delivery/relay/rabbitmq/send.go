package rabbitmq

import (
	"context"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
)

// Send implements relay.Target.
func (t *Target) Send(ctx context.Context, messages []relay.Message) ([]relay.Rejected, error) {
	call, cancel := context.WithTimeout(ctx, t.patience)
	defer cancel()
	rejected := map[int]error{}
	var waiting []int
	for i := range messages {
		if err := t.validate(&messages[i]); err != nil {
			rejected[i] = err
			continue
		}
		waiting = append(waiting, i)
	}
	for len(waiting) > 0 {
		if err := t.connect(call); err != nil {
			return nil, t.failed(ctx, call, err)
		}
		a, err := t.publish(call, messages, waiting)
		if err != nil {
			return nil, t.failed(ctx, call, err)
		}
		t.takeReturned(messages, waiting, a, rejected)
		waiting = slices.DeleteFunc(a.refused, func(i int) bool { return rejected[i] != nil })
		if len(waiting) == 0 {
			break
		}
		if a.broken == nil {
			for _, i := range waiting {
				rejected[i] = fmt.Errorf("rabbitmq: %s did not accept the message (basic.nack), as when a queue is full", t.address)
			}
			break
		}
		if !isTooLarge(a.broken) {
			return nil, t.failed(ctx, call, a.broken)
		}
		// The server does not say which message it is. The largest one is too large in any case.
		largest := slices.MaxFunc(waiting, func(a, b int) int { return len(messages[a].Body) - len(messages[b].Body) })
		rejected[largest] = sink.Permanentf("rabbitmq: message with a body of %d bytes: %w", len(messages[largest].Body), a.broken)
		waiting = slices.DeleteFunc(waiting, func(i int) bool { return i == largest })
	}
	return relay.RejectedOf(rejected), nil
}

// connect returns when there is an open channel on which all messages of earlier calls are answered. So a message that is
// sent again cannot be stored before its first copy and after later messages.
func (t *Target) connect(ctx context.Context) (err error) {
	if t.unfinished != nil {
		select {
		case <-t.unfinished:
			t.unfinished = nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if t.link != nil && t.link.connection.IsClosed() {
		t.disconnect()
	}
	if t.link == nil {
		t.link, err = t.dial(ctx)
		return err
	}
	if t.link.channel.IsClosed() {
		defer closeAfter(ctx, t.link.socket)()
		return t.link.openChannel()
	}
	return nil
}

// publish sends the messages with the given indexes and returns the server's answers. If ctx ends before, the messages
// are still on their way, and connect waits for the answers: a server whose disk is full reads them when it has space
// again, even if the connection is closed by then.
func (t *Target) publish(ctx context.Context, messages []relay.Message, indexes []int) (answers, error) {
	batch := make([]outbound, len(indexes))
	for n, i := range indexes {
		exchange, key := t.address.route(&messages[i])
		batch[n] = outbound{index: i, exchange: exchange, key: key, mandatory: !t.address.optional, publishing: publishing(&messages[i])}
		batch[n].headers = slices.Clone(messages[i].Headers) // they may be needed after Send has returned
	}
	l, done := t.link, make(chan answers, 1)
	go func() { done <- l.publish(batch) }()
	select {
	case a := <-done:
		return a, nil
	case <-ctx.Done():
		t.unfinished = done
		return answers{}, ctx.Err()
	}
}

// takeReturned adds the messages that the server has sent back to rejected.
func (t *Target) takeReturned(messages []relay.Message, indexes []int, a answers, rejected map[int]error) {
	for _, r := range a.returned {
		for _, i := range indexes {
			if _, key := t.address.route(&messages[i]); rejected[i] == nil && isCopy(&messages[i], key, &r) {
				rejected[i] = t.unroutable(&messages[i], &r)
				break
			}
		}
	}
}
