package mirror

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// ScanAfter visits the rows of a table whose keys come after a key, or all if that is nil, in the order of their keys.
// Each row has the columns of the given definition, whichever it was written with. The visitor may keep the row, but not
// the key. Its ErrStop ends the scan without error.
func (s *Snapshot) ScanAfter(table *row.Schema, after []byte, visit func(key []byte, rec Record) error) error {
	lower, upper := bounds(spaceRow, table.OID)
	if after != nil {
		lower = slices.Concat(lower, after, []byte{0})
	}
	mappings := map[uint32]mapping{}
	err := s.visit(table.OID, lower, upper, func(key, value []byte) error {
		rec, err := s.record(value)
		if err != nil {
			return fmt.Errorf("row %s: %w", printKey(key[prefixLen:]), err)
		}
		m, known := mappings[rec.Schema.ID]
		if !known {
			m = newMapping(rec.Schema, table)
			mappings[rec.Schema.ID] = m
		}
		rec.Schema, rec.Row = table, m.convert(make([]byte, 0, m.convertRoom(rec.Row)), rec.Row)
		return visit(key[prefixLen:], rec)
	})
	if err != nil {
		return fmt.Errorf("scan table %d: %w", table.OID, err)
	}
	return nil
}
