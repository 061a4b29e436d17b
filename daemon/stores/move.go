package stores

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/store/control"
)

// MoveOptions configures Move.
type MoveOptions struct {
	// From is the configuration that has the old place. Default: the default folder of the journal, and control.dir.
	From *config.Config
	// Progress is called when a step begins, with zeros, and during the steps for the journal, with numbers of batches.
	// It may be nil.
	Progress func(step string, done, total int64)
	Log      *slog.Logger // nil discards the log
}

// Moved is the outcome of Move.
type Moved struct {
	Journal string `json:"journal"`
	From    string `json:"from"`
	To      string `json:"to"`
	Already bool   `json:"already"` // an earlier call has completed; the following fields are zero
	First   uint64 `json:"first_batch"`
	Last    uint64 `json:"last_batch"`
	Bytes   int64  `json:"bytes"`
	Entries int    `json:"control_entries"`
	Keys    int    `json:"keys"`
}

// Move copies the journal, the control store and the keys to the journal.url of a configuration, and verifies the
// copy. It changes nothing in the old place, except for a mark that keeps daemons from starting there. The new place
// has a mark until that one is stored. So at most one place can be used, and an interrupted call can be repeated.
func Move(ctx context.Context, cfg *config.Config, o MoveOptions) (moved Moved, err error) {
	from := o.From
	if from == nil {
		from = inFolders(cfg)
	}
	if err := checkPlaces(from, cfg); err != nil {
		return moved, diag.BadInput(err)
	}
	m := mover{progress: o.Progress}
	if m.progress == nil {
		m.progress = func(string, int64, int64) {}
	}
	if m.from, err = openOld(ctx, from, o.Log); err != nil {
		return moved, err
	}
	defer func() { err = errors.Join(err, m.from.Close()) }()
	id, found, err := JournalID(ctx, m.from.Log)
	if err != nil {
		return moved, err
	}
	if !found {
		return moved, errNoJournal(from)
	}
	if m.to, err = Open(ctx, cfg, Options{Parts: Log, Create: true, Log: o.Log}); err != nil {
		return moved, err
	}
	defer func() { err = errors.Join(err, m.to.Close()) }()
	m.Moved = Moved{Journal: id.String(), From: JournalPlace(from), To: JournalPlace(cfg)}
	err = m.move(ctx)
	return m.Moved, err
}

func errNoJournal(from *config.Config) error {
	return diag.BadInput(fmt.Errorf("there is no journal in %s; name the previous configuration file with --from", JournalPlace(from)))
}

func checkPlaces(from, to *config.Config) error {
	switch a, b := from.Journal, to.Journal; {
	case b.URL.IsZero():
		return fmt.Errorf("%s has no journal.url; set it to the place to which the journal is moved", to.File)
	case a.URL.Reveal() == b.URL.Reveal() && a.Schema == b.Schema && a.Stream == b.Stream:
		return fmt.Errorf("%s and %s name the same journal", from.File, to.File)
	case from.Source.Slot != to.Source.Slot:
		return fmt.Errorf("%s has source.slot %s, and %s has %s; a journal can be moved only within its deployment", from.File, from.Source.Slot, to.File, to.Source.Slot)
	}
	return nil
}

// openOld opens and locks the stores that are moved. Only the mirror's folder shows a daemon that uses NATS alone.
func openOld(ctx context.Context, cfg *config.Config, log *slog.Logger) (*Stores, error) {
	if cfg.Journal.URL.IsZero() && !(folderExists(cfg, cfg.Journal.Dir) && folderExists(cfg, cfg.Control.Dir)) {
		return nil, diag.BadInput(fmt.Errorf("%s and %s do not both exist; name the previous configuration file with --from",
			cfg.Path(cfg.Journal.Dir), cfg.Path(cfg.Control.Dir)))
	}
	parts := Log
	if cfg.Journal.OnNATS() && folderExists(cfg, cfg.Mirror.Dir) {
		parts |= Mirror
	}
	s, err := Open(ctx, cfg, Options{Parts: parts, Log: log})
	if errors.Is(err, control.ErrLocked) {
		return nil, fmt.Errorf("the daemon is running; stop it first: %w", err)
	}
	if err != nil {
		return nil, err
	}
	if err := s.Lock(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// The steps that report numbers of batches.
const (
	stepCopy   = "copy the journal"
	stepVerify = "verify the journal"
)

// mover is one call of Move.
type mover struct {
	Moved
	from, to *Stores
	progress func(step string, done, total int64)
}

func (m *mover) move(ctx context.Context) (err error) {
	if m.Already, err = m.checkTarget(ctx); m.Already || err != nil {
		return err
	}
	mark := moveMark{Journal: m.Journal, From: m.From, To: m.To}
	left := mark
	left.Left = true
	if m.from.cfg.Journal.URL.IsZero() {
		if left.Folder, err = filepath.Abs(m.From); err != nil {
			return err
		}
	}
	for _, step := range []struct {
		name string
		do   func(context.Context) error
	}{
		{"mark the copy", func(ctx context.Context) error { return mark.write(ctx, m.to.Control) }},
		{stepCopy, m.copyJournal},
		{"copy the control store", m.copyControl},
		{stepVerify, m.verifyJournal},
		{"verify the control store", m.verifyControl},
		{"copy the keys", m.copyKeys},
		{"mark the original", func(ctx context.Context) error { return left.write(ctx, m.from.Control) }},
		{"release the copy", func(ctx context.Context) error { return m.to.Control.Delete(ctx, keyMove) }},
	} {
		m.progress(step.name, 0, 0)
		if err := step.do(ctx); err != nil {
			return fmt.Errorf("%s: %w; the command can be repeated", step.name, err)
		}
	}
	return nil
}

// checkTarget returns an error unless the new place is empty, or has a part of this journal's copy. It reports whether
// the move is complete.
func (m *mover) checkTarget(ctx context.Context) (complete bool, err error) {
	old, err := readMark(ctx, m.from.Control)
	if err != nil {
		return false, err
	}
	if old != nil && !old.Left {
		return false, diag.BadInput(fmt.Errorf("%s has only a part of a copy; move the journal from %s instead", m.From, old.From))
	}
	mark, err := readMark(ctx, m.to.Control)
	if err != nil || mark != nil && !mark.Left && mark.Journal == m.Journal {
		return false, err
	}
	id, found, err := JournalID(ctx, m.to.Log)
	if err != nil {
		return false, err
	}
	if found && mark == nil && old != nil && id.String() == m.Journal {
		return true, nil
	}
	used, err := hasRecord(ctx, m.to.Control)
	if err == nil && (used || found || mark != nil) {
		err = diag.BadInput(fmt.Errorf("%s is not empty: it has the state of a deployment; choose another journal.schema or journal.stream", m.To))
	}
	return false, err
}

func (m *mover) copyKeys(ctx context.Context) (err error) {
	if m.to.Backend != nil {
		m.Keys, err = ShareKeys(ctx, m.from.cfg, m.to.Control)
	}
	return err
}
