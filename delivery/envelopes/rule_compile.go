package envelopes

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// compiledRule is a rule for one version of its table. It is safe for concurrent use.
type compiledRule struct {
	*Rule
	when, subject *program // nil: none
	data          *compiledData
	ours          [][]*placedColumn // by with and its on
	table         tableVersions
}

// compiledData is a template whose expressions are compiled.
type compiledData struct {
	name    string
	program *program // nil: an object
	members []*compiledData
}

// compile compiles the rule for a version of its table.
func (r *Rule) compile(versions tableVersions) (*compiledRule, []ruleMistake) {
	s := newScope(map[string]tableVersions{"before": versions, "after": versions}, map[string]*cel.Type{"changed": cel.ListType(cel.StringType)}, true)
	c := &compiledRule{Rule: r, table: versions}
	var mistakes []ruleMistake
	optional := func(e expression, what string, wanted types.Kind, want string) *program {
		if e.text == "" {
			return nil
		}
		p, found := s.compileRule(e, what)
		if p != nil && p.typ.Kind() != wanted && p.typ.Kind() != types.DynKind {
			found = append(found, ruleMistake{e.line, fmt.Sprintf("%s must be %s, and is %s", what, want, expr.TypeName(p.typ))})
		}
		mistakes = append(mistakes, found...)
		return p
	}
	if c.when = optional(r.when, "when", types.BoolKind, "true or false"); c.when != nil {
		c.when.secrets = nil // a condition sends no value
	}
	c.subject = optional(r.subject, "subject", types.StringKind, "a text")
	var found []ruleMistake
	c.data, found = s.template(&r.data, "data")
	mistakes = append(mistakes, found...)
	for _, w := range r.with {
		var columns []*placedColumn
		for _, on := range w.on {
			column := versions.column(on.ours)
			if column == nil {
				mistakes = append(mistakes, ruleMistake{on.line, fmt.Sprintf("with.%s.on: %s has no column %q%s",
					w.name, r.Table, on.ours, diag.Suggestion(on.ours, columnNames(versions.then)))})
			}
			columns = append(columns, column)
		}
		c.ours = append(c.ours, columns)
	}
	return c, mistakes
}

// template compiles all expressions of a template.
func (s *scope) template(t *template, what string) (*compiledData, []ruleMistake) {
	d := &compiledData{name: t.name}
	if !t.object {
		if t.text == "" {
			return d, nil
		}
		p, mistakes := s.compileRule(t.expression, what)
		d.program = p
		return d, mistakes
	}
	var mistakes []ruleMistake
	for i := range t.members {
		member, found := s.template(&t.members[i], what+"."+t.members[i].name)
		d.members = append(d.members, member)
		mistakes = append(mistakes, found...)
	}
	return d, mistakes
}

// compile compiles the template for rows of the other table, for one version of it.
func (w *withRows) compile(versions tableVersions) (*compiledData, []ruleMistake) {
	s := newScope(map[string]tableVersions{"row": versions}, nil, true)
	of := w.data
	if !of.object && of.text == "" {
		of.text, of.line = "row", w.line
	}
	d, mistakes := s.template(&of, "with."+w.name+".data")
	for _, on := range w.on {
		if versions.column(on.theirs) == nil {
			mistakes = append(mistakes, ruleMistake{on.line, fmt.Sprintf("with.%s.on: %s has no column %q%s",
				w.name, w.table, on.theirs, diag.Suggestion(on.theirs, columnNames(versions.then)))})
		}
	}
	return d, mistakes
}

// mistaken returns the error of a rule that cannot be compiled for the rows of an event.
func mistaken(mistakes []ruleMistake) error {
	if len(mistakes) == 0 {
		return nil
	}
	texts := make([]string, len(mistakes))
	for i, m := range mistakes {
		texts[i] = m.text
	}
	return errors.New(strings.Join(texts, "; "))
}

// CheckRules checks rules that ParseRules could read against the present tables. versions is Config.Versions, and may
// be nil. The error is views.Problems.
func CheckRules(rules []*Rule, tables []*row.Schema, versions func(oid uint32) []*row.Schema) error {
	known := map[string]tableVersions{}
	var names []string
	for _, s := range tables {
		v := tableVersions{then: s}
		if versions != nil {
			v.all = versions(s.OID)
		}
		known[s.QualifiedName()] = v
		names = append(names, s.QualifiedName())
	}
	slices.Sort(names)
	var l diag.List
	for _, r := range rules {
		note := func(mistakes []ruleMistake) {
			for _, m := range mistakes {
				l.Addf(r.file, m.line, "%s", m.text)
			}
		}
		missing := func(line int, table string) {
			note([]ruleMistake{{line, fmt.Sprintf("table %s is not captured%s; source.tables names those that are", table, diag.Suggestion(table, names))}})
		}
		if v, ok := known[r.Table]; ok {
			_, mistakes := r.compile(v)
			note(mistakes)
		} else if r.Table != "" {
			missing(r.line, r.Table)
		}
		for _, w := range r.with {
			if v, ok := known[w.table]; ok {
				_, mistakes := w.compile(v)
				note(mistakes)
			} else if w.table != "" {
				missing(w.line, w.table)
			}
		}
	}
	return diag.Err[views.Problems](l)
}
