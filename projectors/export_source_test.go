package projectors

import (
	"context"
	"testing"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// For tests outside this package, which may use sinks that import it.
type Source = source

func NewSource(t testing.TB, used ...*views.View) *Source { return newSource(t, used...) }

func Compile(t testing.TB, text string) *views.View { return compile(t, text) }

func (s *source) Mirror() *mirror.Mirror { return s.mirror }

func (s *source) Run(r *Runner) (stop func() error) { return s.run(r) }

func (s *source) Runner(v *views.View, store sink.Store, adjust ...func(*Config)) *Runner {
	return s.runner(v, store, adjust...)
}

// Reach waits until the runner's watermark has reached a token.
func (s *source) Reach(r *Runner, token pglogrepl.LSN) {
	s.t.Helper()
	s.reach(r, token)
}

// PutOrder commits an order.
func (s *source) PutOrder(id, customer, status string) pglogrepl.LSN {
	return s.commit(update(orders, id, customer, status))
}

// AddOrder commits an order that is new.
func (s *source) AddOrder(id, customer, status string) pglogrepl.LSN {
	return s.commit(insert(orders, id, customer, status))
}

// Claims returns the names of the journal's readers, for which it keeps events.
func (s *source) Claims() (names []string) {
	for name := range s.journal.Stats(context.Background()).Readers {
		names = append(names, name)
	}
	return names
}

// Following reports whether the runner follows a generation.
func Following(r *Runner) bool { return r.projector.mailbox.stage.Load().ctx != nil }

var RedefineIfOutdated, RedefineUntilStopped = redefineIfOutdated, redefineUntilStopped
