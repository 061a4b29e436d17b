package daemon

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views/plan"
)

const (
	aRelay = "{to: 'HOOK'}"
	aQueue = "{queue: {}}"
)

func withConsumers(consumers map[string]string) modelConsumers {
	return modelConsumers{modelTarget{tables: []string{"a"}}, consumers}
}

// Two configurations between which every change of a consumer is needed.
var (
	firstConsumers = withConsumers(map[string]string{
		"same": aRelay, "moved": aRelay, "work": aQueue, "toqueue": aRelay, "torelay": aQueue, "gone": "{to: 'HOOK?refuse'}", "old": aQueue,
	})
	secondConsumers = modelConsumers{modelTarget{tables: []string{"a", "b"}}, map[string]string{
		"same": aRelay, "moved": "{to: 'HOOK?v=2'}", "work": "{queue: {lease: 1h}}", "toqueue": aQueue, "torelay": aRelay,
		"new": aRelay, "rows": "{queue: {}, from: existing, types: [b.*, job.*]}",
	}}
)

// The process is killed one crash point later each time. The next one must complete the change, and lose no event.
// Below full size, the test takes every fourth point, and other ones in each run.
func TestCrashAtEveryStepOfChangedConsumers(t *testing.T) {
	testplan.Subject(t, "events/relays")
	random, stride := rand.New(rand.NewPCG(testplan.Seed(t), 0)), testplan.Size(4, 1)
	for _, by := range []string{"apply", "restart"} {
		t.Run(by, func(t *testing.T) {
			m := newConsumerModel(newModel(t))
			p := m.start(firstConsumers, -1)
			// "" counts the points of all operations. Steps run at the same time, so that count can miss a rare one.
			for _, operation := range []string{"", "deployment", "capture", "streams", "queues", "existing"} {
				m.check(p.read(func() { m.killedAt = operation }))
				first := 0 // an operation may have only one point
				if operation == "" {
					first = random.IntN(stride)
				}
				for killAt, killed := first, true; killed && !t.Failed(); killAt += stride {
					p, killed = m.crashWhileChanging(p, by, killAt)
					m.mustApply(p, firstConsumers, plan.Options{DeleteBacklogs: "relay.new,queue.rows"})
					m.onlyHas(p, firstConsumers)
				}
				m.check(p.read(func() {
					if operation != "" && m.crashes[operation] == 0 {
						t.Errorf("no crash at %s: %v", operation, m.crashes)
					}
				}))
			}
			p.stop()
		})
	}
}

// crashWhileChanging changes the first consumers to the second ones, and returns the process after the one that dies.
func (m *consumerModel) crashWhileChanging(p *modelDaemon, by string, killAt int) (next *modelDaemon, killed bool) {
	m.reset("new")
	m.reset("rows")
	backlog := m.publish()
	p.await(func() error {
		if m.letters.Count("relay.gone") != 1 || p.queueOf("old").Stats().Waiting != 1 { // they have begun as new ones
			return errors.New("the consumers that are removed have no backlog of one event")
		}
		return nil
	})
	var err error
	deleting := plan.Options{DeleteBacklogs: "relay.gone,queue.old"}
	if by == "apply" {
		p.killAt(killAt)
		err = m.begin(p, secondConsumers, deleting)
	} else {
		p.stop()
		p = m.start(secondConsumers, killAt)
		err = p.read(func() {})
	}
	promised := m.publish()
	if err != nil { // neither apply nor the start has promised anything
		promised++
	} else if by == "apply" {
		_, err = p.applyTarget(secondConsumers.modelTarget, plan.Options{})
	}
	if err != nil && p.ctx.Err() == nil {
		m.t.Fatal(err)
	}
	if m.settled(p); by == "apply" {
		m.onlyHas(p, secondConsumers)
	}
	killed = p.stop()

	p = m.start(secondConsumers, -1)
	last := m.publish()
	for _, name := range []string{"same", "moved", "work", "toqueue", "torelay"} {
		m.delivered(p, name, 1, 1)
	}
	for _, name := range []string{"new", "rows"} {
		m.delivered(p, name, backlog+1, min(promised, last))
	}
	p.await(func() error {
		m.check(m.work(p.ctx, p.queueOf("rows")))
		m.receiving.Lock()
		defer m.receiving.Unlock()
		if m.rows["rows"] < modelRows {
			return errors.New("existing rows are missing")
		}
		return nil
	})
	if m.settled(p); by == "restart" {
		if kept := p.host.objects.keptBacklogs(); len(kept) != 2 || kept[0].Messages != 1 {
			m.t.Errorf("the start has kept %+v", kept)
		}
	}
	m.mustApply(p, secondConsumers, deleting)
	m.onlyHas(p, secondConsumers)
	if n, err := m.letters.DiscardAll(p.ctx, deadletter.Filter{Projector: "relay.gone"}, nil, nil); err != nil || n == 0 {
		m.t.Errorf("the removed relay has lost its dead letters: %v", err)
	}
	return p, killed
}

func TestChangedConsumersKeepTheirWork(t *testing.T) {
	m := newConsumerModel(newModel(t))
	p := m.start(withConsumers(map[string]string{"same": aRelay, "fixed": "{to: 'HOOK?refuse'}", "stuck": "{to: 'HOOK?hang'}", "work": aQueue}), -1)
	m.publish()
	m.delivered(p, "hanging", 1, 1)
	m.check(p.queueOf("work").Wait(p.ctx))
	leased, err := p.queueOf("work").Pull(p.ctx, 1, time.Hour)
	m.check(err)
	p.await(func() error { return m.hasLetters("relay.fixed", 1) })
	same := p.state.get().object("relay.same").open

	m.mustApply(p, withConsumers(map[string]string{"same": aRelay, "fixed": aRelay, "stuck": aRelay, "work": "{queue: {lease: 10m}}"}), plan.Options{})
	if p.state.get().object("relay.same").open != same || same.IsStopped() {
		t.Error("an unchanged relay was stopped")
	}
	if refused, err := p.queueOf("work").Ack(p.ctx, []string{leased[0].LeaseID}); err != nil || len(refused) > 0 {
		t.Errorf("the lease is lost: %v, %v", refused, err)
	}
	m.publish()
	m.delivered(p, "stuck", 1, 1)
	m.delivered(p, "work", 2, 2)
	p.await(func() error { return m.hasLetters("relay.fixed", 2) }) // the key is still held
	m.check(kind.GuardedProjector{Handle: p.state.get().object("relay.fixed").open}.Redrive(p.ctx, m.lettersOf("relay.fixed")))
	m.delivered(p, "fixed", 1, 1)
}

func (m *consumerModel) hasLetters(projector string, want int) error {
	if got := m.letters.Count(projector); got != want {
		return fmt.Errorf("%s has %d dead letters, want %d", projector, got, want)
	}
	return nil
}

func (m *consumerModel) lettersOf(projector string) (all []deadletter.Letter) {
	m.check(m.letters.List(m.t.Context(), deadletter.Filter{Projector: projector}, func(l deadletter.Letter) error {
		all = append(all, l)
		return nil
	}))
	return all
}

func TestRemovedConsumerIsNewUnlessItsDataIsKept(t *testing.T) {
	with, without := withConsumers(map[string]string{"work": aQueue}), withConsumers(nil)
	for _, keep := range []bool{false, true} {
		for _, restart := range []bool{false, true} {
			m := newConsumerModel(newModel(t))
			p := m.start(with, -1)
			m.publish()
			m.check(p.queueOf("work").Wait(p.ctx))
			var options plan.Options
			if !keep {
				options.DeleteBacklogs = "queue.work"
			}
			m.check(m.begin(p, without, options)) // the steps may not have begun when it is added again
			if restart {
				p.stop()
				p = m.start(without, -1)
				m.mustApply(p, without, plan.Options{})
			}
			m.mustApply(p, with, plan.Options{})
			from := m.publish()
			if keep {
				from = 1
			}
			m.delivered(p, "work", from, from)
			m.onlyHas(p, with)
			p.stop()
		}
	}
}

func TestInvalidConsumersChangeNothing(t *testing.T) {
	m := newConsumerModel(newModel(t))
	p := m.start(withConsumers(map[string]string{"work": aQueue}), -1)
	before := p.state.get().objects
	err := m.begin(p, withConsumers(map[string]string{
		"one": "{to: 'HOOK', when: 'data.'}", "two": "{queue: {key: '1 +'}}", "three": "{types: {a.b: 2}}",
		"four": "{queue: {}, from: existing, types: [job.*]}",
	}), plan.Options{})
	for _, name := range []string{"consumers.one", "consumers.two", "consumer three", "consumers.four"} {
		if err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("the error does not name %s: %v", name, err)
		}
	}
	if !slices.Equal(p.state.get().objects, before) {
		t.Error("the objects have changed")
	}
}

// An object that does not stop fails the apply, gets no successor, and delays no other.
func TestObjectThatDoesNotStop(t *testing.T) {
	m := newConsumerModel(newModel(t))
	p := m.start(withConsumers(map[string]string{"stuck": aRelay}), -1)
	stuck, began, release := p.state.get().object("relay.stuck").open, make(chan struct{}), make(chan struct{})
	p.running.Go(func() {
		m.check(stuck.Use(p.ctx, func(context.Context) error {
			close(began)
			<-release
			return nil
		}))
	})
	<-began
	p.host.objects.stopLimit = time.Millisecond
	next := withConsumers(map[string]string{"stuck": "{to: 'HOOK?v=2'}", "other": aRelay})
	m.check(m.begin(p, next, plan.Options{}))
	if _, err := p.applyTarget(next.modelTarget, plan.Options{}); err == nil || !strings.Contains(err.Error(), "relay.stuck: it did not stop") {
		t.Errorf("apply: %v", err)
	}
	m.publish()
	m.delivered(p, "other", 1, 1)
	if p.state.get().object("relay.stuck").open != stuck {
		t.Error("it has a successor while it may still send")
	}
	close(release)
	m.delivered(p, "stuck", 1, 1)
}
