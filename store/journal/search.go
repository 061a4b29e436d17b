package journal

import (
	"context"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// Values selects the rows that have these texts, by the index of their column. An empty text selects any value.
type Values map[int]string

// Search finds the events of certain rows, and passes over the batches that have none. It may select more events than
// were asked for, but never fewer. It is not safe for concurrent use.
type Search struct {
	journal *Journal
	rows    func(*row.Schema) ([]Values, bool)
	tables  map[*row.Schema]*sought
	hit     *Summary // the last one whose batches must be read
	hasher  hasher
}

// sought holds the hashes that a search looks for in one definition of a table.
type sought struct {
	all     bool
	columns []bool
	rows    map[uint64][][]uint64 // the hashes of each Values, keyed by its last hash
	lasts   []uint64              // the keys of rows, because a slice is faster to iterate
}

// Search returns a search for the changes whose row has any of some Values, before or after. rows returns them for a
// definition of a table, or false if no event of it is wanted. It is called with nil for messages and gaps, but the
// context of a transaction never matches.
//
// A change of a wanted table always matches if its rows are not fully known. That applies to truncations, to recovered
// changes, and to rows with unchanged or erased values.
func (j *Journal) Search(rows func(*row.Schema) ([]Values, bool)) *Search {
	return &Search{journal: j, rows: rows, tables: map[*row.Schema]*sought{}}
}

func (s *Search) table(schema *row.Schema) *sought {
	if t, known := s.tables[schema]; known {
		return t
	}
	rows, wanted := s.rows(schema)
	t := &sought{all: wanted && schema == nil}
	s.tables[schema] = t
	if !wanted || t.all {
		return t
	}
	t.columns, t.rows = make([]bool, len(schema.Columns)), map[uint64][][]uint64{hashValue(schema, unknownColumn, nil): {nil}}
	for _, values := range rows {
		var hashes []uint64
		for _, column := range slices.Sorted(maps.Keys(values)) {
			if text := values[column]; text != "" && column >= 0 && isSummarized(schema, column) {
				t.columns[column], hashes = true, append(hashes, hashValue(schema, column, []byte(text)))
			}
		}
		if t.all = len(hashes) == 0; t.all {
			break
		}
		last := hashes[len(hashes)-1]
		t.rows[last] = append(t.rows[last], hashes)
	}
	t.lasts = slices.Collect(maps.Keys(t.rows))
	return t
}

// hasRow reports whether has returns true for every hash of at least one entry in t.rows[last].
func (t *sought) hasRow(last uint64, has func(uint64) bool) bool {
	lacks := func(hash uint64) bool { return !has(hash) }
	return slices.ContainsFunc(t.rows[last], func(hashes []uint64) bool { return !slices.ContainsFunc(hashes, lacks) })
}

// Matches reports whether the search selects an event.
func (s *Search) Matches(ev *event.Event) bool {
	t, h := s.table(ev.Schema), &s.hasher
	if t.all || t.rows == nil {
		return t.all && !ev.GivesContext()
	}
	h.hashes = h.hashes[:0]
	h.add(ev, t.columns)
	has := func(hash uint64) bool { return slices.Contains(h.hashes, hash) }
	return slices.ContainsFunc(h.hashes, func(hash uint64) bool { return t.hasRow(hash, has) })
}

// Excluded skips the summaries without a match, beginning at the batch sequence. It skips no batch before lowest. It
// returns the last skipped summary, or nil if the caller must read the batch. It builds at most one missing summary,
// and read counts the batches that it has read for that. It returns the errors of Read.
func (s *Search) Excluded(ctx context.Context, sequence, lowest uint64, backward bool) (last *Summary, read int, err error) {
	if s.hit != nil && s.hit.First <= sequence && sequence <= s.hit.Last {
		return nil, 0, nil
	}
	all, i, read, err := s.journal.summariesAt(ctx, sequence, backward)
	for i >= 0 && i < len(all) && all[i].First <= sequence && sequence <= all[i].Last {
		next := all[i]
		if last != nil && next.Oldest.CommitLSN == 0 { // so that last has the oldest transaction
			break
		}
		if next.First < lowest || slices.ContainsFunc(next.schemas, func(schema *row.Schema) bool { return s.table(schema).mayBeIn(next) }) {
			s.hit = next
			break
		}
		if last = next; backward {
			i, sequence = i-1, next.First-1
		} else {
			i, sequence = i+1, next.Last+1
		}
	}
	return last, read, err
}

func (t *sought) mayBeIn(s *Summary) bool {
	has := func(hash uint64) bool {
		slot, _ := s.slot(hash)
		return *slot != 0
	}
	return t.all || slices.ContainsFunc(t.lasts, func(last uint64) bool { return has(last) && t.hasRow(last, has) })
}
