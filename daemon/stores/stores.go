// Package stores opens what a deployment has stored: control store, registry, dead letters, keys, journal, mirror,
// archive and sinks. The daemon and all commands open them with Open.
//
// Open changes nothing in an existing deployment, so a process can open the stores before it becomes their writer. A
// local folder only recovers as it does after any crash. The writer then calls Migrate and OpenJournal. Everything that
// concerns the source is left to package capture.
package stores

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/projectors/vectors"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// Stores has the open stores of a deployment. Those that Options.Parts does not name are zero.
type Stores struct {
	Backend     cluster.Backend // nil unless HasBackend
	Fence       cluster.Fence   // of Control and Log; nil without a backend
	Control     control.Store
	Registry    *schemas.Registry
	Letters     *deadletter.Store // refuses changes until Migrate
	Sealing     Sealing
	Withholding *Withholding // opened with Sealing
	Log         journal.Log  // has the journal's entries; nil once Journal is open
	Journal     *journal.Journal
	Archiving   Archiving
	Mirror      *mirror.Mirror
	Vectors     *vectors.Store // opened with the mirror
	Sinks       sinks.Set

	cfg      *config.Config
	log      *slog.Logger
	disks    Disks
	lockWait time.Duration
	alone    *soleWriter    // nil unless Lock can take the duty
	closers  []func() error // in order of opening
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

// Migrate is the first step of a writer. It calls Lock and CheckMove, records the folder of the keys,
// converts and repairs the dead letters, and opens them for changes. If a crash interrupts it, the next call continues.
func (s *Stores) Migrate(ctx context.Context) (err error) {
	if err := s.Lock(ctx); err != nil {
		return err
	}
	if err := CheckMove(ctx, s.cfg, s.Control); err != nil {
		return err
	}
	if err := s.Sealing.recordKeyFolder(ctx, s.Control); err != nil {
		return err
	}
	s.Letters, err = deadletter.Open(ctx, s.Control)
	return err
}
