package relay_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/relaytest"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// broker is a target that keeps what it gets, and fails at random.
type broker struct {
	mu       sync.Mutex
	limits   relay.Capabilities
	random   *rand.Rand        // nil: it never fails
	refuses  func(string) bool // by id of the message; nil: none
	received []relay.Message
	calls    int
}

func (b *broker) Capabilities() relay.Capabilities { return b.limits }

func (b *broker) Close() error { return nil }

func (b *broker) Send(_ context.Context, messages []relay.Message) (rejected []relay.Rejected, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.calls++
	keys := map[string]bool{}
	for i, m := range messages {
		if keys[m.Key] {
			panic("two messages with key " + m.Key)
		}
		keys[m.Key] = true
		switch {
		case b.refuses != nil && b.refuses(m.ID):
			rejected = append(rejected, relay.Rejected{Index: i, Err: sink.Permanentf("refused")})
		case b.random != nil && b.random.IntN(10) == 0:
			rejected = append(rejected, relay.Rejected{Index: i, Err: errors.New("throttled")})
		default:
			m.Headers = slices.Clone(m.Headers)
			b.received = append(b.received, m)
		}
	}
	if b.random != nil && b.random.IntN(10) == 0 {
		return nil, errors.New("connection lost") // after it has stored some
	}
	return rejected, nil
}

func (b *broker) repair() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.refuses, b.random = nil, nil
}

// numbers returns the numbers of the events that have arrived, by key, in order and without repetitions.
func (b *broker) numbers() map[string][]int {
	b.mu.Lock()
	defer b.mu.Unlock()
	seen, all := map[string]bool{}, map[string][]int{}
	for _, m := range b.received {
		if seen[m.ID] {
			continue
		}
		seen[m.ID] = true
		number, _ := strconv.Atoi(strings.TrimPrefix(m.ID, "e"))
		all[m.Key] = append(all[m.Key], number)
	}
	return all
}

// Whatever the target refuses, loses or repeats, and whenever the relay is restarted, the events of a key arrive in order,
// and none is lost. A refused event blocks only its own key until it is redriven.
func TestOrderOfEachKey(t *testing.T) {
	random := rand.New(rand.NewPCG(testplan.Seed(t), 1))
	c := relaytest.NewChain(t)
	want := map[string][]int{}
	bad := map[string]bool{}
	const events, keys = 400, 9
	for c.Appended < events {
		var some []relaytest.Event
		for range 1 + random.IntN(5) {
			key, number := fmt.Sprintf("order-%d", random.IntN(keys)), c.Appended+len(some)+1
			want[key] = append(want[key], number)
			if key < "order-3" && random.IntN(12) == 0 {
				bad[fmt.Sprintf("e%d", number)] = true
			}
			some = append(some, relaytest.Event{Subject: key, Data: "{}"})
		}
		c.Append(some...)
	}
	target := &broker{random: rand.New(rand.NewPCG(random.Uint64(), 2)), refuses: func(id string) bool { return bad[id] }, limits: relay.Capabilities{Order: true, MaxMessages: 4}}
	p, stop := c.Start(target, relay.Rules{})
	for range 5 {
		at := p.Watermark().Offset
		devstack.Eventually(t, time.Minute, func() error {
			if now := p.Watermark().Offset; now == at && now < c.Journal.Head().Offset {
				return errors.New("it does not move")
			}
			return nil
		})
		stop()
		p, stop = c.Start(target, relay.Rules{})
	}
	defer func() { stop() }()
	c.Finish(p)
	got := target.numbers()
	for key, numbers := range want {
		first := len(numbers)
		for i, number := range numbers {
			if bad[fmt.Sprintf("e%d", number)] {
				first = i
				break
			}
		}
		if fmt.Sprint(got[key]) != fmt.Sprint(numbers[:first]) {
			t.Errorf("%s has %v, want those before the first refused one, %v", key, got[key], numbers[:first])
		}
	}
	target.repair()
	letters, _ := c.Held()
	if len(bad) > 0 && len(letters) == 0 {
		t.Fatal("there are no dead letters of refused events")
	}
	if err := p.Redrive(t.Context(), letters); err != nil {
		t.Fatal(err)
	}
	if got := target.numbers(); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("after the redrive %v has arrived, want %v", got, want)
	}
	if refused, waiting := c.Held(); len(refused)+len(waiting) > 0 {
		t.Errorf("%d dead letters are left", len(refused)+len(waiting))
	}
}

// A message that is too large for the target is a dead letter that names both sizes, and is never sent.
func TestTooLarge(t *testing.T) {
	c := relaytest.NewChain(t)
	c.Append(relaytest.Event{Subject: "a", Data: `{"text":"` + strings.Repeat("x", 5000) + `"}`}, relaytest.Event{Subject: "b", Data: "{}"}, relaytest.Event{Subject: "a", Data: "{}"})
	target := &broker{limits: relay.Capabilities{Order: true, MaxBytes: 2000}}
	p, stop := c.Start(target, relay.Rules{})
	defer stop()
	c.Finish(p)
	if got := target.numbers(); fmt.Sprint(got) != "map[b:[2]]" {
		t.Errorf("%v has arrived", got)
	}
	if refused, _ := c.Held(); len(refused) != 1 || !strings.Contains(refused[0].Reason, "at most 2000") {
		t.Errorf("the dead letters are %+v", refused)
	}
}

// An event whose topic cannot be computed holds its key, also against events that are encoded in a later round.
func TestFailingTopicHoldsKey(t *testing.T) {
	c := relaytest.NewChain(t)
	c.BatchEvents = 5000
	events, want := []relaytest.Event{{Subject: "held", Data: "{}"}}, map[string][]int{}
	for number := 2; number < 3000; number++ {
		key := fmt.Sprint("order-", number%700)
		events, want[key] = append(events, relaytest.Event{Subject: key, Data: `{"to":"a"}`}), append(want[key], number)
	}
	c.Append(append(events, relaytest.Event{Subject: "held", Data: `{"to":"a"}`})...)
	target := &broker{limits: relay.Capabilities{Order: true, MaxMessages: 500}}
	p, stop := c.Start(target, relay.Rules{Topic: "{data.to}"})
	defer stop()
	c.Finish(p)
	if got := target.numbers(); fmt.Sprint(got) != fmt.Sprint(want) || len(target.received) != len(events)-1 {
		t.Errorf("%d messages have arrived: %v", len(target.received), got)
	}
	if refused, waiting := c.Held(); len(refused) != 1 || len(waiting) != 1 {
		t.Errorf("%d refused and %d waiting, want one of each", len(refused), len(waiting))
	}
}

// Rules see the data that a notification omits.
func TestNotificationByContent(t *testing.T) {
	c := relaytest.NewChain(t)
	c.SetMode(consumers.Notification)
	c.Append(relaytest.Event{Subject: "a", Data: `{"amount":1}`}, relaytest.Event{Subject: "a", Data: `{"amount":9}`})
	target := &broker{}
	p, stop := c.Start(target, relay.Rules{When: "data.amount > 5"})
	defer stop()
	c.Finish(p)
	if got := target.numbers(); fmt.Sprint(got) != "map[a:[2]]" || strings.Contains(string(target.received[0].Body), "amount") {
		t.Errorf("%+v has arrived", target.received)
	}
}
