package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/queue"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/views/plan"
)

// modelConsumers is a configuration of the model with consumers. Each has its settings in YAML, in which HOOK stands for
// the address of a webhook of its own.
type modelConsumers struct {
	modelTarget
	consumers map[string]string
}

// consumerModel is a model with real relays and queues. All events have one subject, and their ids are 1, 2 and so on.
type consumerModel struct {
	*model
	hooks     *httptest.Server
	published int
	loaded    map[string]*config.Config // by the text of the file

	receiving sync.Mutex
	received  map[string][]int // by name of consumer, the events that its webhook or its workers have got
	rows      map[string]int   // by name of consumer, how many existing rows it has got
}

func newConsumerModel(m *model) *consumerModel {
	c := &consumerModel{model: m, loaded: map[string]*config.Config{}, received: map[string][]int{}, rows: map[string]int{}}
	c.hooks = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, err := io.Copy(io.Discard, r.Body)
		switch {
		case err != nil: // the relay has abandoned the request
		case r.URL.Query().Has("refuse"):
			w.WriteHeader(http.StatusBadRequest)
		case r.URL.Query().Has("hang"):
			c.receive("hanging", r.Header.Get("ce-id"), "")
			<-r.Context().Done()
		default:
			c.receive(r.URL.Path[1:], r.Header.Get("ce-id"), r.Header.Get("ce-type"))
		}
	}))
	m.t.Cleanup(c.hooks.Close)
	return c
}

func (m *consumerModel) receive(consumer, id, typ string) {
	m.receiving.Lock()
	defer m.receiving.Unlock()
	if strings.HasSuffix(typ, ".existing") {
		m.rows[consumer]++
		return
	}
	n := receivedGap
	if typ != "gap" {
		_, err := fmt.Sscan(id, &n)
		m.check(err)
	}
	m.received[consumer] = append(m.received[consumer], n)
}

// receivedGap stands for a gap among the ids that a consumer has received.
const receivedGap = -1

// reset forgets what a consumer has received.
func (m *consumerModel) reset(consumer string) {
	m.receiving.Lock()
	defer m.receiving.Unlock()
	delete(m.received, consumer)
	delete(m.rows, consumer)
}

// publish commits an event, and returns its id.
func (m *consumerModel) publish() int {
	m.published++
	n := m.published
	content := fmt.Appendf(nil, `{"event_id":"%d","type":"job.added","subject":"jobs","data":{}}`, n)
	_, err := m.journal.Append(m.t.Context(), []journal.Part{{
		Complete: true, Events: []event.Event{{Op: event.Message, Prefix: envelopes.MessagePrefix, Content: content}},
		XID: uint32(n), CommitLSN: pglogrepl.LSN(2000 + n*100), EndLSN: pglogrepl.LSN(2050 + n*100),
	}})
	m.check(err)
	m.check(ingest.CatchUp(m.t.Context(), m.journal, m.mirror))
	return n
}

// load writes the file of a configuration and reads it.
func (m *consumerModel) load(t modelConsumers) *config.Config {
	m.t.Helper()
	text := "source: {url: 'postgres://source.invalid/shop', tables: [public.a]}\n" +
		"projectors: {max_attempts: 1, backoff_first: 1ms}\nevents:\n  consumers:\n    reader: {}\n"
	for _, name := range slices.Sorted(maps.Keys(t.consumers)) {
		text += "    " + name + ": " + strings.ReplaceAll(t.consumers[name], "HOOK", m.hooks.URL+"/"+name) + "\n"
	}
	if cfg := m.loaded[text]; cfg != nil {
		return cfg
	}
	file := filepath.Join(filepath.Dir(m.cfg.File), "consumers.yaml")
	m.check(os.WriteFile(file, []byte(text), 0o600))
	cfg, err := config.Load(file)
	if err != nil {
		m.t.Fatal(err)
	}
	m.loaded[text] = cfg
	return cfg
}

// start starts a process as model.start does, and opens its objects as a daemon does.
func (m *consumerModel) start(t modelConsumers, killAt int) *modelDaemon {
	m.t.Helper()
	for claimant := range m.journal.Stats(m.t.Context()).Readers { // those of the previous process
		m.journal.Release(claimant)
	}
	m.openObjects = func(p *modelDaemon) (err error) {
		h := p.host
		h.Config, h.Sealing.Schemas = m.load(t), m.registry
		h.Withholding = stores.NewWithholding(h.Config, m.registry)
		h.rules, err = events.OpenRules(p.ctx, h.Host)
		m.check(err)
		h.consumers, err = events.NewConsumers(h.Config, h.rules.Contracts())
		m.check(err)
		s, err := events.OpenConsumers(h.Host, h.rules, h.consumers)
		m.check(err)
		h.objects, err = openObjects(p.ctx, h, s.Objects)
		return err
	}
	return m.model.start(t.modelTarget, killAt)
}

// begin does what an apply does before it answers.
func (m *consumerModel) begin(p *modelDaemon, t modelConsumers, o plan.Options) error {
	tables, err := m.source.matching(t.names())
	if err != nil {
		return err
	}
	file, now := m.load(t), p.state.get()
	cfg := adoptSettings(now, file)
	wanted, err := p.host.objects.wanted(p.ctx, kind.Target{Config: cfg, File: file, Tables: tables, Now: now})
	if err != nil {
		return err
	}
	defer p.steps.Wake()
	return p.host.objects.setTarget(p.ctx, cfg, tables, wanted, o.KeepData, strings.Split(o.DeleteBacklogs, ",")...)
}

// mustApply applies a configuration. When apply has ended, no object may need a step.
func (m *consumerModel) mustApply(p *modelDaemon, t modelConsumers, o plan.Options) {
	m.t.Helper()
	err := m.begin(p, t, o)
	if err == nil {
		_, err = p.applyTarget(t.modelTarget, o)
	}
	if err != nil {
		m.t.Fatal(err)
	}
	for _, o := range p.state.get().objects {
		if !o.isSettled() {
			m.t.Fatalf("apply has ended before %s is as configured", o.name)
		}
	}
}

// queueOf returns the open queue of a consumer, or nil.
func (p *modelDaemon) queueOf(consumer string) *queue.Queue {
	_, queues := events.ConsumerParts(p.state.get())
	for _, q := range queues {
		if q.Name() == consumer {
			return q
		}
	}
	return nil
}

// work pulls and acknowledges what a queue has now.
func (m *consumerModel) work(ctx context.Context, q *queue.Queue) error {
	messages, err := q.Pull(ctx, 100, 0)
	var leases []string
	for _, message := range messages {
		var e struct {
			ID   string `json:"event_id"`
			Type string `json:"event_type"`
		}
		m.check(json.Unmarshal(message.Event, &e))
		m.receive(q.Name(), e.ID, e.Type)
		leases = append(leases, message.LeaseID)
	}
	refused, acking := q.Ack(ctx, leases)
	if len(refused) > 0 {
		m.t.Errorf("queue %s has refused %v", q.Name(), refused)
	}
	return errors.Join(err, acking)
}

// delivered waits until a consumer has all events from an id on. Apart from repetitions they must come in order, and
// none may be older than oldest.
func (m *consumerModel) delivered(p *modelDaemon, consumer string, oldest, from int) {
	m.t.Helper()
	var got []int
	p.await(func() error {
		if q := p.queueOf(consumer); q != nil {
			m.check(m.work(p.ctx, q))
		}
		m.receiving.Lock()
		defer m.receiving.Unlock()
		if got = slices.Clone(m.received[consumer]); !slices.Contains(got, m.published) {
			return fmt.Errorf("%s has %v, and not %d", consumer, got, m.published)
		}
		return nil
	})
	next := from
	for _, id := range got {
		if id < oldest || id > next {
			m.t.Fatalf("%s has %v; want all from %d on, and none before %d", consumer, got, from, oldest)
		}
		next = max(next, id+1)
	}
}

// onlyHas waits until the state, the control store and the journal know of no other relays and queues than those
// of a configuration.
func (m *consumerModel) onlyHas(p *modelDaemon, t modelConsumers) {
	m.t.Helper()
	cfg := m.load(t)
	wanted := events.ConsumerKind().Names(cfg)
	p.await(func() error {
		var names []string
		for _, o := range p.state.get().objects {
			if names = append(names, o.name); !o.isSettled() {
				return fmt.Errorf("%s is not as configured", o.name)
			}
		}
		names = slices.AppendSeq(names, maps.Keys(m.journal.Stats(p.ctx).Readers))
		m.mu.Lock()
		defer m.mu.Unlock()
		for key := range m.control {
			if strings.HasPrefix(key, objectIntents) {
				return fmt.Errorf("%s is left", key)
			}
			if rest, ok := strings.CutPrefix(key, "queues/"); ok {
				key, _, _ = strings.Cut(queue.Prefix+rest, "/")
			}
			names = append(names, key[strings.LastIndexByte(key, '/')+1:])
		}
		for _, name := range names {
			if events.IsConsumer(name) && !slices.Contains(wanted, strings.TrimSuffix(name, " (messages)")) {
				return fmt.Errorf("something of %s is left", name)
			}
		}
		return nil
	})
}
