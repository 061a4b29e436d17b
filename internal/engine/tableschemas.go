package engine

import (
	"slices"

	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/schemas"
)

// TableSchemas implements httpapi.Schemas.
func (n *Daemon) TableSchemas() []httpapi.TableSchema {
	known, tables := n.state.get().tables, []httpapi.TableSchema{}
	for _, s := range n.Registry.Tables() {
		now, ok := known.latest[s.OID]
		if !ok {
			continue
		}
		t := SchemaOf(n.Registry, s)
		t.Gone, t.Problem = now == nil, known.problems[s.QualifiedName()]
		for _, version := range n.Registry.Versions(s.OID) {
			t.Personal = append(t.Personal, n.Sealing.Rules.Columns(version, n.Registry)...)
		}
		slices.Sort(t.Personal)
		t.Personal = slices.Compact(t.Personal)
		for _, r := range n.state.get().projectors() {
			if len(r.Paused()) > 0 && slices.ContainsFunc(r.view().Schemas(), func(used *row.Schema) bool { return used.OID == s.OID }) {
				t.Paused = append(t.Paused, r.Name())
			}
		}
		tables = append(tables, t)
	}
	return tables
}

// SchemaOf returns a table with all of its versions.
func SchemaOf(registry *schemas.Registry, s *row.Schema) httpapi.TableSchema {
	t := httpapi.TableSchema{Table: s.QualifiedName(), OID: s.OID, Version: s.Version, Columns: len(s.Columns), Versions: []httpapi.SchemaVersion{}}
	var before *row.Schema
	for _, def := range registry.Versions(s.OID) {
		v := httpapi.SchemaVersion{ID: def.ID, Version: def.Version, Table: def.QualifiedName(), Columns: []httpapi.SchemaColumn{}, Key: []string{}}
		for _, c := range def.Columns {
			v.Columns = append(v.Columns, httpapi.SchemaColumn{Name: c.Name, Type: c.Type.Name, NotNull: c.NotNull})
		}
		for _, i := range def.Key {
			v.Key = append(v.Key, def.Columns[i].Name)
		}
		if before != nil {
			v.Changes = schemas.Diff(before, def)
		}
		before = def
		t.Versions = append(t.Versions, v)
	}
	return t
}
