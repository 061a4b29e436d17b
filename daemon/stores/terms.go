package stores

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/projectors/sink"
)

// keyTerm is the key of a storedTerm in the control store.
const keyTerm = "deployment/term"

// storedTerm is the highest term that a daemon without a cluster has used in a sink.
type storedTerm struct {
	Term uint64 `json:"term"`
}

// Terms has the terms with which a daemon without a cluster writes its sinks. Each is above those of earlier daemons.
type Terms struct {
	stores *Stores
	first  uint64

	mu      sync.Mutex
	highest uint64
}

// TakeTerm stores a new term for this process, which must be the writer of the stores.
func TakeTerm(ctx context.Context, s *Stores) (*Terms, error) {
	var stored storedTerm
	text, found, err := s.Control.Get(ctx, keyTerm)
	if found {
		err = jsonrecord.Decode(text, jsonrecord.First, &stored)
	}
	if err != nil {
		return nil, fmt.Errorf("read the term: %w", err)
	}
	t := &Terms{stores: s, first: stored.Term + 1}
	return t, t.reserve(ctx, t.first)
}

// reserve keeps later daemons from using a term.
func (t *Terms) reserve(ctx context.Context, term uint64) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if term <= t.highest {
		return nil
	}
	text, _ := json.Marshal(storedTerm{term}) // a number
	if err := t.stores.Control.Put(ctx, keyTerm, text); err != nil {
		return fmt.Errorf("store term %d: %w", term, err)
	}
	t.highest = term
	return nil
}

// Lease returns a lease for one projector. Raising its term leaves those of the others as they are.
func (t *Terms) Lease() sink.Lease {
	l := &soleLease{terms: t}
	l.term.Store(t.first)
	return l
}

// soleLease implements sink.Lease.
type soleLease struct {
	terms *Terms
	term  atomic.Uint64
}

func (l *soleLease) Term() uint64 { return l.term.Load() }

// Unshared reports whether the state is in local folders. A daemon with a copy of them leaves no trace there.
func (l *soleLease) Unshared() bool { return l.terms.stores.Alone() == nil }

func (l *soleLease) Confirm(ctx context.Context) error {
	if l.Unshared() {
		return nil
	}
	return l.terms.stores.Alone().Confirm(ctx)
}

func (l *soleLease) Raise(ctx context.Context, above uint64) error {
	err := l.terms.reserve(ctx, above+1)
	if err == nil {
		broadcast.Raise(&l.term, above+1)
	}
	return err
}
