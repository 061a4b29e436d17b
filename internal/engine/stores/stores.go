// Package stores has what a deployment has stored: control store, registry, keys, journal, mirror, archive and sinks.
package stores

import (
	"errors"
	"slices"

	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/deadletter"
	"github.com/lanternist/lanternist/internal/engine/sinks"
	"github.com/lanternist/lanternist/journal"
	"github.com/lanternist/lanternist/mirror"
	"github.com/lanternist/lanternist/schemas"
)

// Stores has the open stores of a deployment.
type Stores struct {
	Control   control.Store
	Registry  *schemas.Registry
	Sealing   Sealing
	Letters   *deadletter.Store
	Journal   *journal.Journal
	Archiving Archiving
	Mirror    *mirror.Mirror
	Sinks     sinks.Set

	closers []func() error // in order of opening
}

// OnClose makes Close call f, before it closes what was opened earlier.
func (s *Stores) OnClose(f func() error) { s.closers = append(s.closers, f) }

// Close closes everything in the reverse order.
func (s *Stores) Close() error {
	var errs []error
	for _, f := range slices.Backward(s.closers) {
		errs = append(errs, f())
	}
	s.closers = nil
	return errors.Join(errs...)
}
