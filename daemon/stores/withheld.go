package stores

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/views/starter"
)

// keyStripped has the IDs of the definitions whose withheld values no dead letter of an event repeats.
const keyStripped = "engine/stripped-definitions"

// withholding has the definitions with which stored events are read. A column that is excluded now, or is a secret that
// is no longer stored, is row.Column.Withheld in all of them.
type withholding struct {
	registry *schemas.Registry
	excludes func(*row.Schema, *row.Column) bool
	cached   sync.Map // by a definition and the latest one of its table
}

// Schema implements journal.Schemas.
func (w *withholding) Schema(id uint32) (*row.Schema, bool) {
	s, ok := w.registry.Schema(id)
	if !ok {
		return nil, false
	}
	latest, _ := w.registry.Latest(s.OID)
	as, ok := w.cached.Load([2]*row.Schema{s, latest})
	if !ok {
		as, _ = w.cached.LoadOrStore([2]*row.Schema{s, latest}, w.withhold(s))
	}
	return as.(*row.Schema), true
}

// withhold returns a copy of s with its withheld columns, or s itself if it stores none of them.
func (w *withholding) withhold(s *row.Schema) *row.Schema {
	versions, latest := w.registry.Era(s)
	as := *s
	as.Columns = slices.Clone(s.Columns)
	for i := range as.Columns {
		c, table, now := &as.Columns[i], s, &s.Columns[i]
		if at, _ := latest.Locate(c); at >= 0 {
			table, now = latest, &latest.Columns[at]
		}
		if slices.Contains(s.Key, i) || c.Unused() && starter.IsSecret(s, *c) {
			continue
		}
		if c.Withheld = w.excludes(table, now) || now.Unused() && starter.WasSecret(now, versions); c.Withheld {
			c.Switches, c.Missing = c.Switches|1, nil
		}
	}
	if slices.Equal(as.Columns, s.Columns) {
		return s
	}
	return &as
}

// ReadExclusions applies source.exclude_columns, with the columns that it has matched so far, to stored events. Nothing
// may read those meanwhile.
func ReadExclusions(ctx context.Context, s *Stores) error {
	if s.withheld == nil || len(s.cfg.Source.ExcludeColumns) == 0 {
		return nil
	}
	memory, err := ingest.ReadColumnMemory(ctx, s.Control)
	if err == nil {
		s.withheld.excludes, err = memory.Excludes(s.cfg.Source.ExcludeColumns, s.Registry.Ended)
	}
	s.withheld.cached.Clear()
	return err
}

// ForgetWithheld removes the values of newly withheld columns from the journal's memory, and from the payloads and
// reasons of the dead letters of events.
func ForgetWithheld(ctx context.Context, s *Stores) error {
	var ids []uint32
	for _, table := range s.Registry.Tables() {
		for _, stored := range s.Registry.Versions(table.OID) {
			read, _ := s.Sealing.Schemas.Schema(stored.ID)
			if !slices.EqualFunc(read.Columns, stored.Columns, func(a, b row.Column) bool { return a.Unused() == b.Unused() }) {
				ids = append(ids, stored.ID)
			}
		}
	}
	slices.Sort(ids)
	done, _, err := s.Control.Get(ctx, keyStripped)
	if err != nil || len(ids) == 0 || string(done) == fmt.Sprint(ids) {
		return err
	}
	s.Journal.Forget()
	if _, err := s.Letters.Strip(ctx, func(l *deadletter.Letter) bool { return l.Generation == 0 }); err != nil {
		return err
	}
	return s.Control.Put(ctx, keyStripped, fmt.Append(nil, ids))
}
