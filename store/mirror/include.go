package mirror

import (
	"cmp"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// An entry of an index with included columns has an excerpt of its row as its value: a record with the LSN 0, in which
// all other columns are row.Unchanged. A reader checks that an excerpt has the columns that it needs, and otherwise reads
// the row. So a wrong choice of columns costs time, but changes no result.

// excerptBytes is the size of the largest excerpt. The entry of a row with a larger one has no value.
const excerptBytes = 1 << 10

// Includes reports whether the index includes every column that another one includes.
func (ix Index) Includes(other Index) bool {
	return !slices.ContainsFunc(other.Include, func(c row.Column) bool { return !ix.includes(c) })
}

func (ix Index) includes(c row.Column) bool {
	number := cmp.Or(c.Number, c.Likely)
	return slices.ContainsFunc(ix.Include, func(have row.Column) bool {
		return cmp.Or(have.Number, have.Likely) == number && (number != 0 || have.Name == c.Name)
	})
}

// Including returns the index with more included columns.
func (ix Index) Including(columns ...row.Column) Index {
	for _, c := range columns {
		if !ix.includes(c) {
			ix.Include = append(slices.Clip(ix.Include), row.Column{Name: c.Name, Number: c.Number, Likely: c.Likely})
		}
	}
	return ix
}

// suffices reports whether a declared index can serve in place of a wanted one with the same entries. It may include
// more columns than wanted. If none are wanted, it must include none, so that the mirror can return to an earlier
// format.
func (ix *index) suffices(want Index) bool {
	return ix.Includes(want) && (len(want.Include) > 0 || len(ix.Include) == 0)
}

// combine returns each wanted index once, with all columns that it is to include.
func (m *Mirror) combine(wanted []Index) (combined []Index) {
	for _, ix := range wanted {
		include := ix.Include
		ix.Include = nil
		at := slices.IndexFunc(combined, func(have Index) bool { return m.serves(&index{Index: m.identify(have)}, ix) })
		if at < 0 {
			at, combined = len(combined), append(combined, ix)
		}
		if !m.cfg.PlainIndexes && !ix.Computed() {
			combined[at] = combined[at].Including(include...)
		}
	}
	return combined
}

// placesOf marks the positions of the given columns in a schema. It returns nil if no columns are given.
func placesOf(columns []row.Column, s *row.Schema) []bool {
	if len(columns) == 0 {
		return nil
	}
	places := make([]bool, len(s.Columns))
	for i := range columns {
		if at, _ := s.Locate(&columns[i]); at >= 0 {
			places[at] = true
		}
	}
	return places
}

// appendExcerpt appends an excerpt of a row with the columns marked in places. It appends nothing if places is nil, or
// if the excerpt is too large.
func appendExcerpt(dst []byte, places []bool, rec stored) []byte {
	if places == nil {
		return dst
	}
	from := len(dst)
	dst = append(dst, make([]byte, recordHeader)...)
	stored{schema: rec.schema}.put(dst[from:])
	dst = row.AppendHeader(dst, rec.row.Len())
	var room [32]row.Value
	for i, v := range rec.row.Values(room[:0]) {
		if i >= len(places) || !places[i] {
			v = row.Value{Kind: row.Unchanged}
		}
		if len(dst)-from+len(v.Text) > excerptBytes {
			return dst[:from]
		}
		dst = row.AppendValue(dst, v)
	}
	return dst
}

// has reports whether a record, which may be an excerpt, has the values of some columns, or of all if none are given.
func (r Record) has(columns []row.Column) bool {
	if !r.Row.HasUnchanged() {
		return true
	}
	var room [32]row.Value
	values := r.Row.Values(room[:0])
	for i := range columns {
		if at, _ := r.Schema.Locate(&columns[i]); at >= 0 && at < len(values) && values[at].Kind == row.Unchanged {
			return false
		}
	}
	return len(columns) > 0
}

// LookupIncluded is Lookup for a visitor that needs only the columns of ix.Include. If the entries have these, it reads
// no rows. The other values of a record may then be row.Unchanged, and its LSN may be 0.
func (s *Snapshot) LookupIncluded(ix Index, values []byte, visit func(key []byte, rec Record) error) error {
	have, err := s.indexFor(ix, values)
	if err != nil {
		return err
	}
	if len(have.Include) == 0 || len(ix.Include) == 0 || s.undone != nil { // a Past undoes rows, not excerpts
		return s.Lookup(ix, values, visit)
	}
	return s.visitExcerpts(have, values, func(key, excerpt []byte) error {
		if len(excerpt) > 0 {
			rec, err := s.record(excerpt)
			if err != nil {
				return err
			}
			if rec.has(ix.Include) {
				return visit(key, rec)
			}
		}
		return s.visitRowOfEntry(ix, key, visit)
	})
}
