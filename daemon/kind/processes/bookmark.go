package processes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/internal/jsonrecord"
)

// bookmarkForm is the form of the snapshot that has the bookmark of a process. It ends with the number of the format.
const bookmarkForm = "process bookmark 1"

// bookmark is an offset up to which the source has all decisions of a process. It is stored in the source, so it goes
// back with these decisions, which the checkpoint may not.
type bookmark struct {
	Offset     event.Offset `json:"offset"`
	Journal    string       `json:"journal"`
	Definition string       `json:"definition"` // another one might read the same events differently
	Since      time.Time    `json:"since"`      // as in processRecord
}

// bookmarkStore reads and writes the bookmark of a feed. Without the right to use snapshots, it stores nothing.
type bookmarkStore struct {
	feed    *processFeed
	version int64 // of the snapshot
	refused bool
}

func (s *bookmarkStore) at(offset event.Offset) bookmark {
	f := s.feed
	return bookmark{Offset: offset, Journal: f.host.Journal.Identity(), Definition: f.process.Hash(), Since: f.record.Since}
}

// read returns the offset of the stored bookmark, if that applies to the feed.
func (s *bookmarkStore) read(ctx context.Context) (_ event.Offset, found bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	snapshot, err := eventstore.New(s.feed.pool).ReadSnapshot(ctx, s.feed.process.Name, bookmarkForm)
	if s.version = snapshot.Version; err != nil || s.version == 0 {
		return 0, false, s.unlessRefused(err)
	}
	var stored bookmark
	if err := jsonrecord.Decode(snapshot.State, jsonrecord.First, &stored); err != nil {
		return 0, false, fmt.Errorf("decode %q in lanternist.snapshots: %w", bookmarkForm, err)
	}
	now := s.at(0)
	return stored.Offset, stored.Journal == now.Journal && stored.Definition == now.Definition && stored.Since.Equal(now.Since), nil
}

func (s *bookmarkStore) write(ctx context.Context, offset event.Offset) error {
	state, err := json.Marshal(s.at(offset))
	if err != nil || s.refused {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	s.version++
	snapshot := eventstore.Snapshot{Version: s.version, State: state}
	return s.unlessRefused(eventstore.New(s.feed.pool).SaveSnapshot(ctx, s.feed.process.Name, bookmarkForm, snapshot))
}

func (s *bookmarkStore) unlessRefused(err error) error {
	if s.refused = isRefused(err); !s.refused {
		return err
	}
	s.feed.host.Logger.Warn("if a failover loses decisions, only inputs of the event store are handled again", "projector", s.feed.name(), "error", err,
		"fix", "grant the rights on lanternist.snapshots that this shows, and restart: lanternist migrations print")
	return nil
}

// isRefused reports whether a table, a column or a privilege is missing.
func isRefused(err error) bool {
	pgErr, ok := errors.AsType[*pgconn.PgError](err)
	return ok && strings.HasPrefix(pgErr.Code, "42")
}
