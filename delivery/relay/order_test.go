package relay_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/test/relaytest"
)

// binary is the binding of the targets whose messages are read by changes.
var binary = relay.Binding{Prefix: "ce-"}

// eachSender runs a test for a target that takes rounds, and for one that takes single messages.
func eachSender(t *testing.T, test func(t *testing.T, target *broker)) {
	for name, concurrency := range map[string]int{"rounds": 0, "requests": 4} {
		t.Run(name, func(t *testing.T) {
			test(t, &broker{limits: relay.Capabilities{Concurrency: concurrency, Binding: binary}})
		})
	}
}

// changes returns the events that have arrived, in order.
func (b *broker) changes() (all []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, m := range b.received {
		all = append(all, relaytest.ChangeText(m.Type, m.Body))
	}
	return all
}

func (b *broker) want(t *testing.T, when string, want ...string) {
	t.Helper()
	if got := b.changes(); !slices.Equal(got, want) {
		t.Fatalf("%s: %q have arrived, want %q", when, got, want)
	}
}

// firstEvent reports whether an id is that of the first event of a chain.
func firstEvent(id string) bool { return strings.HasSuffix(id, "-00000000000003e8-0") }

func redrive(t *testing.T, c *relaytest.Chain, p *stream.Projector) {
	t.Helper()
	refused, _ := c.Held()
	if err := p.Redrive(t.Context(), refused); err != nil {
		t.Fatal(err)
	}
}

func TestOrderAcrossKeys(t *testing.T) {
	eachSender(t, func(t *testing.T, kind *broker) {
		for _, test := range relaytest.OrderCases {
			t.Run(test.Name, func(t *testing.T) {
				c, target := relaytest.NewChain(t), &broker{limits: kind.limits}
				c.AppendChanges(test.Held...)
				p, stop := c.Start(target, relay.Rules{Key: test.Key})
				defer stop()
				c.Finish(p)
				target.want(t, "without failures", test.Held...)
			})
		}
	})
}

// The events wait for the first one, whether they are in its slice or are read after a restart.
func TestHeldAcrossKeys(t *testing.T) {
	eachSender(t, func(t *testing.T, kind *broker) {
		for _, test := range relaytest.OrderCases {
			for _, first := range []int{1, len(test.Held)} {
				t.Run(fmt.Sprint(test.Name, " ", first), func(t *testing.T) {
					c, target := relaytest.NewChain(t), &broker{limits: kind.limits, refuses: firstEvent}
					c.Config.KeepsCopy = func() bool { return true }
					c.AppendChanges(test.Held[:first]...)
					p, stop := c.Start(target, relay.Rules{Key: test.Key})
					c.Finish(p)
					stop()
					c.AppendChanges(slices.Concat(test.Held[first:], test.Free)...)
					p, stop = c.Start(target, relay.Rules{Key: test.Key})
					defer stop()
					c.Finish(p)
					target.want(t, "while the first is held", test.Free...)
					target.repair()
					redrive(t, c, p)
					target.want(t, "after the redrive", slices.Concat(test.Free, test.Held)...)
				})
			}
		}
	})
}

func TestFailedKeyHoldsTheRow(t *testing.T) {
	eachSender(t, func(t *testing.T, target *broker) {
		c := relaytest.NewChain(t)
		c.AppendChanges("orders +1a", "orders -1a", "orders +1a", "orders +2b")
		p, stop := c.Start(target, relay.Rules{Key: "data.after.customer"})
		c.Finish(p)
		stop()
		if got := slices.Sorted(slices.Values(target.changes())); !slices.Equal(got, []string{"orders +1a", "orders +2b"}) {
			t.Fatalf("%q have arrived", got)
		}
		target.received = nil
		p, stop = c.Start(target, relay.Rules{Key: "key.id"})
		defer stop()
		redrive(t, c, p)
		target.want(t, "after the correction", "orders -1a", "orders +1a")
	})
}

// Events that are no changes wait for a failed key of their subject, and otherwise only for their own key.
func TestFailedKeyHoldsTheSubject(t *testing.T) {
	eachSender(t, func(t *testing.T, target *broker) {
		c := relaytest.NewChain(t)
		target.refuses = func(id string) bool { return id == "e4" }
		for _, text := range []string{`s {"k":"a"}`, `s {}`, `s {"k":"b"}`, `t {"k":"c"}`, `t {"k":"d"}`} {
			c.Append(relaytest.Event{Subject: text[:1], Data: text[2:]})
		}
		p, stop := c.Start(target, relay.Rules{Key: "data.k"})
		defer stop()
		c.Finish(p)
		if got := fmt.Sprint(target.numbers()); got != "map[a:[1] d:[5]]" {
			t.Errorf("%s have arrived", got)
		}
	})
}

func TestNothingHidesAGap(t *testing.T) {
	for name, test := range map[string]struct {
		rules  relay.Rules
		preset relay.Preset
	}{
		"when":     {rules: relay.Rules{When: "data.total > 100"}},
		"pattern":  {rules: relay.Rules{Pattern: map[string]any{"detail": map[string]any{"country": []any{"DE"}}}}},
		"key":      {rules: relay.Rules{Key: "data.customer"}},
		"topic":    {rules: relay.Rules{Topic: "orders.{data.country}"}},
		"headers":  {rules: relay.Rules{Headers: map[string]string{"n": "{int(subject)}"}}},
		"debezium": {preset: relay.Debezium},
	} {
		t.Run(name, func(t *testing.T) {
			c, target := relaytest.NewChain(t), &broker{limits: relay.Capabilities{Binding: binary}}
			c.Config.Preset = test.preset
			c.AppendChanges("gap")
			p, stop := c.Start(target, test.rules)
			defer stop()
			c.Finish(p)
			target.want(t, "after a gap", "gap")
			if m := target.received[0]; m.Topic != "" || m.Key != "lanternist.gap" {
				t.Errorf("the topic is %q and the key %q", m.Topic, m.Key)
			}
		})
	}
}

// Letters of earlier releases have only the key of their message, or none if that could not be computed.
func TestLettersWithFewerKeys(t *testing.T) {
	for _, stored := range [][]string{{"key:a"}, nil} {
		c, target := relaytest.NewChain(t), &broker{limits: relay.Capabilities{Binding: binary}, refuses: firstEvent}
		rules := relay.Rules{Key: "data.after.customer"}
		c.AppendChanges("orders +1a")
		p, stop := c.Start(target, rules)
		c.Finish(p)
		stop()
		refused, _ := c.Held()
		if _, err := c.Letters.Update(t.Context(), refused[0].ID, func(l *deadletter.Letter) { l.Keys = stored }); err != nil {
			t.Fatal(err)
		}
		c.AppendChanges("orders 1a>1b", "orders +2c", "orders truncate")
		p, stop = c.Start(target, rules)
		c.Finish(p)
		target.want(t, "while the first is held", "orders +2c")
		target.repair()
		redrive(t, c, p)
		c.AppendChanges("orders +1a")
		c.Finish(p)
		stop()
		target.want(t, "after the redrive", "orders +2c", "orders +1a", "orders 1a>1b", "orders truncate", "orders +1a")
	}
}

func TestTombstones(t *testing.T) {
	for _, test := range []struct {
		rules   relay.Rules
		changes []string
		want    string // topics and keys that a compacted topic keeps
	}{
		{relay.Rules{}, []string{"orders +1a", "orders +2a", "orders -1a", "orders 2a>2b", "orders 2b>3b"}, "[:public.orders/3]"},
		{relay.Rules{}, []string{"orders +1a", "orders -1a", "orders +1b", "orders 1b>2b", "orders +1c"}, "[:public.orders/1 :public.orders/2]"},
		{relay.Rules{Key: "key.id"}, []string{"orders +1a", "orders 1a>2a", "orders +3a", "orders -3a", "orders 2a>2b"}, "[:2]"},
		{relay.Rules{Key: "data.after.customer"}, []string{"orders +1a", "orders 1a>1b", "orders +2a"}, "[:a :b]"},
		{relay.Rules{Topic: "{data.after.customer}"}, []string{"orders +1a", "orders 1a>1b"}, "[b:public.orders/1]"},
	} {
		c, target := relaytest.NewChain(t), &broker{limits: relay.Capabilities{Binding: binary}}
		c.Config.Tombstones = true
		c.AppendChanges(test.changes...)
		p, stop := c.Start(target, test.rules)
		c.Finish(p)
		stop()
		var kept []string
		for _, m := range target.received {
			place := m.Topic + ":" + m.Key
			if kept = slices.DeleteFunc(kept, func(other string) bool { return other == place }); m.Body != nil {
				kept = append(kept, place)
			} else if m.ContentType != "" || len(m.Headers) > 0 || !strings.HasSuffix(m.ID, "-tombstone") {
				t.Errorf("a tombstone is %+v", m)
			}
		}
		if slices.Sort(kept); fmt.Sprint(kept) != test.want || c.Sent() != uint64(len(target.received)) {
			t.Errorf("%q leave %v, want %s; %d of %d messages are counted", test.changes, kept, test.want, c.Sent(), len(target.received))
		}
	}
}

func TestStructuredMode(t *testing.T) {
	c := relaytest.NewChain(t)
	c.Config.Mode = relay.Structured
	c.Append(relaytest.Event{Subject: "order-1", Data: `{"n":1}`})
	target := &broker{limits: relay.Capabilities{Binding: relay.Binding{Prefix: "ce_", ContentType: "content-type"}}}
	p, stop := c.Start(target, relay.Rules{Headers: map[string]string{"n": "{data.n}"}})
	defer stop()
	c.Finish(p)
	var body struct {
		Type, Subject string
		Data          json.RawMessage
	}
	m := target.received[0]
	if err := json.Unmarshal(m.Body, &body); err != nil || body.Type != "order.placed" || body.Subject != "order-1" || string(body.Data) != `{"n":1}` {
		t.Errorf("the body is %s: %v", m.Body, err)
	}
	if !strings.HasPrefix(m.ContentType, "application/cloudevents+json") || fmt.Sprint(m.Headers) != "[{n 1}]" {
		t.Errorf("the content type is %s, and the headers are %v", m.ContentType, m.Headers)
	}
}
