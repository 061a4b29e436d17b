package capture

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/journal"
)

// mirrorReader is the mirror's name among the journal's readers.
const mirrorReader = "mirror"

// OpenJournal opens the journal with its archive, writes a gap that is due, and brings the mirror to the journal's end.
// A new journal begins after the offset that seen returns, so that the versions in the sinks never go back. version is
// that of the program, and tables are the captured ones.
func (s *Source) OpenJournal(ctx context.Context, version string, tables []*row.Schema, seen func() event.Offset) error {
	err := s.stores.OpenJournal(ctx, func() uint64 {
		first := seen().Sequence() + 1
		if first > 1 {
			first += projectors.JournalDistance
		}
		if s.Gap != nil {
			first = max(first, s.Gap.Before)
		}
		return first
	})
	if err != nil {
		return err
	}
	if err := s.stores.OpenArchiver(ctx, version); err != nil {
		return err
	}
	if err := (rewinder{s}).skip(ctx, seen); err != nil {
		return err
	}
	if err := s.finishGap(ctx); err != nil {
		return err
	}
	if err := s.recordStartOver(ctx); err != nil {
		return err
	}
	if err := renewSkippedMirror(ctx, s.stores, s.log); err != nil {
		return err
	}
	if s.cfg.Cluster != nil {
		err = renewUnusableMirror(s.stores, s.log)
	} else {
		err = recordNewMirror(ctx, s.stores, s.identity)
	}
	if err != nil {
		return err
	}
	if err := attachMirror(s.cfg, s.stores); err != nil {
		return err
	}
	if err := ingest.CatchUp(ctx, s.stores.Journal, s.stores.Mirror); err != nil {
		return err
	}
	if err := s.openLoads(ctx); err != nil || s.isDetached() {
		return err
	}
	if err := ingest.DropEnded(ctx, s.stores.Control, s.stores.Registry, s.stores.Mirror); err != nil {
		return err
	}
	if err := s.Gap.bridge(ctx, s.stores, s.log); err != nil {
		return err
	}
	if err := s.Gap.beginRecovery(ctx, s, tables); err != nil {
		return err
	}
	return ingest.DropChangedTables(ctx, s.stores.Control, s.stores.Mirror, tables, s.log)
}

// attachMirror makes sure that the mirror belongs to the journal, and that the journal keeps what the mirror needs.
func attachMirror(cfg *config.Config, open *stores.Stores) error {
	j, m, dir := open.Journal, open.Mirror, cfg.Path(cfg.Mirror.Dir)
	j.Retain(mirrorReader, m.DurableOffset())
	switch id, err := m.JournalID(); {
	case err != nil:
		return fmt.Errorf("open mirror: %w", err)
	case id == "":
		if err := m.SetJournalID(j.Identity()); err != nil {
			return fmt.Errorf("open mirror: %w", err)
		}
	case id != j.Identity():
		return fmt.Errorf("mirror %s belongs to journal %s, not to %s; restore the journal, or remove the mirror's folder to load it again: rm -r %s",
			dir, id, j.Identity(), dir)
	}
	return nil
}

// renewUnusableMirror replaces the mirror of a node if it cannot continue with the open journal.
func renewUnusableMirror(open *stores.Stores, log *slog.Logger) error {
	j, m := open.Journal, open.Mirror
	switch id, err := m.JournalID(); {
	case err != nil:
		return fmt.Errorf("open mirror: %w", err)
	case id == "":
		return nil
	case id != j.Identity():
		return renewMirror(open, log, "it belongs to another journal")
	case m.Position() != 0 && errors.Is(j.Retains(event.NewOffset(m.Position().Sequence()+1, 0)), journal.ErrTrimmed):
		return renewMirror(open, log, "the journal no longer has the changes after it")
	}
	return nil
}

// renewSkippedMirror replaces a mirror that may have batches which the open journal has lost.
func renewSkippedMirror(ctx context.Context, open *stores.Stores, log *slog.Logger) error {
	rewind, err := identity.ReadRewind(ctx, open.Control, open.Journal.Identity())
	if at := open.Mirror.Position(); err != nil || at == 0 || at.Sequence() >= rewind.To {
		return err
	}
	return renewMirror(open, log, whyRewound)
}

const whyRewound = "the journal may have lost batches"

// recordNewMirror records a mirror that replaces a lost one. After an interrupted start it would seem foreign otherwise.
func recordNewMirror(ctx context.Context, open *stores.Stores, r *identity.Record) error {
	id, err := open.Mirror.Identity()
	if err != nil || r.Mirror == "" || r.Mirror == id {
		return err
	}
	r.Mirror = id
	return r.Write(ctx, open.Control)
}

func renewMirror(open *stores.Stores, log *slog.Logger, why string) error {
	log.Warn("mirror replaced by an empty one", "why", why, "offset", open.Mirror.Position().String())
	return open.RenewMirror()
}
