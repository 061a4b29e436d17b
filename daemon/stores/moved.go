package stores

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
)

// keyMove is the key of a moveMark. No daemon starts on a control store that has it.
const keyMove = "journal/move"

const moveFormat = 1

// moveMark is in the new control store until the copy is complete, and in the old one from then on.
type moveMark struct {
	Format  int    `json:"format"`
	Journal string `json:"journal"`
	From    string `json:"from"`
	To      string `json:"to"`
	Left    bool   `json:"left,omitempty"`   // this is the old store
	Folder  string `json:"folder,omitempty"` // of the old journal, as an absolute path
}

// readMark returns nil if the store has no mark.
func readMark(ctx context.Context, kv control.Store) (*moveMark, error) {
	var m moveMark
	if found, err := jsonrecord.Read(ctx, kv, keyMove, moveFormat, &m); errors.Is(err, jsonrecord.ErrNewer) {
		return nil, fmt.Errorf("%w: %w", journal.ErrNewer, err)
	} else if !found {
		return nil, err
	}
	return &m, nil
}

func (m moveMark) write(ctx context.Context, kv control.Store) error {
	m.Format = moveFormat
	return jsonrecord.Write(ctx, kv, keyMove, m)
}

// CheckMove returns an error if a daemon must not start because of a move: the state was moved away, its copy is not
// complete, or it is empty while the old folders exist. kv is nil if the control store does not exist.
func CheckMove(ctx context.Context, cfg *config.Config, kv control.Store) error {
	if kv != nil {
		switch m, err := readMark(ctx, kv); {
		case err != nil:
			return err
		case m != nil && m.Left:
			return diag.BadInput(fmt.Errorf("the journal and the control store were moved to %s, so the copy in %s is outdated; set journal.url in %s to the new place",
				m.To, JournalPlace(cfg), cfg.File))
		case m != nil:
			return diag.BadInput(fmt.Errorf("the journal is being moved from %s, and its copy in %s is not complete; wait for the command, or repeat it: lanternist journal move",
				m.From, JournalPlace(cfg)))
		}
	}
	if cfg.Journal.URL.IsZero() || !folderExists(cfg, cfg.Control.Dir) {
		return nil
	}
	if kv != nil {
		if used, err := hasRecord(ctx, kv); used || err != nil {
			return err
		}
	}
	var used bool
	err := With(ctx, inFolders(cfg), ControlOnly, func(old *Stores) (err error) {
		used, err = hasRecord(ctx, old.Control)
		return err
	})
	if !used && !errors.Is(err, control.ErrLocked) {
		return err
	}
	return diag.BadInput(fmt.Errorf("%s is empty, but %s has the state of a deployment. To continue it, stop its daemon and run: lanternist journal move --config %s\n"+
		"To begin a new deployment instead, remove that folder, or set another control.dir", JournalPlace(cfg), cfg.Path(cfg.Control.Dir), cfg.File))
}

// hasRecord reports whether a daemon has started on a control store.
func hasRecord(ctx context.Context, kv control.Store) (bool, error) {
	record, early, err := identity.Read(ctx, kv)
	return record != nil || early != "", err
}

// inFolders returns a configuration as it is without journal.url and cluster.
func inFolders(cfg *config.Config) *config.Config {
	old := *cfg
	old.Journal, old.Cluster = config.Journal{Dir: config.DefaultJournalDir, Retention: cfg.Journal.Retention}, nil
	return &old
}

// LeftFolders returns the folders from which a journal was moved to journal.url. The control store's is the last.
func LeftFolders(ctx context.Context, cfg *config.Config, journalID string) (folders []string, err error) {
	if cfg.Journal.URL.IsZero() || !folderExists(cfg, cfg.Control.Dir) {
		return nil, nil
	}
	err = With(ctx, inFolders(cfg), ControlOnly, func(old *Stores) error {
		m, err := readMark(ctx, old.Control)
		if m != nil && m.Left && m.Journal == journalID {
			folders = []string{m.Folder, cfg.Path(cfg.Control.Dir)}
		}
		return err
	})
	return folders, err
}
