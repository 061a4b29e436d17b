package views

import (
	"slices"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// Continuation reports whether the documents of an earlier compilation can be updated to those of v one by one, while
// readers use them. Both views need the same definition, fields, lookups, form of ids and rules of comparison. changed
// lists the tenants whose documents may differ, sorted: those added, removed, or with other tables, columns or types.
func (v *View) Continuation(earlier *View) (changed []string, ok bool) {
	if earlier.outdated {
		return nil, false
	}
	if v.Respells(earlier) || v.Renews(earlier) {
		return nil, true
	}
	sameText := v.source != "" && v.source == earlier.source
	if !sameText || v.prepared != earlier.prepared || !sameFields(v.fields, earlier.fields) || !v.sameLookups(earlier) {
		return nil, false
	}
	if !slices.Equal(v.dependencies, earlier.dependencies) {
		return nil, false
	}
	if !v.tenants && !slices.EqualFunc(v.Roots(), earlier.Roots(), sameKeyNames) {
		return nil, false
	}
	for _, name := range slices.Concat(v.Tenants(), earlier.Tenants()) {
		now, was := v.Tenant(name), earlier.Tenant(name)
		if now != nil && was != nil && !SameRules(now.binding, was.binding) {
			return nil, false // equal bodies may differ in lookups or sort keys, which are not compared
		}
		if now == nil || was == nil || !now.Renews(was) {
			changed = append(changed, name)
		}
	}
	slices.Sort(changed)
	return slices.Compact(changed), true
}

func sameKeyNames(a, b *row.Schema) bool { return slices.Equal(a.KeyNames(), b.KeyNames()) }

func sameFields(a, b []Field) bool {
	return slices.EqualFunc(a, b, func(a, b Field) bool {
		return a.Path == b.Path && a.As == b.As && a.Many == b.Many && shownAlike(&a.Type, &b.Type) &&
			sameFields(a.Children, b.Children)
	})
}

// equalFields reports whether two lists of fields have the same names and types. Sizes, bases, labels and collations
// do not count, because a view that does not depend on them may have older ones.
func equalFields(a, b []Field) bool {
	return slices.EqualFunc(a, b, func(a, b Field) bool {
		sameType := a.Type.OID == b.Type.OID && a.Type.Mod == b.Type.Mod && a.Type.Name == b.Type.Name
		return a.Name == b.Name && (sameType || resizesFreely(&a.Type) && resizesFreely(&b.Type)) && equalFields(a.Children, b.Children)
	}) && sameFields(a, b)
}

func (v *View) sameLookups(other *View) bool {
	return slices.EqualFunc(v.lookups, other.lookups, func(a, b lookupPath) bool {
		return a.lookup.Name() == b.lookup.Name() && slices.EqualFunc(a.lookup.types, b.lookup.types, shownAlike)
	})
}

// ShowsLookups reports whether all lookups are of fields that documents show. Equal bodies then have equal lookups.
func (v *View) ShowsLookups() bool {
	return !slices.ContainsFunc(v.lookups, func(l lookupPath) bool {
		return slices.ContainsFunc(l.lookup.Fields, func(path string) bool { return !showsPath(v.fields, path) })
	})
}

func showsPath(fields []Field, path string) bool {
	return slices.ContainsFunc(fields, func(f Field) bool { return f.Path == path || showsPath(f.Children, path) })
}

// InDoubt reports whether a doubt about a table is open and concerns rows or columns that the view uses. A column that
// the mirror lacks is also in doubt.
func (v *View) InDoubt(oid uint32, d mirror.Doubt) bool {
	for _, o := range v.byTable[oid] {
		for i := range o.slots {
			if c := &o.slots[i].column; c.Switches > 0 && d.Lacks(c) {
				return true
			}
		}
	}
	return d.Open && len(v.byTable[oid]) > 0 &&
		(len(d.Columns) == 0 || slices.ContainsFunc(d.Columns, func(number int16) bool { return v.UsesColumn(oid, number) }))
}

// UsesColumn reports whether the view may read a column of a table, given by its row.Column.Number.
func (v *View) UsesColumn(oid uint32, number int16) bool {
	return slices.ContainsFunc(v.byTable[oid], func(o *object) bool {
		return slices.ContainsFunc(o.slots, func(s slot) bool { return s.column.Number == number || s.column.Number == 0 })
	})
}
