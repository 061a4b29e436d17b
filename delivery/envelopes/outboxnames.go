package envelopes

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// Names reports whether the outbox names a table in one of its definitions.
func (o *Outbox) Names(versions []*row.Schema) bool {
	return slices.ContainsFunc(versions, func(s *row.Schema) bool { return s.QualifiedName() == o.Table })
}

// Column returns the name of the column for a part of an event.
func (o *Outbox) Column(part string) string { return cmp.Or(o.Columns[part], part) }

// uses returns the columns that the outbox may read.
func (o *Outbox) uses() (uses ColumnUses) {
	for _, part := range OutboxColumns {
		uses = append(uses, ColumnUse{Setting: "columns." + part, Column: o.Column(part)})
	}
	return uses
}

// Renamed returns the outbox with the names that its table and columns have in s. versions are all definitions of that
// table, the oldest first. A name means the column that has it in s, or else the one that has it in another definition.
func (o *Outbox) Renamed(s *row.Schema, versions []*row.Schema) *Outbox {
	next := &Outbox{Table: s.QualifiedName(), Columns: map[string]string{}}
	maps.Copy(next.Columns, o.Columns)
	for _, part := range OutboxColumns {
		name := nameIn(s, o.Column(part), versions)
		if name != "" && !slices.ContainsFunc(OutboxColumns, func(other string) bool { return next.Column(other) == name }) {
			next.Columns[part] = name
		}
	}
	return next
}

// nameIn returns the name that a column of some definition has in s, or "". A dropped column passes its last name to a
// replacement.
func nameIn(s *row.Schema, name string, versions []*row.Schema) string {
	if s.Column(name) >= 0 {
		return name
	}
	var column *row.Column
	for _, version := range versions {
		at := version.Column(name)
		if at < 0 && column != nil {
			if at, _ = version.Place(column); at < 0 {
				at = version.Column(column.Name)
			}
		}
		if at >= 0 {
			column = &version.Columns[at]
		}
		if version.ID == s.ID && at >= 0 {
			return column.Name // later definitions do not change what a row has meant
		}
	}
	if column == nil {
		return ""
	}
	if at, _ := s.Place(column); at >= 0 {
		return s.Columns[at].Name
	}
	if s.Column(column.Name) >= 0 {
		return column.Name
	}
	return ""
}

// bindOutbox finds the columns of an outbox in one version of a table. If the version lacks one, it tries the outboxes
// that were configured earlier.
func (t *Translator) bindOutbox(m *meaning, v tableVersions) {
	o := t.outboxes[v.then.QualifiedName()]
	for _, version := range slices.Backward(v.all) {
		o = cmp.Or(o, t.outboxes[version.QualifiedName()])
	}
	if m.outbox = o != nil; !m.outbox {
		return
	}
	as, swap := v.renamed(t.history.OutboxBindings[o.Table], o.uses())
	m.volatile = as.then != v.then
	if m.written, m.broken = o.Renamed(as.then, v.all).in(as.then); swap != nil {
		m.broken = fmt.Errorf("the outbox %w", swap)
		return
	} else if m.broken == nil {
		return
	}
	for _, was := range slices.Backward(t.history.Outboxes) {
		if w, err := was.Renamed(v.then, v.all).in(v.then); err == nil && was.Names(v.all) {
			m.written, m.broken = w, nil
			return
		}
	}
	if v.isPast() {
		if _, err := o.Renamed(v.now, v.all).in(v.now); err == nil {
			return // no correction is due
		}
	}
	m.broken = fmt.Errorf("the outbox %w: %w", ErrUnfit, m.broken)
}
