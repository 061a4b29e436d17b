// Package identity records what belongs together: the source with its timeline, slot and
// publication, the journal, the mirror, and the deployment as sinks know it. It reports what has changed. Each case has
// its own code, the positions that are concerned, and the command to run next.
//
// Compare does no I/O. Other packages read the current state (cdc.Look, journal, mirror), and the daemon acts on the
// findings.
//
// Invariants: a record is written only after everything in it is durable, so a part that is behind its record has lost
// something. A finding that the daemon does not resolve by itself stops the start. While there is a record, a new slot
// is created only for a gap that an operator or source.on_gap has accepted.
//
// A Guard checks single sessions against the record.
package identity

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
)

// The keys of the record, and of the source's name, which versions without a record stored.
const (
	keyRecord = "identity/record"
	keyEarly  = "identity/source"
)

// format is the version of the record.
const format = 1

// Record is what belonged together when it was written.
type Record struct {
	Format  int     `json:"format"`
	Source  Source  `json:"source"`
	Slot    Slot    `json:"slot"`
	Journal Journal `json:"journal"`
	Mirror  string  `json:"mirror"` // identity
	// Epochs are earlier timelines of the source's history, each with the position where it was left:
	// "<system>-<timeline>".
	Epochs map[string]pglogrepl.LSN `json:"epochs,omitempty"`
	// Origin is the source that the journal's events name, if it was replaced since: "<system>[/<database>]".
	Origin string `json:"origin,omitempty"`
	// Gap is the offset of the last gap that was accepted; what is older in a sink is built again.
	Gap event.Offset `json:"gap,omitempty"`
	// Undone is where the stream has shown that the source was restored, although its log is long enough.
	Undone Undone `json:"undone,omitzero"`
	// Deployments are the names under which sinks may know this deployment, the current one first.
	Deployments []string `json:"deployments"`
	// Generations are those that were live in the sinks, by projector: "order_summary.search" → "g3 made 2026-…".
	Generations map[string]string `json:"generations,omitempty"`
	Written     time.Time         `json:"written"`
}

// Source names a database and its history.
type Source struct {
	SystemID    string `json:"system_id"`
	Timeline    int32  `json:"timeline"`
	Database    string `json:"database"`
	DatabaseOID uint32 `json:"database_oid"`

	Publication      string `json:"publication"`
	PublicationOID   uint32 `json:"publication_oid"`
	PublicationOwner string `json:"publication_owner"`
}

// Epoch returns the name of the source's history in tokens and generations.
func (s *Source) Epoch() string { return fmt.Sprintf("%s-%d", s.SystemID, s.Timeline) }

// Slot distinguishes a replication slot from others of its name.
type Slot struct {
	Name    string        `json:"name"`
	Created pglogrepl.LSN `json:"created"` // the first position that it could be read from; 0 when it existed before
	Decoded int64         `json:"decoded"` // see cdc.Slot; -1 when not known
}

// Journal distinguishes a journal from an older copy of itself.
type Journal struct {
	ID   string       `json:"id"`
	Head event.Offset `json:"head"` // durable when the record was written
}

// Undone records that a source does not have what was read from it (see cdc.ErrUndone). Only the stream shows that, so
// it is stored for comparisons without a stream. It applies while the slot's position and the journal's end are the
// same.
type Undone struct {
	Slot      pglogrepl.LSN `json:"slot"`
	CommitLSN pglogrepl.LSN `json:"commit_lsn"`
}

// Read returns the record, or nil if none was written. If an older version, which wrote no record, used the store, early
// is the name of the source that it stored.
func Read(ctx context.Context, store control.Store) (r *Record, early string, err error) {
	r = &Record{}
	if found, err := jsonrecord.Read(ctx, store, keyRecord, format, r); err != nil {
		return nil, "", err
	} else if found {
		return r, "", nil
	}
	text, _, err := store.Get(ctx, keyEarly)
	if err != nil {
		return nil, "", fmt.Errorf("read identity: %w", err)
	}
	return nil, string(text), nil
}

// Write writes the record, durably.
func (r *Record) Write(ctx context.Context, store control.Store) error {
	r.Format, r.Written = format, time.Now().UTC().Truncate(time.Second)
	if err := jsonrecord.Write(ctx, store, keyRecord, r); err != nil {
		return err
	}
	// Versions without a record read the source's name here.
	if err := store.Put(ctx, keyEarly, []byte(r.Source.SystemID+"/"+r.Source.Database)); err != nil {
		return fmt.Errorf("write identity: %w", err)
	}
	return nil
}

// Deployment returns the name by which sinks know the deployment that writes to them. It is unique, because two
// deployments cannot read one slot.
func Deployment(s *Source, slot string) string { return s.SystemID + "/" + s.Database + "/" + slot }

// Continue records that the source continues in another epoch or database, from a position on, as after pg_upgrade.
// Take must be called next.
func (r *Record) Continue(from pglogrepl.LSN) {
	if r.Epochs == nil {
		r.Epochs = map[string]pglogrepl.LSN{}
	}
	r.Epochs[r.Source.Epoch()] = from
	origin := r.EventSource()
	r.Origin = origin.SystemID + "/" + origin.Database
}

// EventSource returns the source that events name. It is part of their ids, so it lasts as long as the journal.
func (r *Record) EventSource() event.Source {
	system, database, _ := strings.Cut(r.Origin, "/")
	return event.Source{SystemID: cmp.Or(system, r.Source.SystemID), Database: cmp.Or(database, r.Source.Database)}
}

// Take stores the source as it is now. If the source has left a timeline, the position where it left is stored, too.
func (r *Record) Take(now *cdc.State) {
	if was := r.Source; was.SystemID == now.SystemID && was.Timeline != 0 && was.Timeline != now.Timeline {
		if left, ok := now.Left(was.Timeline); ok {
			if r.Epochs == nil {
				r.Epochs = map[string]pglogrepl.LSN{}
			}
			r.Epochs[was.Epoch()] = left
			for epoch, until := range r.Epochs {
				r.Epochs[epoch] = min(until, left)
			}
		}
	}
	r.Source.SystemID, r.Source.Timeline = now.SystemID, now.Timeline
	r.Source.Database, r.Source.DatabaseOID = now.Database, now.DatabaseOID
	if p := now.Publication; p != nil {
		r.Source.PublicationOID, r.Source.PublicationOwner = p.OID, p.Owner
	}
	if now.Slot != nil {
		r.Slot.Name, r.Slot.Decoded = now.Slot.Name, now.Slot.Decoded
	}
	name := Deployment(&r.Source, r.Slot.Name)
	r.Deployments = slices.DeleteFunc(r.Deployments, func(other string) bool { return other == name })
	r.Deployments = append([]string{name}, r.Deployments...)
}
