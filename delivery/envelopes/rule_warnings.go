package envelopes

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// Warnings returns the expressions that compile for the present tables, but may not do what was meant. CheckRules
// reports those that do not compile.
func (r *Rule) Warnings(tables []*row.Schema) views.Problems {
	return problemsOf(r.file, r.programs(tables), warningsOf)
}

// Refusals returns the comparisons of the rule that cannot give the result of SQL. A rule in force compares their texts.
// It also returns where the rule would send a column that is row.Column.Secret.
func (r *Rule) Refusals(tables []*row.Schema) views.Problems {
	return problemsOf(r.file, r.programs(tables), func(p *program) []ruleMistake { return slices.Concat(p.refusals, p.secrets) })
}

func (r *Rule) programs(tables []*row.Schema) (programs []*program) {
	for _, s := range tables {
		if s.QualifiedName() == r.Table {
			c, _ := r.compile(tableVersions{then: s})
			programs = c.data.appendPrograms(append(programs, c.when, c.subject))
		}
		for _, w := range r.with {
			if s.QualifiedName() == w.table {
				data, _ := w.compile(tableVersions{then: s})
				programs = data.appendPrograms(programs)
			}
		}
	}
	return programs
}

func (d *compiledData) appendPrograms(programs []*program) []*program {
	programs = append(programs, d.program)
	for _, member := range d.members {
		programs = member.appendPrograms(programs)
	}
	return programs
}

// Warnings returns the expressions of a compiled fold that may not do what was meant.
func (f *Fold) Warnings() views.Problems {
	var programs []*program
	for _, typ := range slices.Sorted(maps.Keys(f.cases)) {
		for _, a := range f.cases[typ].set {
			programs = append(programs, a.program)
		}
	}
	return problemsOf(f.file, programs, warningsOf)
}

// Refusals returns the cases whose expressions can get data of another version than they are written for.
func (f *Fold) Refusals() (refusals views.Problems) {
	if f.contracts == nil {
		return nil
	}
	for _, t := range f.contracts.Types() {
		c := f.cases[t.Name]
		if c == nil || len(t.Versions) < 2 || !slices.ContainsFunc(c.set, func(a *assignment) bool { return strings.Contains(a.text, "data") }) {
			continue
		}
		err := fmt.Errorf("the type has %d versions, and events are read as they were written; "+
			"name the version that the expressions are written for, as in version: %[1]d", len(t.Versions))
		if c.version != 0 {
			err = t.Gives(c.version)
		}
		if err != nil {
			refusals = append(refusals, views.Problem{File: f.file, Line: c.line, Text: fmt.Sprintf("on.%s: %v", t.Name, err)})
		}
	}
	return refusals
}

func warningsOf(p *program) []ruleMistake { return p.warnings }

// problemsOf returns some mistakes of a file's programs. It skips nil programs.
func problemsOf(file string, programs []*program, mistakes func(*program) []ruleMistake) (problems views.Problems) {
	for _, p := range programs {
		if p == nil {
			continue
		}
		for _, w := range mistakes(p) {
			problems = append(problems, views.Problem{File: file, Line: w.line, Text: w.text})
		}
	}
	return problems
}
