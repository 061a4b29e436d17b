package stores

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
)

// Parts is a set of stores. The control store is always opened.
type Parts uint

// The parts. Each includes those that it needs.
const (
	registry Parts = 1 << iota
	letters
	sealing
	journalLog
	readJournal
	readArchive
	mirrorFolder
	sinkClients

	ControlOnly Parts = 0
	Registry          = registry
	Letters           = letters
	Keys              = sealing | Registry
	Log               = journalLog
	Journal           = readJournal | Log | Keys // which must exist
	Archive           = readArchive | Journal    // the journal also reads its archive, if one is configured
	Mirror            = mirrorFolder | Registry
	Sinks             = sinkClients
	All               = Letters | Archive | Mirror | Sinks
)

// Options configures Open.
type Options struct {
	Parts Parts
	// Create allows a control store that does not exist yet, and creates an empty one. Without Backend and Fence,
	// Open then calls Lock.
	Create bool
	// Backend is used instead of the configured one, and stays open when the stores are closed; may be nil.
	Backend cluster.Backend
	// Fence is the duty under which the stores of a backend write. If it is nil, stores on a given Backend are read-only,
	// and others are until Lock.
	Fence cluster.Fence
	// Control is used instead of the configured control store, and is closed with the stores; may be nil.
	Control control.Store
	Disks   Disks        // the zero value watches none
	Log     *slog.Logger // nil discards the log
	// LockWait is how long Open waits for a folder that another process has open. Default: not at all.
	LockWait time.Duration
}

// ErrNothingStored means that no daemon has run with a configuration yet.
var ErrNothingStored = errors.New("nothing has run")

var errNoJournalYet = diag.BadInput(errors.New("there is no journal yet"))

func nothingStored(cfg *config.Config, evidence string) error {
	return diag.BadInput(fmt.Errorf("%s: %w with %s yet; start with: lanternist run --config %s", evidence, ErrNothingStored, cfg.File, cfg.File))
}

// Open opens the stores of a configuration. The error wraps control.ErrLocked if another process has the folders open,
// or if Lock fails. On error nothing stays open.
func Open(ctx context.Context, cfg *config.Config, o Options) (*Stores, error) {
	if !o.Create && cfg.Journal.URL.IsZero() && !Exist(cfg) {
		return nil, nothingStored(cfg, cfg.Path(cfg.Control.Dir)+" does not exist")
	}
	if !o.Create && cfg.Journal.URL.IsZero() && o.Parts&journalLog != 0 && !folderExists(cfg, cfg.Journal.Dir) {
		return nil, errNoJournalYet // opening would create an empty journal, and journal restore would then fail
	}
	s := &Stores{Control: o.Control, cfg: cfg, log: cmp.Or(o.Log, quiet), disks: o.Disks, lockWait: o.LockWait}
	if err := attachBackend(ctx, s, o); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	for _, step := range []struct {
		part Parts
		open func(context.Context, *Stores) error
	}{
		{ControlOnly, openControl}, {registry, openRegistry}, {sealing, openSealing}, {letters, openLetters},
		{journalLog, openLog}, {mirrorFolder, openMirror}, {readJournal, openExistingJournal}, {readArchive, attachArchive}, {sinkClients, openSinks},
	} {
		if o.Parts&step.part != step.part {
			continue
		}
		if err := step.open(ctx, s); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	return s, nil
}

// With opens parts of the stores for a command, calls use, and closes them.
func With(ctx context.Context, cfg *config.Config, parts Parts, use func(*Stores) error) (err error) {
	s, err := Open(ctx, cfg, Options{Parts: parts})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	return use(s)
}

// Exist reports whether the control store may exist. One on NATS servers always may.
func Exist(cfg *config.Config) bool {
	if cfg.Journal.InPostgres() {
		return stateExists(cfg)
	}
	return cfg.Journal.OnNATS() || folderExists(cfg, cfg.Control.Dir)
}

// AnyExist reports whether a daemon may have run before. A missing control store does not prove that none has.
func AnyExist(cfg *config.Config) bool {
	return Exist(cfg) || folderExists(cfg, cfg.Journal.Dir) || folderExists(cfg, cfg.Mirror.Dir)
}

func folderExists(cfg *config.Config, dir string) bool {
	_, err := os.Stat(cfg.Path(dir))
	return err == nil
}

// Locked returns an error that wraps control.ErrLocked if a daemon has the folders of a configuration open, or
// sends heartbeats to its backend. In every other case it returns nil.
func Locked(ctx context.Context, cfg *config.Config) error {
	if cfg.Journal.OnNATS() && !HasBackend(cfg) {
		return nil
	}
	err := With(ctx, cfg, ControlOnly, func(s *Stores) error {
		if s.Backend == nil {
			return nil
		}
		return running(ctx, s.Backend)
	})
	if errors.Is(err, control.ErrLocked) {
		return err
	}
	return nil
}

var quiet = slog.New(slog.DiscardHandler)

func openControl(ctx context.Context, s *Stores) (err error) {
	switch c := s.cfg.Journal; {
	case s.Control != nil:
	case s.Backend != nil:
		s.Control, err = s.Backend.Control(ctx, s.Fence)
	case c.URL.IsZero():
		// This covers the journal's folder, too: every process opens it later, and closes it earlier.
		err = whenUnlocked(ctx, s, control.ErrLocked, func() (err error) {
			s.Control, err = control.OpenPebbleOn(s.disks.control, s.cfg.Path(s.cfg.Control.Dir), s.log)
			return err
		})
	default:
		s.Control, err = control.OpenJetStream(ctx, c.URL.Reveal(), control.JetStreamConfig{
			Bucket: c.Stream, Replicas: c.Replicas, MaxBytes: int64(c.StreamSize), RenewableURL: c.URL.Renewable(),
		}, s.log)
	}
	if err == nil {
		s.OnClose(s.Control.Close)
	}
	return err
}

func openRegistry(ctx context.Context, s *Stores) (err error) {
	s.Registry, err = schemas.Open(ctx, s.Control)
	return err
}

func openLetters(ctx context.Context, s *Stores) error { return s.OpenLetters(ctx) }

// OpenLetters opens the dead letters for reading. What Migrate would store is kept in memory.
func (s *Stores) OpenLetters(ctx context.Context) (err error) {
	draft := control.NewDraft(s.Control)
	defer draft.Freeze()
	s.Letters, err = deadletter.Open(ctx, draft)
	return err
}

func openSinks(_ context.Context, s *Stores) error { return s.OpenSinks(s.cfg) }

// OpenSinks opens the sinks of a configuration, without connecting. Sinks that are added later are also closed with the stores.
func (s *Stores) OpenSinks(cfg *config.Config) error {
	s.OnClose(s.Sinks.Close)
	s.Sinks.Control = s.Control
	if err := s.Sinks.Open(cfg, s.log); err != nil {
		return diag.BadInput(err)
	}
	return nil
}
