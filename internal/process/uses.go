package process

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/views"
)

// Use is something outside of a definition that it depends on. One of Service, Function and Emits is set.
type Use struct {
	Line      int
	Service   string
	Function  string
	Arguments []string // of the function
	Emits     string   // an event type
	Elsewhere bool     // the event is appended to another stream
	Category  string   // of that stream; "" if only evaluation shows it
}

// Problemf returns a problem in a line of the definition's file; 0 is the line at which the process begins.
func (p *Process) Problemf(line int, format string, args ...any) views.Problem {
	return views.Problem{File: p.file, Line: max(line, p.line), Text: fmt.Sprintf(format, args...)}
}

// TakesLocks reports whether instances take locks.
func (p *Process) TakesLocks() bool { return p.locks != nil }

// Uses returns the services, functions and emitted types of the definition.
func (p *Process) Uses() (all []Use) {
	for _, s := range p.allStates() {
		if s.do != nil {
			all = slices.Concat(all, s.do.uses(), s.do.undo.uses())
		}
		for _, r := range s.reactions() {
			all = append(all, (&action{line: r.line, emit: r.emit}).uses()...)
		}
	}
	return append(all, (&action{emit: slices.Concat(p.endings[Completed].emit, p.endings[Undone].emit)}).uses()...)
}

func (a *action) uses() (all []Use) {
	switch {
	case a == nil:
		return nil
	case a.http != nil:
		return []Use{{Line: a.line, Service: a.http.service}}
	case a.sql != nil:
		use := Use{Line: a.line, Function: a.sql.function, Arguments: []string{}}
		if a.sql.with != nil {
			for _, m := range a.sql.with.members {
				use.Arguments = append(use.Arguments, m.name)
			}
		}
		return []Use{use}
	}
	for _, e := range a.emit {
		use := Use{Line: a.line, Emits: e.typ}
		if e.to != nil {
			use.Elsewhere, use.Category = true, e.to.category
		}
		all = append(all, use)
	}
	return all
}

// Warnings returns what is valid, but probably not intended.
func (p *Process) Warnings() (all []views.Problem) {
	all = slices.Clone(p.warnings)
	used := p.rowColumns()
	for _, source := range p.rows {
		if !slices.ContainsFunc(used, func(c *rowColumn) bool { return c.source == source }) {
			all = append(all, p.Problemf(source.line, "no call uses rows.%s; remove it", source.name))
		}
	}
	for _, s := range p.allStates() {
		all = append(all, p.siblingWarnings(s)...)
		if len(s.after) == 0 && s.next == "" && s.group == nil {
			all = append(all, p.Problemf(s.line, `%s has no timer, so an instance can wait there unnoticed; add "after"`, s.name))
		}
		if s.do == nil {
			continue
		}
		for _, column := range s.do.undoNeeds() {
			all = append(all, p.Problemf(s.do.undo.line,
				"the undo of %s uses state.%s, which only the answer has; without an answer it is null", s.name, column))
		}
	}
	return all
}

// siblingWarnings reports the members of a group that use a column which another member keeps.
func (p *Process) siblingWarnings(group *state) (all []views.Problem) {
	for _, keeper := range group.members {
		kept := slices.Clone(keeper.do.keep)
		for _, r := range keeper.reactions() {
			kept = append(kept, r.set...)
		}
		for _, a := range kept {
			for _, m := range group.members {
				if m != keeper && (m.do.reads(a.column) || m.when != nil && slices.Contains(m.when.columns, a.column)) {
					all = append(all, p.Problemf(m.line, "%s uses state.%s, which %s sets only after both have begun; move %s behind %s",
						m.name, a.column, keeper.name, m.name, group.name))
				}
			}
		}
	}
	return all
}

// undoNeeds returns the columns that the step keeps from its answer and that its undo uses.
func (s *step) undoNeeds() (columns []string) {
	for _, kept := range s.keep {
		if s.undo != nil && s.undo.reads(kept.column) {
			columns = append(columns, kept.column)
		}
	}
	return columns
}

// reads reports whether the action uses a column.
func (a *action) reads(column string) bool {
	switch {
	case a.http != nil:
		return slices.Contains(a.http.path.columns, column) || a.http.body.reads(column)
	case a.sql != nil:
		return a.sql.with.reads(column)
	}
	return slices.ContainsFunc(a.emit, func(e *emission) bool {
		return e.data.reads(column) || e.to != nil && slices.Contains(e.to.columns, column)
	})
}

func (t *template) reads(column string) bool {
	return t != nil && (t.value != nil && slices.Contains(t.value.columns, column) ||
		t.row != nil && slices.Contains(t.row.source.key.columns, column) ||
		slices.ContainsFunc(t.members, func(m member) bool { return m.reads(column) }))
}
