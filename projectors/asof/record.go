package asof

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/store/mirror/copies"
	"github.com/lanternist/lanternist/views"
)

// recordPrefix begins the keys of records in the control store. The name of the view follows.
const recordPrefix = "asof/"

// recordFormat is the version of records that this package writes.
const recordFormat = 1

// State is the state of a view as of a moment.
type State string

// The states. A view that is not ready, and that this process is not making or removing, was left by a crash. It is
// removed.
const (
	Making   State = "making"
	Ready    State = "ready"
	Dropping State = "dropping"
)

// Record is what is stored of a view as of a moment.
type Record struct {
	Format int    `json:"format"`
	Name   string `json:"name"`
	View   string `json:"view"` // that it was made of
	State  State  `json:"state"`

	// At is the moment that was asked for.
	At string `json:"at"`
	// Offset is that of the last event that the documents reflect. If none came after the checkpoint, it is that of the
	// checkpoint.
	Offset event.Offset `json:"offset"`
	// LSN is a position: the documents reflect everything captured that committed before it.
	LSN pglogrepl.LSN `json:"lsn"`
	// Last is the last transaction that they reflect, when one is known.
	Last      *copies.Transaction `json:"last,omitempty"`
	Epoch     string              `json:"epoch"`
	JournalID string              `json:"journal_id"`
	// Checkpoint is the name of the copy of the mirror from which the view was made.
	Checkpoint string    `json:"checkpoint"`
	Made       time.Time `json:"made"`

	Sinks     []string `json:"sinks"` // in alphabetical order
	Documents int64    `json:"documents"`
	Parked    int64    `json:"parked"` // documents that a sink refused: dead letters

	// Behavior is sink.Behavior of the version that has made the view, or has upgraded it.
	Behavior int `json:"behavior,omitempty"`

	Source  string   `json:"source"`  // text of the view's definition
	Schemas []uint32 `json:"schemas"` // that it was compiled against
	// Types are earlier definitions of those tables whose columns had other kinds of types at the moment. Older versions
	// store none, and ignore them.
	Types []uint32 `json:"types,omitempty"`
	// Completions are later definitions of those tables that were stored without collations and labels.
	Completions []uint32 `json:"completions,omitempty"`
}

func (r *Record) key() string { return recordPrefix + r.Name }

func (s *Service) save(ctx context.Context, r *Record) error {
	r.Format = recordFormat
	return jsonrecord.Write(ctx, s.Control, r.key(), r)
}

// Records reads what a control store has of views as of moments, by name.
func Records(ctx context.Context, store control.Store) ([]Record, error) {
	var records []Record
	err := jsonrecord.Each(ctx, store, recordPrefix, recordFormat, func(name string, r *Record) error {
		if key := recordPrefix + name; r.Format == 0 || r.key() != key {
			return fmt.Errorf("%s is damaged: it has format %d and the view %q", key, r.Format, r.Name)
		}
		records = append(records, *r)
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read views as of moments: %w", err)
	}
	slices.SortFunc(records, func(a, b Record) int { return cmp.Compare(a.Name, b.Name) })
	return records, nil
}

// compile returns the view of the record. fixed is views.Fixed or views.FixedIDs.
func (r *Record) compile(schemas mirror.Schemas, fixed func(name, source string, tables []*row.Schema) (*views.View, error)) (*views.View, error) {
	var tables []*row.Schema
	for _, id := range slices.Concat(r.Schemas, r.Types) {
		s, ok := schemas.Schema(id)
		if !ok {
			return nil, fmt.Errorf("view %s: schema %d of one of its tables is not known", r.Name, id)
		}
		tables = append(tables, s)
	}
	tables, earlier := tables[:len(r.Schemas)], tables[len(r.Schemas):]
	for _, was := range earlier {
		for i := range tables {
			tables[i] = withTypes(tables[i], was)
		}
	}
	for i := range tables {
		tables[i] = r.completed(tables[i], schemas)
	}
	v, err := fixed(r.Name, r.Source, tables)
	if err != nil {
		return nil, fmt.Errorf("view %s: %w", r.Name, err)
	}
	return v, nil
}
