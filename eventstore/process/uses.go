package process

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/diag"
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
func (p *Process) Problemf(line int, format string, args ...any) diag.Problem {
	return diag.Problem{File: p.File, Line: max(line, p.Line), Text: fmt.Sprintf(format, args...)}
}

// TakesLocks reports whether instances take locks.
func (p *Process) TakesLocks() bool { return p.Locks != nil }

// Uses returns the services, functions and emitted types of the definition.
func (p *Process) Uses() (all []Use) {
	for _, s := range p.AllStates() {
		if s.Do != nil {
			all = slices.Concat(all, s.Do.uses(), s.Do.Undo.uses())
		}
		for _, r := range s.Reactions() {
			all = append(all, (&Action{Line: r.Line, Emit: r.Emit}).uses()...)
		}
	}
	return append(all, (&Action{Emit: slices.Concat(p.Endings[Completed].Emit, p.Endings[Undone].Emit)}).uses()...)
}

// MayCall reports whether a step calls a service. Every step of a process in Go may.
func (p *Process) MayCall(step, service string) bool {
	return p.code != nil || slices.ContainsFunc(p.AllStates(), func(s *State) bool {
		return s.Name == step && s.Do != nil && s.Do.HTTP != nil && s.Do.HTTP.Service == service
	})
}

func (a *Action) uses() (all []Use) {
	switch {
	case a == nil:
		return nil
	case a.HTTP != nil:
		return []Use{{Line: a.Line, Service: a.HTTP.Service}}
	case a.SQL != nil:
		use := Use{Line: a.Line, Function: a.SQL.Function, Arguments: []string{}}
		if a.SQL.With != nil {
			for _, m := range a.SQL.With.Members {
				use.Arguments = append(use.Arguments, m.Name)
			}
		}
		return []Use{use}
	}
	for _, e := range a.Emit {
		use := Use{Line: a.Line, Emits: e.Type}
		if e.To != nil {
			use.Elsewhere, use.Category = true, e.To.Category
		}
		all = append(all, use)
	}
	return all
}

// Warnings returns what is valid, but probably not intended.
func (p *Process) Warnings() (all []diag.Problem) {
	all = slices.Clone(p.ExpressionWarnings)
	used := p.rowColumns()
	for _, source := range p.Rows {
		if !slices.ContainsFunc(used, func(c *RowColumn) bool { return c.Source == source }) {
			all = append(all, p.Problemf(source.Line, "no call uses rows.%s; remove it", source.Name))
		}
	}
	for _, s := range p.AllStates() {
		all = append(all, p.siblingWarnings(s)...)
		if len(s.After) == 0 && s.Next == "" && s.Group == nil {
			all = append(all, p.Problemf(s.Line, `%s has no timer, so an instance can wait there unnoticed; add "after"`, s.Name))
		}
		if s.Do == nil {
			continue
		}
		for _, column := range s.Do.undoNeeds() {
			all = append(all, p.Problemf(s.Do.Undo.Line,
				"the undo of %s uses state.%s, which only the answer has; without an answer it is null", s.Name, column))
		}
	}
	return all
}

// siblingWarnings reports the members of a group that use a column which another member keeps.
func (p *Process) siblingWarnings(group *State) (all []diag.Problem) {
	for _, keeper := range group.Members {
		kept := slices.Clone(keeper.Do.Keep)
		for _, r := range keeper.Reactions() {
			kept = append(kept, r.Set...)
		}
		for _, a := range kept {
			for _, m := range group.Members {
				if m != keeper && (m.Do.reads(a.Column) || m.When != nil && slices.Contains(m.When.Columns, a.Column)) {
					all = append(all, p.Problemf(m.Line, "%s uses state.%s, which %s sets only after both have begun; move %s behind %s",
						m.Name, a.Column, keeper.Name, m.Name, group.Name))
				}
			}
		}
	}
	return all
}

// undoNeeds returns the columns that the step keeps from its answer and that its undo uses.
func (s *Step) undoNeeds() (columns []string) {
	for _, kept := range s.Keep {
		if s.Undo != nil && s.Undo.reads(kept.Column) {
			columns = append(columns, kept.Column)
		}
	}
	return columns
}

// reads reports whether the action uses a column.
func (a *Action) reads(column string) bool {
	switch {
	case a.HTTP != nil:
		return slices.Contains(a.HTTP.Path.Columns, column) || a.HTTP.Body.reads(column)
	case a.SQL != nil:
		return a.SQL.With.reads(column)
	}
	return slices.ContainsFunc(a.Emit, func(e *Emission) bool {
		return e.Data.reads(column) || e.To != nil && slices.Contains(e.To.Columns, column)
	})
}

func (t *Template) reads(column string) bool {
	return t != nil && (t.Value != nil && slices.Contains(t.Value.Columns, column) ||
		t.Row != nil && slices.Contains(t.Row.Source.Key.Columns, column) ||
		slices.ContainsFunc(t.Members, func(m Member) bool { return m.reads(column) }))
}
