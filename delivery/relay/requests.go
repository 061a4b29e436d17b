package relay

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"sync"

	"github.com/lanternist/lanternist/projectors/sink"
)

// This file has the common parts of the targets with an HTTP API: the client, the parts of an address, and the
// distribution of the messages of one relay.Target.Send to the requests that a service accepts. No two messages have
// the same key, so requests can be sent at the same time, and the order within a request does not matter.

// RequestLimits of a service.
type RequestLimits struct {
	Messages int // in one request
	Bytes    int // in one request; a larger message is sent alone. 0 means no limit
	Parallel int // requests at the same time
}

// Request sends one request. All its messages have the same topic. It returns those that the service refused, by their
// index in the request.
type Request func(ctx context.Context, messages []*Message) ([]Rejected, error)

// SendBatches sends messages and returns what relay.Target.Send must return. size returns what the service counts.
//
// If a service refuses a whole request permanently, one message may be the reason. So both halves are sent again.
func SendBatches(ctx context.Context, messages []Message, limits RequestLimits, size func(*Message) int, call Request) ([]Rejected, error) {
	failed := make([]error, len(messages)) // by index; each is written by one goroutine
	var group sync.WaitGroup
	slots := make(chan struct{}, limits.Parallel)
	for _, part := range split(messages, limits, size) {
		slots <- struct{}{}
		group.Go(func() {
			defer func() { <-slots }()
			send(ctx, messages, part, failed, call)
		})
	}
	group.Wait()
	var rejected []Rejected
	whole := true // the service accepts nothing at the moment
	for i, err := range failed {
		if err != nil {
			rejected = append(rejected, Rejected{Index: i, Err: err})
		}
		whole = whole && err != nil && sink.Class(err) != sink.Permanent
	}
	if whole && len(rejected) > 0 {
		return nil, worst(rejected)
	}
	return rejected, nil
}

// SendEach is SendBatches for a service that gets each message in a request of its own.
func SendEach(ctx context.Context, messages []Message, parallel int, call func(context.Context, *Message) error) ([]Rejected, error) {
	return SendBatches(ctx, messages, RequestLimits{Messages: 1, Parallel: parallel}, (*Message).Size,
		func(ctx context.Context, one []*Message) ([]Rejected, error) {
			return nil, call(ctx, one[0])
		})
}

// Digest returns the SHA-256 of a key or an id. It replaces one that a service does not accept.
func Digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:])
}

// worst returns a fatal error if there is one, else the first error.
func worst(rejected []Rejected) error {
	i := slices.IndexFunc(rejected, func(r Rejected) bool { return sink.Class(r.Err) == sink.Fatal })
	return rejected[max(i, 0)].Err
}

// send sends the messages with the given indexes in one request, and stores the errors of those that were refused.
func send(ctx context.Context, messages []Message, part []int, failed []error, call Request) {
	request := make([]*Message, len(part))
	for i, index := range part {
		request[i] = &messages[index]
	}
	rejected, err := call(ctx, request)
	if err != nil && len(part) > 1 && sink.Class(err) == sink.Permanent {
		half := len(part) / 2
		send(ctx, messages, part[:half], failed, call)
		send(ctx, messages, part[half:], failed, call)
		return
	}
	for i := range part {
		failed[part[i]] = err
	}
	for _, r := range rejected {
		failed[part[r.Index]] = r.Err
	}
}

// split returns the indexes of the messages of each request.
func split(messages []Message, limits RequestLimits, size func(*Message) int) [][]int {
	type request struct{ number, bytes int }
	var parts [][]int
	open := map[string]request{} // by topic
	for i := range messages {
		m := &messages[i]
		bytes := size(m)
		r, found := open[m.Topic]
		if !found || len(parts[r.number]) == limits.Messages || limits.Bytes > 0 && r.bytes+bytes > limits.Bytes {
			r = request{number: len(parts)}
			parts = append(parts, nil)
		}
		parts[r.number] = append(parts[r.number], i)
		r.bytes += bytes
		open[m.Topic] = r
	}
	return parts
}
