package stores

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/disk"
	"github.com/lanternist/lanternist/store/cluster/pgstate"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/jetstream"
	"github.com/lanternist/lanternist/store/journal/segments"
)

// JournalPlace describes where the journal is.
func JournalPlace(cfg *config.Config) string {
	switch j := cfg.Journal; {
	case j.InPostgres():
		return "schema " + j.Schema
	case j.OnNATS():
		return "stream " + j.Stream
	}
	return cfg.Path(cfg.Journal.Dir)
}

// OpenLog opens the journal's log for writing, and creates it if it does not exist.
func OpenLog(ctx context.Context, cfg *config.Config) (journal.Log, error) {
	if HasBackend(cfg) {
		return openBackendLog(ctx, cfg, Options{Parts: Log, Create: true})
	}
	return openLogOn(ctx, nil, cfg, quiet)
}

// ViewLog opens the journal's log for reading, also while a daemon runs. It returns nil if no journal was written yet.
func ViewLog(ctx context.Context, cfg *config.Config) (journal.Log, error) {
	if HasBackend(cfg) {
		entries, err := openBackendLog(ctx, cfg, Options{Parts: Log})
		if errors.Is(err, ErrNothingStored) {
			return nil, nil
		}
		return entries, err
	}
	if cfg.Journal.OnNATS() {
		return OpenLog(ctx, cfg)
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

// backendLog is a log that closes its backend.
type backendLog struct {
	journal.Log
	stores *Stores
}

func (l backendLog) Close() error { return l.stores.Close() }

func openBackendLog(ctx context.Context, cfg *config.Config, o Options) (journal.Log, error) {
	s, err := Open(ctx, cfg, o)
	if err != nil {
		return nil, err
	}
	return backendLog{s.Log, s}, nil
}

func openLogOn(ctx context.Context, d *disk.Disk, c *config.Config, log *slog.Logger) (entries journal.Log, err error) {
	if url := c.Journal.URL.Reveal(); url != "" {
		entries, err = jetstream.Open(ctx, url, streamConfig(c.Journal), log)
	} else {
		entries, err = segments.Open(c.Path(c.Journal.Dir), segments.Config{Disk: d}, log)
	}
	if err != nil {
		return nil, fmt.Errorf("open journal: %w", err)
	}
	return entries, nil
}

func streamConfig(j config.Journal) jetstream.Config {
	return jetstream.Config{
		Stream: j.Stream, Replicas: j.Replicas, MaxBytes: int64(j.StreamSize), RenewableURL: j.URL.Renewable(),
	}
}

func openLog(ctx context.Context, s *Stores) (err error) {
	s.OnClose(func() error {
		if s.Log == nil {
			return nil // the journal closes it
		}
		return s.Log.Close()
	})
	s.Log, err = s.newLog(ctx)
	return err
}

func (s *Stores) newLog(ctx context.Context) (journal.Log, error) {
	if s.Backend == nil {
		return openLogOn(ctx, s.disks.journal, s.cfg, s.log)
	}
	entries, err := s.Backend.Log(ctx, s.Fence)
	if err != nil {
		return nil, fmt.Errorf("open journal: %w", err)
	}
	return entries, nil
}

// openExistingJournal opens the journal without retention, so that it trims nothing.
func openExistingJournal(ctx context.Context, s *Stores) error {
	_, last, err := s.Log.Bounds(ctx)
	if err != nil {
		return fmt.Errorf("open journal: %w", err)
	}
	if last == 0 {
		return errNoJournalYet
	}
	return openJournalWith(ctx, s, journal.Config{})
}

// OpenJournal opens the journal for its writer. If the log is empty, it creates a journal that begins with the sequence
// that first returns.
func (s *Stores) OpenJournal(ctx context.Context, first func() uint64) error {
	oldest, _, err := s.Log.Bounds(ctx)
	if err != nil {
		return fmt.Errorf("open journal: %w", err)
	}
	retention := s.cfg.Journal.Retention
	c := journal.Config{Retention: journal.Retention{Age: retention.Age.D(), Size: int64(retention.Size)}}
	if oldest == 0 {
		c.MinSequence = first()
	}
	if err := openJournalWith(ctx, s, c); err != nil {
		return fmt.Errorf("open journal: %w", err)
	}
	return nil
}

func openJournalWith(ctx context.Context, s *Stores, c journal.Config) (err error) {
	if err := ReadExclusions(ctx, s); err != nil { // a start has matched the entries since the stores were opened
		return err
	}
	if s.Journal, err = journal.Open(ctx, s.Log, s.Sealing.Schemas, c, s.log); err != nil {
		return err
	}
	s.Log = nil
	s.OnClose(s.Journal.Close)
	return nil
}

// ReplaceLog replaces the journal's log by an empty one. A folder is renamed and kept. A stream or the tables are
// deleted, and only their archived entries remain.
func (s *Stores) ReplaceLog(ctx context.Context, id string) error {
	if tables, ok := s.Log.(*pgstate.Log); ok {
		if err := tables.Clear(ctx); err != nil {
			return fmt.Errorf("remove journal: %w", err)
		}
		s.log.Warn("journal removed", "schema", s.cfg.Journal.Schema, "journal", id)
		return nil
	}
	if err := s.Log.Close(); err != nil {
		return fmt.Errorf("close journal: %w", err)
	}
	s.Log = nil
	if url := s.cfg.Journal.URL.Reveal(); url != "" {
		if err := jetstream.Remove(ctx, url, streamConfig(s.cfg.Journal), s.log); err != nil {
			return err
		}
		s.log.Warn("journal removed", "stream", s.cfg.Journal.Stream, "journal", id)
	} else {
		dir := s.cfg.Path(s.cfg.Journal.Dir)
		aside := dir + ".before-" + time.Now().UTC().Format("20060102T150405")
		if err := os.Rename(dir, aside); err != nil {
			return fmt.Errorf("lay journal aside: %w", err)
		}
		s.log.Warn("journal laid aside; remove it when nobody needs it", "folder", aside, "journal", id)
	}
	engine, err := s.newLog(ctx)
	if err != nil {
		return err
	}
	s.Log = engine
	return nil
}

// JournalID returns the identity of a journal. It reports false if the journal is empty.
func JournalID(ctx context.Context, engine journal.Log) (journal.ID, bool, error) {
	_, last, err := engine.Bounds(ctx)
	if err != nil || last == 0 {
		return journal.ID{}, false, err
	}
	entry, err := engine.Read(ctx, last)
	if err != nil {
		return journal.ID{}, false, fmt.Errorf("read batch %d: %w", last, err)
	}
	e, err := journal.ReadEntry(entry)
	if err != nil {
		return journal.ID{}, false, fmt.Errorf("read batch %d: %w", last, err)
	}
	return e.Journal(), true, nil
}
