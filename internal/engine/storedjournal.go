package engine

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/internal/engine/stores"
	"github.com/lanternist/lanternist/journal"
	"github.com/lanternist/lanternist/journal/segments"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/schemas"
)

// StoredJournal is a journal that no daemon has open, with its archive and the source and tables of its events.
type StoredJournal struct {
	Journal *journal.Journal
	Source  event.Source
	Tables  func() []*row.Schema // with their last definitions
}

// WithStoredJournal opens the journal of a configuration for reading. Only one process can have it open.
func WithStoredJournal(ctx context.Context, cfg *config.Config, use func(StoredJournal) error) (err error) {
	closing := func(close func() error) { err = errors.Join(err, close()) }
	kv, err := OpenStoredControl(ctx, cfg)
	if err != nil {
		return err
	}
	defer closing(kv.Close)
	source, err := storedSource(ctx, kv)
	if err != nil {
		return err
	}
	registry, err := schemas.Open(ctx, kv)
	if err != nil {
		return err
	}
	sealing, err := stores.OpenSealing(ctx, cfg, kv, registry, nil)
	if err != nil {
		return err
	}
	defer closing(sealing.Close)
	engine, err := OpenJournalLog(ctx, cfg, Quiet)
	if err != nil {
		return err
	}
	if _, last, err := engine.Bounds(ctx); err != nil || last == 0 {
		return errors.Join(err, badinput.Mark(errors.New("there is no journal yet")), engine.Close())
	}
	j, err := journal.Open(ctx, engine, sealing.Schemas, journal.Config{}, Quiet)
	if err != nil {
		return errors.Join(err, engine.Close())
	}
	defer closing(j.Close)
	if cfg.Archive != nil {
		id, err := journal.ParseID(j.Identity())
		if err != nil {
			return err
		}
		past, store, err := StoredArchive(ctx, cfg, id)
		if err != nil {
			return err
		}
		defer closing(store.Close)
		j.Attach(past)
	}
	return use(StoredJournal{j, source, registry.Tables})
}

// storedSource returns the database that the stored state came from.
func storedSource(ctx context.Context, kv control.Store) (event.Source, error) {
	value, found, err := kv.Get(ctx, keyIdentity)
	if err != nil {
		return event.Source{}, fmt.Errorf("read identity: %w", err)
	}
	system, database, ok := strings.Cut(string(value), "/")
	if !found || !ok {
		return event.Source{}, badinput.Mark(errors.New("nothing is stored yet"))
	}
	return event.Source{SystemID: system, Database: database}, nil
}

// OpenStoredControl opens the control store of a daemon that is not running, if there is one.
func OpenStoredControl(ctx context.Context, cfg *config.Config) (control.Store, error) {
	if cfg.Journal.URL.IsZero() && !StateExists(cfg) {
		return nil, badinput.Mark(fmt.Errorf("%s does not exist: nothing has run with %s yet; start with: lanternist run --config %s",
			cfg.Path(cfg.Control.Dir), cfg.File, cfg.File))
	}
	return OpenControl(ctx, cfg, Quiet)
}

// ViewJournalLog opens the journal's log for reading only. It returns nil if no journal was
// written yet.
func ViewJournalLog(ctx context.Context, cfg *config.Config) (journal.Log, error) {
	if !cfg.Journal.URL.IsZero() {
		return OpenJournalLog(ctx, cfg, Quiet)
	}
	view, err := segments.OpenView(cfg.Path(cfg.Journal.Dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("open journal: %w", err)
	}
	return view, nil
}
