package domain

import (
	"maps"
	"slices"

	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/views"
)

// Warnings returns the expressions that compile for the present tables, but may not do what was meant. CheckRules
// reports those that do not compile.
func (r *Rule) Warnings(tables []*row.Schema) (warnings views.Problems) {
	var programs []*program
	for _, s := range tables {
		if s.QualifiedName() == r.Table {
			c, _ := r.compile(s, nil)
			programs = c.data.appendPrograms(append(programs, c.when, c.subject))
		}
		for _, w := range r.with {
			if s.QualifiedName() == w.table {
				data, _ := w.compile(s, nil)
				programs = data.appendPrograms(programs)
			}
		}
	}
	return warningsOf(r.file, programs)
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
	return warningsOf(f.file, programs)
}

// warningsOf returns the warnings of a file's programs. It skips nil programs.
func warningsOf(file string, programs []*program) (warnings views.Problems) {
	for _, p := range programs {
		if p == nil {
			continue
		}
		for _, w := range p.warnings {
			warnings = append(warnings, views.Problem{File: file, Line: w.line, Text: w.text})
		}
	}
	return warnings
}
