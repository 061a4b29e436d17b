package aws

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/outgoing"
)

// lookAgain is how long an event bus counts as existing after the service has described it.
const lookAgain = time.Minute

// The longest detail-type and resource. A longer type is cut, and a longer subject is omitted: the detail has both.
const (
	detailTypeMax = 128
	resourceMax   = 2048
)

// eventBridge sends to event buses of Amazon EventBridge.
type eventBridge struct {
	*client
	buses *buses
}

// buses has when each event bus was described, by Message.Topic.
type buses struct {
	mu   sync.Mutex
	seen map[string]time.Time
}

// OpenEventBridge returns the target for the ARN of an event bus. It sends no request yet.
func OpenEventBridge(ctx context.Context, address relay.Address) (relay.Target, error) {
	return eventBridgeKind.open(ctx, address, relay.RequestLimits{Messages: 10, Bytes: 1_000_000, Parallel: 10}, func(c *client) *target {
		return &target{
			service:      eventBridge{c, &buses{seen: map[string]time.Time{}}},
			capabilities: relay.Capabilities{MaxHeaders: relay.NoHeaders, MaxBytes: 1<<20 - 1},
		}
	})
}

// size counts 14 bytes for the time, as the service does.
func (b eventBridge) size(m *relay.Message) int {
	return 14 + len(b.source) + len(m.Type) + len(m.Subject) + len(m.Body)
}

type eventBridgeEntry struct {
	Time         float64 `json:",omitempty"` // in seconds since 1970
	Source       string
	DetailType   string
	Detail       string
	Resources    []string `json:",omitempty"`
	EventBusName string
}

func (b eventBridge) send(ctx context.Context, messages []*relay.Message) ([]relay.Rejected, error) {
	topic := messages[0].Topic
	if err := b.find(ctx, topic); err != nil {
		return nil, b.failure(topic, err)
	}
	entries := make([]eventBridgeEntry, len(messages))
	for i, m := range messages {
		entries[i] = eventBridgeEntry{Source: b.source, DetailType: fmt.Sprintf("%.*s", detailTypeMax, m.Type), Detail: string(m.Body), EventBusName: b.path(topic)}
		if !m.Time.IsZero() {
			entries[i].Time = float64(m.Time.UnixMilli()) / 1000
		}
		if m.Subject != "" && len(m.Subject) <= resourceMax {
			entries[i].Resources = []string{m.Subject}
		}
	}
	var answer struct{ Entries []result }
	if err := b.call(ctx, "AWSEvents.PutEvents", map[string]any{"Entries": entries}, &answer); err != nil {
		return nil, b.failure(topic, err)
	}
	return b.results(topic, answer.Entries, len(messages), true)
}

func (b eventBridge) look(ctx context.Context) error { return b.describe(ctx, "") }

func (b eventBridge) describe(ctx context.Context, topic string) error {
	return b.call(ctx, "AWSEvents.DescribeEventBus", map[string]any{"Name": b.path(topic)}, nil)
}

// find returns an error if an event bus does not exist. The service confirms events for such a bus, and drops them. If the
// credentials do not allow to describe the bus, find returns nil.
func (b eventBridge) find(ctx context.Context, topic string) error {
	b.buses.mu.Lock()
	defer b.buses.mu.Unlock()
	if time.Since(b.buses.seen[topic]) < lookAgain {
		return nil
	}
	err := b.describe(ctx, topic)
	if e := new(outgoing.StatusError); err != nil && !(errors.As(err, &e) && isOneOf(e.Code, deniedCodes)) {
		return err
	}
	b.buses.seen[topic] = time.Now()
	return nil
}
