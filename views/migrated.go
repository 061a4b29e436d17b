package views

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
)

// Stale is like Conflicts for a view that follows migrations, in which a rename is no conflict. It returns why the view
// must be compiled again before it continues, by the tenant that owns the table; "" stands for the whole view.
func (v *View) Stale(latest map[uint32]*row.Schema) map[string]Problems {
	owners := map[string]uint32{}
	for oid, s := range latest {
		if s != nil {
			owners[s.QualifiedName()] = oid
		}
	}
	found := map[string]Problems{}
	v.eachTable(func(tenant string, o *object) {
		var list diag.List
		name := o.schema.QualifiedName()
		switch now, known := o.tableIn(latest); {
		case !known:
		case (now == nil || now.QualifiedName() != name) && owners[name] != 0:
			list.Addf(v.file, o.line, "another table has taken the name %s", name)
		case now == nil || tenant != "" && now.Namespace != tenant:
			list.Addf(v.file, o.line, "table %s no longer exists", name)
		case !sameKeyColumns(o.schema, now):
			list.Addf(v.file, o.line, "the key of %s was %v and is now %v", name, o.schema.KeyNames(), now.KeyNames())
		default:
			for _, s := range o.slots {
				if change := s.change(o, now, v.aliases[name].Columns[s.name].Last); change != "" {
					list.Addf(v.file, cmp.Or(s.line, o.line), "column %q of %s %s", s.name, name, change)
				}
			}
		}
		if len(list) > 0 {
			found[tenant] = append(found[tenant], list...)
		}
	})
	return found
}

// change returns why the slot does not have the column that its name means in a table, or "". last is the last name of
// a dropped column.
func (s *slot) change(o *object, now *row.Schema, last string) string {
	at, presence := now.Place(&s.column)
	switch named := now.Column(s.name); {
	case s.isDropped() && (named >= 0 || now.Column(last) >= 0):
		return "exists again"
	case s.isDropped() || presence == row.NotYet:
		return ""
	case named >= 0 && named != at && s.line != 0:
		return "was replaced by another one"
	case at < 0:
		return "no longer exists"
	case !sameMeaning(&s.typ, &now.Columns[at].Type):
		return fmt.Sprintf("was %s and is now %s", typeText(&s.typ), typeText(&now.Columns[at].Type))
	}
	return s.comparisonChange(now, at)
}

// Differences lists the differences between the view's file and the newest definitions of its tables that do not stop
// the view. Each names the edit that removes it. A difference that several tenants have is listed for the first one.
func (v *View) Differences(latest map[uint32]*row.Schema) Problems {
	var list diag.List
	listed := map[string]bool{}
	v.eachTable(func(tenant string, o *object) {
		now, _ := o.tableIn(latest)
		name := o.schema.QualifiedName()
		if now == nil || tenant != "" && now.Namespace != tenant {
			return
		}
		add := func(line int, format string, args ...any) {
			text := fmt.Sprintf(format, args...)
			if tenant != "" {
				text += " when all tenants have this change"
			}
			if key := fmt.Sprint(line, strings.ReplaceAll(text, tenant+".", "")); !listed[key] {
				listed[key] = true
				list.Addf(v.file, line, "%s", text)
			}
		}
		if next := now.QualifiedName(); next != name {
			add(o.line, "table %s is now %s, and the view follows it; write %s here, and correct source.tables if it has the old name",
				name, next, strings.TrimPrefix(next, tenant+"."))
		}
		for i, s := range o.slots {
			switch at, _ := now.Place(&s.column); {
			case s.line == 0 || now.Column(s.name) >= 0:
			case s.isDropped():
				add(s.line, "column %q of %s was dropped, and its field is null; remove the field", s.name, name)
			case at >= 0:
				add(s.line, "column %q of %s is now %q, and the view follows it; %s", s.name, name, now.Columns[at].Name, o.renameEdit(i, now.Columns[at].Name))
			}
		}
	})
	return list.Sorted()
}

// renameEdit returns the edit for a renamed column that keeps the names of fields.
func (o *object) renameEdit(slot int, name string) string {
	for _, f := range o.fields {
		if f.kind == columnField && f.slot == slot {
			return fmt.Sprintf("write `%s: {column: %s}`, and %[2]s wherever else the column is named", f.name, name)
		}
	}
	return fmt.Sprintf("write %s wherever the column is named", name)
}

// Owners returns the tenant of each table that only one tenant uses, by OID.
func (v *View) Owners() map[uint32]string {
	owners := map[uint32]string{}
	v.eachTable(func(tenant string, o *object) {
		if tenant != "" && len(v.union.byTable[o.schema.OID]) == 1 {
			owners[o.schema.OID] = tenant
		}
	})
	return owners
}

// LacksTenant reports whether a schema matches the view's pattern, and has no branch.
func (v *View) LacksTenant(schema string) bool {
	return v.tenants && v.union.byName[schema] == nil && v.def.isTenant(schema)
}
