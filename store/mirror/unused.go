package mirror

import (
	"bytes"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// SetStored sets the definition that determines which columns the rows of a table store, now or by the end of its open
// doubt. The definition is kept only in memory.
func (m *Mirror) SetStored(s *row.Schema) { m.stored.Store(s.OID, s) }

// Lacks reports whether rows may lack a column because it was unused.
func (d Doubt) Lacks(c *row.Column) bool {
	if c.Switches == 0 || d.stored == nil {
		return false
	}
	_, presence := d.stored.Locate(c)
	return presence != row.Dropped && !d.stored.Keeps(c) || d.Open && (len(d.Columns) == 0 || slices.Contains(d.Columns, c.Number))
}

// hasUnknown reports whether a row lacks a value. It ignores columns that were unused, which a comparison fills in.
func hasUnknown(s *row.Schema, r row.Row) bool {
	if !r.HasUnchanged() {
		return false
	}
	for i, v := range r.Values(nil) {
		if v.Kind == row.Unchanged && s.Columns[i].Switches == 0 {
			return true
		}
	}
	return false
}

// Redundant reports whether ev is an update that certainly changes no stored value, after the staged changes.
func (b *Batch) Redundant(ev *event.Event) (bool, error) {
	if ev.Op != event.Update || ev.Schema.Width == 0 {
		return false, nil
	}
	s := b.stage(ev.Schema.OID)
	if !s.t.complete.Load() || s.doubted || s.hasFailed() || len(s.displaced) > 0 || !s.t.state.sameKey(ev.Schema) {
		return false, nil
	}
	oldKey, key, keyless := b.updateKeys(ev.Schema, ev)
	if keyless != nil || !bytes.Equal(oldKey, key) {
		return false, nil //nolint:nilerr // Apply handles it
	}
	old, found, err := s.get(key)
	if !found {
		return false, err
	}
	mp, err := s.t.mapping(old.schema, ev.Schema)
	if mp != nil {
		old.row = mp.convert(nil, old.row)
	}
	after := ev.After
	if after.HasUnchanged() {
		after = row.Fill(nil, after, old.row)
	}
	return bytes.Equal(old.row, after), err
}
