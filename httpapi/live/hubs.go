package live

import (
	"context"
	"fmt"
	"sync"

	"github.com/lanternist/lanternist/projectors"
)

// Source is the projector of the sink that gives the first result. It is a *projectors.Runner, and is used as the key
// of a map.
type Source interface {
	Observe(projectors.Observer) (projectors.Observation, error)
}

// Query selects the documents of a subscription.
type Query struct {
	// ID is the only document that can be in the result, if HasID is set.
	ID    string
	HasID bool
	// CommonID is optional. It returns one spelling for all equal ids, and the query then follows them all. The queries
	// of a source that have it must have equivalent functions.
	CommonID func(id string) string
	// Equalities has conditions that every document of the result meets. The subscription is indexed by one of them.
	Equalities []Equality
	// Alternatives is optional. Every document of the result meets all conditions of one list. So the subscription can
	// also be indexed by one condition of each list.
	Alternatives [][]Equality
	// Select returns the visible body of a document that is in the result, and nil for any other. It may return its
	// argument. It must not change the argument, or a body that it has returned.
	Select func(document []byte) []byte
	// Key is optional. Queries with the same Key must have equivalent Select functions; only one of them is called for a
	// document.
	Key string
	// Window is optional. Queries with the same Key must all have none, or equivalent Window.SortKey functions.
	Window *Window
}

// Hubs has the subscriptions of a server. It is safe for concurrent use.
type Hubs struct {
	cfg     Config
	reads   chan struct{} // has a value for each running Read
	queues  queueBudget
	running sync.WaitGroup

	// mu guards the fields below, and the state of all hubs and subscriptions. It is not held during Query.Select, and
	// projectors never take it.
	mu       sync.Mutex
	hubs     map[Source]*hub
	budget   budget
	starting int // subscriptions without a first result
	closed   bool
}

// New returns a Hubs without subscriptions. The fields of cfg must not be negative.
func New(cfg Config) *Hubs {
	cfg = cfg.withDefaults()
	hs := &Hubs{cfg: cfg, reads: make(chan struct{}, cfg.FirstReads), hubs: map[Source]*hub{}}
	hs.queues.limit = cfg.Memory / queueShare
	hs.budget = budget{limit: cfg.Memory - hs.queues.limit, interned: map[uint64]*body{}}
	return hs
}

// Subscribe registers a query, and collects its changes from now on. The caller must call Subscription.Begin and
// Subscription.Close. The error is ErrTooMany, ErrTooBroad, ErrMemory, ErrInterrupted or ErrClosed.
func (hs *Hubs) Subscribe(source Source, q Query) (*Subscription, error) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	switch {
	case hs.closed:
		return nil, ErrClosed
	case len(hs.budget.backlogs) >= hs.cfg.Subscriptions:
		return nil, ErrTooMany
	}
	h, err := hs.hubOf(source)
	if err != nil {
		return nil, err
	}
	s := &Subscription{hub: h, selects: q.Select, key: q.Key, window: newWindow(q.Window), ready: make(chan struct{}, 1)}
	if err := h.add(s, q); err != nil {
		return nil, err
	}
	hs.budget.enforce()
	if s.phase == ended {
		return nil, context.Cause(s.ctx)
	}
	return s, nil
}

// hubOf returns the hub of a source, and starts one if necessary.
func (hs *Hubs) hubOf(source Source) (*hub, error) {
	if h := hs.hubs[source]; h != nil && !h.endIfFailed() {
		return h, nil
	}
	h := newHub(hs, source)
	observation, err := source.Observe(&h.queue)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInterrupted, err)
	}
	h.observation, hs.hubs[source] = observation, h
	hs.running.Go(h.run)
	return h, nil
}

// Close ends all subscriptions with ErrClosed, refuses new ones, and waits for the goroutines of the hubs.
func (hs *Hubs) Close() {
	hs.mu.Lock()
	hs.closed = true
	for _, h := range hs.hubs {
		h.endAll(ErrClosed)
	}
	hs.mu.Unlock()
	hs.running.Wait()
}

// Stats describes a Hubs at one moment.
type Stats struct {
	Subscriptions int   // that have not ended
	Starting      int   // those of them that have no first result yet
	Bytes         int64 // the memory that counts against Limit
	Limit         int64 // Config.Memory
}

// Stats returns the present numbers.
func (hs *Hubs) Stats() Stats {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	return Stats{
		Subscriptions: len(hs.budget.backlogs), Starting: hs.starting,
		Bytes: hs.budget.used + hs.queues.used.Load(), Limit: hs.cfg.Memory,
	}
}
