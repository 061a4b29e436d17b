package mirror

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/row"
)

// Index is a set of columns of a table that rows can be looked up by. A row that has null in one of them is not in
// the index, unless Nulls is set.
type Index struct {
	OID     uint32   `json:"oid"`
	Columns []string `json:"columns"` // in the order of the values that are looked up
	// Forms has a function for each column, whose results are indexed in place of the column's value. It is nil if no
	// column has one. At most one form may give several values; the row is then found by each of them.
	Forms []keyform.Form `json:"forms,omitempty"`
	// Nulls makes null a value, which is looked up by row.AppendNullPart. No form may then give several values.
	Nulls bool `json:"nulls,omitempty"`
	// Identities are the columns that the names refer to; see In. If nil, the table's newest definition decides.
	Identities []row.Column `json:"identities,omitempty"`
	// Include has the columns whose values the entries hold, for Snapshot.LookupIncluded. A computed index holds none.
	// Compare and Equal ignore them.
	Include []row.Column `json:"include,omitempty"`
}

// Form returns the form of column i.
func (ix Index) Form(i int) keyform.Form {
	if i < len(ix.Forms) {
		return ix.Forms[i]
	}
	return keyform.Form{}
}

// Computed reports whether the entries differ from the plain texts of the columns.
func (ix Index) Computed() bool {
	return ix.Nulls || slices.ContainsFunc(ix.Forms, func(f keyform.Form) bool { return !f.Plain() })
}

// Several reports whether a row can have more than one entry.
func (ix Index) Several() bool { return slices.ContainsFunc(ix.Forms, keyform.Form.Several) }

// Compare orders indexes. It returns 0 if both have the same entries.
func (ix Index) Compare(other Index) int {
	c := cmp.Or(cmp.Compare(ix.OID, other.OID), slices.Compare(ix.Columns, other.Columns), compareNumbers(ix.Identities, other.Identities))
	for i := 0; c == 0 && i < max(len(ix.Forms), len(other.Forms)); i++ {
		c = ix.Form(i).Compare(other.Form(i))
	}
	switch {
	case c != 0 || ix.Nulls == other.Nulls:
		return c
	case ix.Nulls:
		return 1
	}
	return -1
}

// Equal reports whether both indexes have the same entries.
func (ix Index) Equal(other Index) bool {
	return ix.sameTerms(other) && compareNumbers(ix.Identities, other.Identities) == 0
}

// sameTerms is Equal without the identities of the columns.
func (ix Index) sameTerms(other Index) bool {
	if ix.OID != other.OID || ix.Nulls != other.Nulls || !slices.Equal(ix.Columns, other.Columns) {
		return false
	}
	for i := range max(len(ix.Forms), len(other.Forms)) {
		if ix.Form(i).Untyped() != other.Form(i).Untyped() {
			return false
		}
	}
	return true
}

// Terms describes each column with its form: "id", "lower(email)", "day(created_at) or null".
func (ix Index) Terms() []string {
	terms := make([]string, len(ix.Columns))
	for i, name := range ix.Columns {
		if terms[i] = ix.Form(i).Untyped().Describe(name); ix.Nulls {
			terms[i] += " or null"
		}
	}
	return terms
}

func (ix Index) String() string { return fmt.Sprintf("%d%v", ix.OID, ix.Terms()) }

// index is a declared index. Its number names its keyspace and is never used again. It is immutable.
type index struct {
	Index
	ID    uint32 `json:"id"`
	Ready bool   `json:"ready"` // filled; else it is being filled, or was when the process ended
	// Rules are those of the forms when the index was declared (keyform.Form.Rules).
	Rules string `json:"rules,omitempty"`

	filling  bool   // this process fills it: batches and loads maintain it, lookups do not use it
	replaces uint32 // the number of the index that is dropped when this one is filled, or 0
}

// origins returns where the index's columns are in rows of a schema.
func (ix *index) origins(s *row.Schema) []origin {
	at := make([]origin, len(ix.Columns))
	for i, name := range ix.Columns {
		c := row.Column{Name: name}
		if i < len(ix.Identities) {
			c = ix.Identities[i]
		}
		at[i] = originOf(&c, s)
	}
	return at
}

// declarations are all indexes. They are immutable once shared.
type declarations struct {
	Next    uint32   `json:"next"` // number of the next new index
	Indexes []*index `json:"indexes"`
}

// of returns the indexes of a table that its writers maintain.
func (d *declarations) of(oid uint32) []*index {
	if d == nil {
		return nil
	}
	var indexes []*index
	for _, ix := range d.Indexes {
		if (ix.Ready || ix.filling) && ix.OID == oid {
			indexes = append(indexes, ix)
		}
	}
	return indexes
}

// restoreIndexes reads the declarations.
func (m *Mirror) restoreIndexes() error {
	v, err := m.meta(metaIndexes)
	if err != nil {
		return err
	}
	d := &declarations{Next: 1}
	if v != nil {
		if err := jsonrecord.Decode(v, jsonrecord.First, d); err != nil {
			return fmt.Errorf("%w: index declarations: %w", ErrCorrupt, err)
		}
	}
	if err := m.retireOutdated(d); err != nil {
		return err
	}
	m.declared.Store(d)
	for _, t := range m.tables {
		t.redeclare(d)
	}
	return nil
}

// redeclare makes the table use the declarations in d. The caller holds mu.
func (t *table) redeclare(d *declarations) {
	t.indexes = d.of(t.oid)
	t.current = nil
	clear(t.plans)
}

// appendEntry appends the key of the entry of row r with key k, in an index that is not computed. It reports false when
// r has none.
func appendEntry(dst []byte, ix *index, columns []origin, r row.Row, k []byte) ([]byte, bool) {
	dst = appendPrefix(dst, spaceIndex, ix.ID)
	for _, o := range columns {
		v := o.value(r)
		if v.Kind != row.Text {
			return dst, false
		}
		dst = row.AppendPart(dst, v.Text)
	}
	return append(dst, k...), true
}

// reindex stages the entries of rec, of plan p, in place of those of old, if found.
func (s *stage) reindex(p *plan, k []byte, old stored, found bool, rec stored) error {
	if len(s.t.indexes) == 0 {
		return nil
	}
	was := p
	if found && old.schema != rec.schema {
		schema, err := s.m.schema(old.schema)
		if err != nil {
			return err
		}
		was = s.t.planOf(schema)
	}
	for i, ix := range s.t.indexes {
		if ix.Computed() {
			from := indexedRow{}
			if found {
				from = indexedRow{was.columns[i], old.row, k}
			}
			if err := stageEntries(s.kv, ix, from, indexedRow{p.columns[i], rec.row, k}); err != nil {
				return err
			}
			continue
		}
		var had, has bool
		if s.oldEntry = s.oldEntry[:0]; found {
			s.oldEntry, had = appendEntry(s.oldEntry, ix, was.columns[i], old.row, k)
		}
		s.entry, has = appendEntry(s.entry[:0], ix, p.columns[i], rec.row, k)
		s.excerpt = appendExcerpt(s.excerpt[:0], p.included[i], rec)
		stays := had && has && bytes.Equal(s.entry, s.oldEntry)
		if stays {
			if s.oldExcerpt = appendExcerpt(s.oldExcerpt[:0], was.included[i], old); bytes.Equal(s.excerpt, s.oldExcerpt) {
				continue
			}
		}
		if had && !stays {
			if err := s.kv.Delete(s.oldEntry, nil); err != nil {
				return err
			}
		}
		if has {
			if err := s.kv.Set(s.entry, s.excerpt, nil); err != nil {
				return err
			}
		}
	}
	return nil
}

// unindex stages the removal of the entries of old.
func (s *stage) unindex(k []byte, old stored) error {
	if len(s.t.indexes) == 0 {
		return nil
	}
	schema, err := s.m.schema(old.schema)
	if err != nil {
		return err
	}
	was := s.t.planOf(schema)
	for i, ix := range s.t.indexes {
		if ix.Computed() {
			if err := stageEntries(s.kv, ix, indexedRow{was.columns[i], old.row, k}, indexedRow{}); err != nil {
				return err
			}
			continue
		}
		var had bool
		if s.oldEntry, had = appendEntry(s.oldEntry[:0], ix, was.columns[i], old.row, k); !had {
			continue
		}
		if err := s.kv.Delete(s.oldEntry, nil); err != nil {
			return err
		}
	}
	return nil
}
