package views

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
)

// branchesMax is the maximum number of branches of a union, and of schemas that a pattern may match.
const branchesMax = 1000

// branchScope has the information about a union that the compiler of one branch needs.
type branchScope struct {
	union       *Definition
	name        string
	schema      string // of tables that are named without one
	firstObject int    // the number of its first object; numbers are unique in the union
	// lacks reports whether a path of a lookup is null in this branch, because only other branches have it.
	lacks func(path string) bool
}

// unionView compiles a definition with union or schemas.
func (c *compiler) unionView(v *View) {
	before := len(*c.problems)
	if c.def.schemas != nil {
		c.tenants(v)
	} else {
		c.declaredBranches(v)
	}
	if len(*c.problems) > before || len(v.branches) < max(1, len(c.def.union)) { // Parse has reported a branch without a table
		return
	}
	v.fields = c.unionFields(v.branches)
	if len(*c.problems) > before {
		return
	}
	first := v.branches[0].view
	v.version, v.search = first.version, first.search
	if c.def.cache != nil {
		v.cache = &CacheOptions{TTL: c.def.cache.ttl}
		c.unionLookups(v)
	}
	c.sections()
	if len(*c.problems) > 0 {
		return
	}
	v.union = newUnion(v.name, v.branches)
	v.setRoots(v.union)
	v.byRow = len(v.union.roots) == len(v.branches)
	for _, b := range v.branches {
		v.byRow, v.filtered = v.byRow && b.view.byRow, v.filtered || b.view.filtered
		for oid, objects := range b.view.byTable {
			v.byTable[oid] = append(v.byTable[oid], objects...)
		}
	}
	c.finish(v)
}

// declaredBranches compiles the branches of union.
func (c *compiler) declaredBranches(v *View) {
	for _, b := range c.def.union {
		def := *b.def
		def.node, def.search, def.cache = c.def.node, c.def.search, c.def.cache
		lacks := func(path string) bool { return c.lacksLookup(b.def, path) }
		problems, warnings := c.branch(v, &def, branchScope{name: b.name.text, schema: "public", lacks: lacks})
		*c.problems, v.warnings = append(*c.problems, problems...), append(v.warnings, warnings...)
	}
}

// branch compiles one branch and adds it to the view. It returns the branch's problems and warnings.
func (c *compiler) branch(v *View, def *Definition, scope branchScope) (problems diag.List, warnings Problems) {
	scope.union, scope.firstObject, def.precedent = c.def, len(v.objects), Precedent{}
	own := &compiler{ctx: c.ctx, def: def, catalog: c.catalog, tables: c.tables, problems: &problems, scope: &scope, survey: c.survey}
	made := own.view()
	if made.root != nil && c.ctx.Err() == nil {
		v.branches = append(v.branches, &branch{name: scope.name, view: made})
		v.objects = append(v.objects, made.objects...)
	}
	return problems, made.warnings
}

// lacksLookup reports whether other branches have the path of a lookup, and this one does not. A field of any branch
// takes precedence over the columns of the root tables.
func (c *compiler) lacksLookup(of *Definition, path string) bool {
	hasField := func(def *Definition) bool { return declares(def.fields, path) }
	hasColumn := func(def *Definition) bool {
		table := c.tables[c.qualified(def.from.text)]
		return table != nil && table.Column(path) >= 0
	}
	for _, has := range []func(*Definition) bool{hasField, hasColumn} {
		if slices.ContainsFunc(c.def.union, func(b branchDef) bool { return has(b.def) }) {
			return !has(of)
		}
	}
	return false // each branch reports it
}

// declares reports whether fields have one with the path.
func declares(fields []*fieldDef, path string) bool {
	name, tail, nested := cutPath(path)
	return slices.ContainsFunc(fields, func(f *fieldDef) bool {
		return f.name.text == name && (!nested || f.join != nil && declares(f.join.fields, tail))
	})
}

// unionLookups gives the union the lookups of its branches. All branches then compare values by the same types.
func (c *compiler) unionLookups(v *View) {
	for i, words := range c.def.cache.lookups {
		if len(words) == 0 || slices.ContainsFunc(words, func(w word) bool { return w.text == "" }) {
			continue // Parse has reported it
		}
		var path lookupPath
		var types []*row.Type
		for k, w := range words {
			t, ok := c.unionLookupType(v.branches, i, k, w)
			if !ok {
				return
			}
			path.lookup.Fields, types = append(path.lookup.Fields, w.text), append(types, t)
			path.parts = append(path.parts, lookupPart{field: &field{typ: *t}})
		}
		path.lookup.setTypes(types)
		complete := false
		for _, b := range v.branches {
			own := &b.view.lookups[i]
			own.lookup = path.lookup
			complete = complete || !slices.ContainsFunc(own.parts, func(p lookupPart) bool { return p.field == nil })
		}
		if !complete {
			c.failf(words[0].line, "lookup [%s]: no branch has all of these fields, so it would find nothing", strings.Join(path.lookup.Fields, ", "))
		}
		v.lookups, v.cache.Lookups = append(v.lookups, path), append(v.cache.Lookups, path.lookup)
	}
}

// unionLookupType returns the common type of the k-th field of the i-th lookup.
func (c *compiler) unionLookupType(branches []*branch, i, k int, w word) (*row.Type, bool) {
	var common *row.Type
	var first string
	for _, b := range branches {
		f := b.view.lookups[i].parts[k].field
		if f == nil {
			continue
		}
		if common == nil {
			common, first = &f.typ, b.name
		}
		t, ok := commonType(common, &f.typ)
		if !ok {
			c.failf(w.line, "lookup %q is %s in branch %s and %s in branch %s; it must have one type", w.text, typeText(common), first, typeText(&f.typ), b.name)
			return nil, false
		}
		common = t
	}
	return common, common != nil
}
