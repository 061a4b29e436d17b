package views

import (
	"cmp"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// NamesOfAllTenants is Names with the tenants that have no branch, for example while their root table is created again.
// No compilation has recorded their renames, so these are read from the history. latest has the last known definition
// of each table, including the dropped ones.
func (v *View) NamesOfAllTenants(h History, latest []*row.Schema) Names {
	names := v.Names(h)
	if !v.tenants {
		return names
	}
	absent := map[string][][]*row.Schema{} // by tenant, the versions of each table
	for _, s := range latest {
		if v.LacksTenant(s.Namespace) {
			absent[s.Namespace] = append(absent[s.Namespace], append(h.Versions(s.OID), s))
		}
	}
	used := v.tenantColumns()
	for tenant, tables := range absent {
		slices.SortStableFunc(tables, func(a, b []*row.Schema) int { return cmp.Compare(a[0].ID, b[0].ID) })
		versions := slices.Concat(tables...)
		for table, columns := range used {
			t, replaced := traceTable(table, columns, names[anyTenant+table], versions)
			// A root that was renamed and not replaced was renamed before the view existed; else the view would follow
			// it.
			name := tenant + "." + table
			setAside := table == v.def.from.text && t.Last != name && !replaced
			if _, shared := names[name]; t.OID != 0 && !setAside && !shared && t.differsFrom(name) {
				names[name] = t
			}
		}
	}
	return names
}

// tenantColumns returns the columns that the definition names in the tables of a tenant, by table.
func (v *View) tenantColumns() map[string][]string {
	used := map[string][]string{}
	v.eachTable(func(tenant string, o *object) {
		if tenant != v.branches[0].name {
			return
		}
		columns := used[o.schema.Name]
		for _, s := range o.slots {
			if s.line != 0 {
				columns = append(columns, s.name)
			}
		}
		used[o.schema.Name] = columns
	})
	return used
}

// traceTable follows the names of a table and of some columns through the versions of a tenant's tables. It also reports
// whether another table has replaced the first one. usual is the entry for new tenants, and may be zero.
func traceTable(table string, columns []string, usual NamedTable, versions []*row.Schema) (t NamedTable, replaced bool) {
	t.Columns = map[string]NamedColumn{}
	maps.Copy(t.Columns, usual.Columns)
	for _, s := range versions {
		if s.Name != table && s.OID != t.OID && s.QualifiedName() != t.Last && anyTenant+s.Name != usual.Last {
			continue
		}
		for _, name := range columns {
			t.traceColumn(name, usual.Columns[name].Last, s)
		}
		replaced = replaced || t.OID != 0 && t.OID != s.OID
		t.OID, t.Last = s.OID, s.QualifiedName()
	}
	return t, replaced
}

// traceColumn updates the entry of a name with the next version. usual is the name in other tenants, or "".
func (t NamedTable) traceColumn(name, usual string, next *row.Schema) {
	was, known := t.Columns[name]
	at := next.Column(name)
	if at < 0 && known {
		at = t.find(was, next)
	}
	if at < 0 {
		at = next.Column(usual)
	}
	if at >= 0 {
		c := &next.Columns[at]
		t.Columns[name] = NamedColumn{Number: c.Number, Last: c.Name, Type: c.Type}
	} else if known {
		t.Columns[name] = NamedColumn{Number: droppedNumber, Last: was.Last, Type: was.Type}
	}
}

// differsFrom reports whether the table has another qualified name now, or a renamed or dropped column.
func (t NamedTable) differsFrom(name string) bool {
	for column, c := range t.Columns {
		if c.Last != column || c.Number == droppedNumber {
			return true
		}
	}
	return t.Last != name
}
