package views

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
)

// Precedent is the state that one compilation of a view passes to the next, so that the view survives migrations.
type Precedent struct {
	// Names keeps the names of renamed tables and columns valid. A dropped column is null if it is only shown.
	Names Names `json:"names,omitempty"`
	// Lenient leaves out the tenants that cannot be compiled, except for those in Required.
	Lenient  bool     `json:"lenient,omitempty"`
	Required []string `json:"required,omitempty"`
	// Earlier may be nil. A tenant that no longer compiles keeps its tables from Earlier, and must be paused.
	Earlier *View `json:"-"`
}

// After returns a copy of the definition that is compiled with a precedent.
func (d *Definition) After(p Precedent) *Definition {
	next := *d
	next.precedent = p
	return &next
}

// Unfit returns why tenants could not be compiled with their present tables, by schema. It must not be changed.
func (v *View) Unfit() map[string]string { return v.unfit }

// survey collects the results of a compilation that is repeated if tables have changed.
type survey struct {
	objects []*object         // of all branches, including the unfit ones
	unfit   map[string]string // by tenant
}

// used returns the names that the definition uses.
func (t *survey) used() Names {
	used := Names{}
	for _, o := range t.objects {
		table := used.add(o.schema.QualifiedName(), 0, "")
		for name := range o.lines {
			if o.group == nil {
				table.Columns[name] = NamedColumn{}
			}
		}
	}
	return used
}

// attempt compiles a definition with its own list of problems. t may be nil.
func (c *compiler) attempt(def *Definition, catalog []*row.Schema, t *survey) (*View, diag.List) {
	var problems diag.List
	own := &compiler{ctx: c.ctx, def: def, catalog: catalog, tables: tablesByName(catalog), problems: &problems, survey: t}
	return own.view(), problems
}

// viewAfterPrecedent compiles the definition. A first attempt finds the names in use and the unfit tenants.
func (c *compiler) viewAfterPrecedent() *View {
	p := c.def.precedent
	if len(p.Names) == 0 && !p.Lenient {
		return c.view()
	}
	t := &survey{unfit: map[string]string{}}
	catalog, applied := p.Names.apply(c.def, c.catalog, nil)
	v, problems := c.attempt(c.def, catalog, t)
	if len(applied) > 0 || len(t.unfit) > 0 {
		fit := v.Branches()
		paused := slices.DeleteFunc(p.tenants(), func(tenant string) bool { return t.unfit[tenant] == "" })
		v, problems = c.finalAttempt(t, fit, paused)
		if len(problems) > 0 && len(paused) > 0 && p.Earlier.source == c.def.Source() {
			v, problems = c.finalAttempt(t, fit, nil) // the earlier tables of the paused tenants do not fit the others
		}
	}
	*c.problems = append(*c.problems, problems...)
	v.def, v.unfit = c.def.After(Precedent{}), t.unfit // a view must not keep all earlier ones in memory
	for _, tenant := range slices.Sorted(maps.Keys(t.unfit)) {
		text := fmt.Sprintf("tenant %s waits until its tables fit the view: %s", tenant, t.unfit[tenant])
		v.warnings = append(v.warnings, Problem{File: c.def.File, Line: c.def.schemas.like.line, Text: text})
	}
	return v
}

func (p Precedent) tenants() []string {
	if p.Earlier == nil || !p.Earlier.tenants {
		return nil
	}
	return p.Earlier.Branches()
}

// finalAttempt compiles the definition with the aliases that it needs, and with the earlier tables of paused tenants.
func (c *compiler) finalAttempt(t *survey, fit, paused []string) (*View, diag.List) {
	def, p := *c.def, c.def.precedent
	catalog, aliases := p.Names.apply(c.def, c.catalog, t.used())
	if len(t.unfit) > 0 { // without any tenant the list is nil, and the problems of all are reported
		def.expanded = slices.Sorted(slices.Values(slices.Concat(fit, paused)))
	}
	var earlier []*row.Schema
	all := Names{}
	maps.Copy(all, aliases)
	if len(paused) > 0 {
		p.Earlier.eachTable(func(tenant string, o *object) {
			if name := o.schema.QualifiedName(); slices.Contains(paused, tenant) {
				earlier, all[name] = append(earlier, o.schema), p.Earlier.aliases[name]
			}
		})
	}
	v, problems := c.attempt(&def, append(earlier, catalog...), nil)
	v.aliases = Names{}
	for _, s := range v.schemas {
		if alias := all[s.QualifiedName()]; alias.OID != 0 {
			v.aliases[s.QualifiedName()] = alias
		}
	}
	return v, problems
}

// leaveOut removes a tenant that has a problem from a survey. It reports false if the problem must be reported.
func (c *compiler) leaveOut(v *View, tenant, why string) bool {
	if p := c.def.precedent; c.survey == nil || !p.Lenient || slices.Contains(p.Required, tenant) {
		return false
	}
	c.survey.unfit[tenant] = why
	v.branches = slices.DeleteFunc(v.branches, func(b *branch) bool { return b.name == tenant })
	return true
}

// leaveOutOtherTypes removes from a survey the tenants whose field types differ from the view's. The view keeps its
// types until its last tenant has changed, so that migrating one tenant does not stop another.
func (c *compiler) leaveOutOtherTypes(v *View) {
	if c.survey == nil || len(v.branches) == 0 {
		return
	}
	p := c.def.precedent
	known := append(p.tenants(), p.Required...)
	var first, unchanged *branch
	for _, b := range v.branches {
		if unchanged == nil && slices.Contains(known, b.name) {
			if first = cmp.Or(first, b); p.Earlier != nil && fieldConflict(&branch{view: p.Earlier}, b) == "" {
				unchanged = b
			}
		}
	}
	model := cmp.Or(unchanged, first, v.branches[0])
	for _, b := range slices.Clone(v.branches) {
		if why := fieldConflict(model, b); why != "" {
			c.leaveOut(v, b.name, why)
		}
	}
}

// fieldConflict returns why two branches cannot be in one union, or "".
func fieldConflict(a, b *branch) (why string) {
	m := fieldMerger{first: map[string]string{}, branch: a.name, fail: func(path, text string) {
		why = cmp.Or(why, fmt.Sprintf("field %q %s", path, text))
	}}
	fields := m.merge(nil, a.view.fields)
	m.branch = b.name
	m.merge(fields, b.view.fields)
	return why
}
