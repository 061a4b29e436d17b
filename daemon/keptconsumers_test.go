package daemon

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
	"github.com/lanternist/lanternist/views/plan"
)

// warnings returns what the consumers of a configuration add to the plan.
func (m *consumerModel) warnings(p *modelDaemon, t modelConsumers) string {
	tables, err := m.source.matching(t.names())
	m.check(err)
	file, now := m.load(t), p.state.get()
	wanted, err := p.host.objects.wanted(p.ctx, kind.Target{Config: adoptSettings(now, file), File: file, Tables: tables, Now: now})
	m.check(err)
	var all []string
	for _, o := range wanted {
		all = append(all, o.wanted.Warnings...)
	}
	return strings.Join(all, "\n")
}

func TestSuccessorContinuesFromKeptData(t *testing.T) {
	for name, c := range map[string]struct{ from, to string }{"queue to relay": {aQueue, aRelay}, "relay to queue": {"{to: 'HOOK?hang'}", aQueue}} {
		for _, by := range []string{"apply", "restart", "one apply"} {
			t.Run(name+" by "+by, func(t *testing.T) {
				m, next := newConsumerModel(newModel(t)), withConsumers(map[string]string{"z": c.to})
				p := m.start(withConsumers(map[string]string{"z": c.from}), -1)
				if m.publish(); c.from == aQueue {
					m.check(p.queueOf("z").Wait(p.ctx))
				}
				if by != "one apply" {
					m.mustApply(p, withConsumers(nil), plan.Options{KeepData: true})
				}
				m.publish()
				if got := m.warnings(p, next); got != "" {
					t.Errorf("warnings: %s", got)
				}
				if by == "restart" {
					p.stop()
					p = m.start(next, -1)
				} else {
					m.mustApply(p, next, plan.Options{KeepData: true})
				}
				m.delivered(p, "z", 1, 1)
				m.onlyHas(p, next)
				p.stop()
			})
		}
	}
}

// newExpiringModel returns a model whose journal keeps only what a reader needs.
func newExpiringModel(t *testing.T) *consumerModel {
	m := newConsumerModel(newModel(t))
	m.check(m.journal.Close())
	log, err := segments.Open(t.TempDir(), segments.Config{SegmentSize: 1 << 20}, Quiet)
	m.check(err)
	m.journal, err = journal.Open(t.Context(), log, m.registry, journal.Config{Retention: journal.Retention{Age: time.Nanosecond}}, Quiet)
	m.check(err)
	return m
}

// expire publishes three events, and waits until the journal has dropped the first. It keeps later ones.
func (m *consumerModel) expire(p *modelDaemon) {
	first := m.journal.Head().Offset + 1
	for range 3 {
		m.publish()
	}
	p.await(func() error {
		if m.check(m.journal.Trim(p.ctx)); m.journal.Retains(first) == nil {
			return errors.New("the journal is not trimmed")
		}
		return nil
	})
	m.journal.Retain("test", m.journal.Head().Offset)
}

// settled waits until no object needs a step.
func (m *consumerModel) settled(p *modelDaemon) {
	p.await(func() error {
		if slices.ContainsFunc(p.state.get().objects, func(o deployedObject) bool { return !o.isSettled() }) {
			return errors.New("an object is not as configured")
		}
		return nil
	})
}

func TestRemovedQueueKeepsItsMessagesWithoutTheJournal(t *testing.T) {
	with, without := withConsumers(map[string]string{"z": aQueue}), withConsumers(nil)
	for _, by := range []string{"apply", "restart", "apply and a relay"} {
		t.Run(by, func(t *testing.T) {
			m := newExpiringModel(t)
			p := m.start(with, -1)
			m.publish()
			m.check(p.queueOf("z").Wait(p.ctx))
			if by == "restart" {
				p.stop()
				p = m.start(without, -1)
			} else {
				m.mustApply(p, without, plan.Options{})
			}
			m.expire(p)
			if by == "apply and a relay" { // which cannot send the message
				m.mustApply(p, withConsumers(map[string]string{"z": "{to: 'HOOK?hang'}"}), plan.Options{})
			}
			m.settled(p)
			if kept := p.host.objects.keptBacklogs(); len(kept) != 1 || kept[0].Messages != 1 || !kept[0].Expired {
				t.Fatalf("kept are %+v", kept)
			}
			m.mustApply(p, with, plan.Options{})
			m.check(m.work(p.ctx, p.queueOf("z")))
			m.onlyHas(p, with)
			m.receiving.Lock()
			defer m.receiving.Unlock()
			if got := m.received["z"]; len(got) == 0 || got[0] != 1 {
				t.Errorf("the queue has delivered %v", got)
			}
		})
	}
}

func TestRemovedRelayKeepsUnsentEventsAndLetters(t *testing.T) {
	m := newConsumerModel(newModel(t))
	p := m.start(withConsumers(map[string]string{"slow": "{to: 'HOOK?hang'}", "bad": "{to: 'HOOK?refuse'}"}), -1)
	m.publish()
	p.await(func() error { return m.hasLetters("relay.bad", 1) })
	m.mustApply(p, withConsumers(nil), plan.Options{})
	m.publish()
	m.mustApply(p, withConsumers(map[string]string{"slow": aRelay, "bad": aRelay}), plan.Options{})
	m.publish()
	m.check(kind.GuardedProjector{Handle: p.state.get().object("relay.bad").open}.Redrive(p.ctx, m.lettersOf("relay.bad")))
	m.delivered(p, "slow", 1, 1)
	m.delivered(p, "bad", 1, 1)
}

func TestKeptPositionThatTheJournalHasDropped(t *testing.T) {
	for _, again := range []string{aQueue, aRelay} {
		m := newExpiringModel(t)
		p := m.start(withConsumers(map[string]string{"z": aRelay}), -1)
		m.mustApply(p, withConsumers(nil), plan.Options{KeepData: true})
		m.expire(p)
		retained, next := m.publish(), withConsumers(map[string]string{"z": again})
		if got := m.warnings(p, next); !strings.Contains(got, ".z misses events: the kept position of relay.z") {
			t.Errorf("warnings: %q", got)
		}
		m.mustApply(p, next, plan.Options{})
		p.await(func() error {
			if q := p.queueOf("z"); q != nil {
				m.check(m.work(p.ctx, q))
			}
			m.receiving.Lock()
			defer m.receiving.Unlock()
			if !slices.Contains(m.received["z"], retained) {
				return errors.New("an event that the journal has is not delivered")
			}
			if got := m.received["z"]; got[0] != receivedGap {
				t.Errorf("%s gets %v, without a gap first", again, got)
			}
			return nil
		})
		p.stop()
	}
}

func TestRemovedTableOfAConsumerIsAWarning(t *testing.T) {
	m := newConsumerModel(newModel(t))
	consumers := map[string]string{"one": "{queue: {}, types: [a.*, b.*]}", "all": aRelay}
	both := modelConsumers{modelTarget{tables: []string{"a", "b"}}, consumers}
	p := m.start(both, -1)
	m.mustApply(p, both, plan.Options{})
	if got := m.warnings(p, both); got != "" {
		t.Errorf("without a change: %s", got)
	}
	if got := m.warnings(p, withConsumers(consumers)); strings.Contains(got, "\n") ||
		!strings.Contains(got, "one gets no more events of b.*, because public.b is no longer captured") {
		t.Errorf("got %q", got)
	}
}
