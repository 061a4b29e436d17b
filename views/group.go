package views

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// group has the roots of a view with group_by. A root is a virtual row that has the keys of one group as its columns.
// Its encoded key has the group's values as the index of the hidden join "rows" encodes them, including nulls.
type group struct {
	view   string      // the name, for messages
	table  *row.Schema // whose rows are grouped
	schema *row.Schema // of the virtual rows
	keys   []groupKey  // by column of schema
	rows   *join       // from a virtual row to the rows of its group

	// places has, for each join that does not use all keys, the place of each key in the index that finds its groups.
	places map[*object][]int
}

// groupKey is one compiled key of group_by.
type groupKey struct {
	column int // of the table
	form   keyform.Form
	by     keyform.Form // the steps of form that give equal values the same text
	line   int
}

// index returns the index that has the rows of each group together.
func (g *group) index() mirror.Index { return g.rows.target.down.index }

// column returns the name of the table's column that a slot of the virtual row is made of.
func (g *group) column(slot int) string { return g.table.Columns[g.keys[slot].column].Name }

func (g *group) tables() []*row.Schema { return []*row.Schema{g.table} }

// record returns the virtual row of a key.
func (g *group) record(key []byte) mirror.Record {
	return mirror.Record{Schema: g.schema, Row: row.New(appendGroupValues(make([]row.Value, 0, maxGroupKeys), key)...)}
}

func (g *group) scan(s *mirror.Snapshot, visit func([]byte, mirror.Record) error) error {
	if err := s.Groups(g.index(), nil, func(key []byte) error { return visit(key, g.record(key)) }); err != nil {
		return fmt.Errorf("scan the groups of %s: %w", g.table.QualifiedName(), err)
	}
	return nil
}

// get reads nothing: every key has a virtual row, and hasRows decides whether it has a document. So the composer reads
// a group only through the join g.rows. Such a read uses a summary for a large group, is recorded in Reads, and works
// in a Preview.
func (g *group) get(_ *mirror.Snapshot, key []byte) (mirror.Record, bool, error) {
	return g.record(key), true, nil
}

// exists reports whether a row of the table has the keys. The filter of rows may still reject it.
func (g *group) exists(s *mirror.Snapshot, key []byte) (found bool, err error) {
	err = s.LookupKeys(g.index(), key, func([]byte) error {
		found = true
		return mirror.ErrStop
	})
	if err != nil {
		return false, fmt.Errorf("read group %s of %s: %w", g.id(key), g.table.QualifiedName(), err)
	}
	return found, nil
}

// maxCountedGroups is the most groups that estimate counts.
const maxCountedGroups = 100_000

// estimate counts the groups. If there are too many, or their index is not built, it returns the number of rows, which
// is an upper bound.
func (g *group) estimate(s *mirror.Snapshot) (int64, error) {
	groups := int64(0)
	err := s.Groups(g.index(), nil, func([]byte) error {
		if groups++; groups > maxCountedGroups {
			return mirror.ErrStop
		}
		return nil
	})
	if groups > maxCountedGroups || errors.Is(err, mirror.ErrNoIndex) {
		groups, err = s.Count(g.table.OID)
	}
	if err != nil {
		return 0, fmt.Errorf("count the groups of %s: %w", g.table.QualifiedName(), err)
	}
	return groups, nil
}

// hasRows reports whether the group of a virtual row has a row that its filter accepts.
func (g *group) hasRows(in *instance) (bool, error) {
	r, err := in.rows(g.rows)
	if err != nil {
		return false, err
	}
	return !r.isEmpty(), nil
}

// climb emits the keys of the groups that join rows of o by these encoded values. It reads no rows.
func (g *group) climb(s *mirror.Snapshot, o *object, values []byte, emit func(key []byte) error) error {
	if slices.ContainsFunc(appendGroupValues(make([]row.Value, 0, maxGroupKeys), values), isNullKey) {
		return nil // the index has nulls, but they join nothing
	}
	places := g.places[o]
	var parts [][]byte
	var key []byte
	return s.Groups(o.up.index, values, func(entry []byte) error {
		for parts = parts[:0]; len(entry) > 0; {
			_, rest, _ := row.CutPart(entry)
			parts, entry = append(parts, entry[:len(entry)-len(rest)]), rest
		}
		key = key[:0]
		for _, at := range places {
			key = append(key, parts[at]...)
		}
		return emit(key)
	})
}

func isNullKey(v row.Value) bool { return v.Kind == row.Null }

// previewKeys is scan for a mirror that may lack the index. It then visits the groups of the rows that the preview has
// indexed in memory.
func (g *group) previewKeys(p *Preview, visit func([]byte, mirror.Record) error) error {
	o := g.rows.target
	if p.indexes[o] == nil {
		if err := g.scan(p.snapshot, visit); !errors.Is(err, mirror.ErrNoIndex) {
			return err
		}
		if err := p.index(o); err != nil {
			return err
		}
	}
	for _, key := range slices.Sorted(maps.Keys(p.indexes[o])) {
		err := visit([]byte(key), g.record([]byte(key)))
		if errors.Is(err, mirror.ErrStop) {
			break
		}
		if err != nil {
			return err
		}
	}
	return nil
}
