package process

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/views"
)

// changeMembers are the members of the data of a table's event.
var changeMembers = []string{"after", "before", "before_complete", "changed"}

// tableEvent is a type of the events of a table.
type tableEvent struct {
	typ   string
	table *row.Schema
	// row is the member of the data that has the row, and null the one that is always null, or "".
	row, null string
}

// findTableEvent returns the table whose changed rows have an event type, or nil.
func findTableEvent(tables []*row.Schema, typ string) *tableEvent {
	for _, table := range tables {
		switch typ {
		case event.Type(event.Insert, table), event.Type(event.Existing, table):
			return &tableEvent{typ, table, "after", "before"}
		case event.Type(event.Update, table):
			return &tableEvent{typ, table, "after", ""}
		case event.Type(event.Delete, table):
			return &tableEvent{typ, table, "before", "after"}
		}
	}
	return nil
}

// CheckEvents returns warnings about what the definition expects of the events of tables, and they do not have.
func (p *Process) CheckEvents(tables []*row.Schema) (all []views.Problem) {
	reported := map[*expression]bool{} // states share reactions, and types a key
	for _, typ := range p.Types() {
		of := findTableEvent(tables, typ)
		if of == nil {
			continue
		}
		for _, e := range p.readersOf(typ) {
			if problems := p.checkData(e, of); problems != nil && !reported[e] {
				all, reported[e] = append(all, problems...), true
			}
		}
		if typ == p.Start {
			all = append(all, p.checkFilled(of.table)...)
		}
	}
	return all
}

// readersOf returns the expressions that see the data of an event type.
func (p *Process) readersOf(typ string) []*expression {
	all := []*expression{p.keys[""], p.keys[typ]}
	for _, s := range p.states {
		for _, r := range s.on[typ] {
			all = append(all, r.when, r.reason, r.stuck)
			for _, a := range r.set {
				all = append(all, a.value)
			}
			for _, e := range r.emit {
				all = append(append(all, e.to), e.data.expressions()...)
			}
		}
	}
	return slices.DeleteFunc(all, func(e *expression) bool { return e == nil })
}

// expressions returns the expressions of a template, which may be nil.
func (t *template) expressions() (all []*expression) {
	if t == nil {
		return nil
	}
	for _, m := range t.members {
		all = append(all, m.expressions()...)
	}
	return append(all, t.value)
}

// alternative matches an expression that may read other members for other events.
var alternative = regexp.MustCompile(`\b(has|coalesce)\(|\?`)

// checkData reports the members that an expression reads and the event of a table does not have.
func (p *Process) checkData(e *expression, of *tableEvent) (all []views.Problem) {
	for _, path := range memberPaths(e, "data") {
		switch always := !alternative.MatchString(e.text); {
		case len(path) == 0:
		case always && !slices.Contains(changeMembers, path[0]):
			all = append(all, p.Problemf(e.line, "%s: the data of %s has no %q; write data.%s.%s", e.what, of.typ, path[0], of.row, strings.Join(path, ".")))
		case len(path) == 1, path[0] != "after" && path[0] != "before":
		case always && path[0] == of.null:
			all = append(all, p.Problemf(e.line, "%s: data.%s is null in %s; write data.%s.%s", e.what, of.null, of.typ, of.row, strings.Join(path[1:], ".")))
		case always || e != p.keys[""]: // one key may serve several tables
			if _, err := FindColumn(of.table, path[1]); err != nil {
				all = append(all, p.Problemf(e.line, "%s: %v", e.what, err))
			}
		}
	}
	return all
}

// checkFilled reports the first use of each column that neither the starting row nor the definition fills.
func (p *Process) checkFilled(table *row.Schema) (all []views.Problem) {
	missing := map[string]error{}
	for _, c := range p.columns {
		if _, err := FindColumn(table, c.Name); err != nil && !slices.Contains(changeMembers, c.Name) && (c.Name != "fence" || p.locks == nil) {
			missing[c.Name] = err
		}
	}
	states := p.allStates()
	for _, s := range states {
		var sets []*assignment
		if s.do != nil {
			sets = slices.Clone(s.do.keep)
		}
		for _, r := range s.reactions() {
			sets = append(sets, r.set...)
		}
		for _, a := range sets {
			delete(missing, a.column)
		}
	}
	for _, column := range slices.Sorted(maps.Keys(missing)) {
		if at := slices.IndexFunc(states, func(s *state) bool { return s.reads(column) }); at >= 0 {
			all = append(all, p.Problemf(states[at].line, `%s uses state.%s, which is always null: %v, and no "set" or "keep" fills it`,
				states[at].name, column, missing[column]))
		}
	}
	return all
}

// reads reports whether the condition, the action or the undo of a state uses a column.
func (s *state) reads(column string) bool {
	return s.when != nil && slices.Contains(s.when.columns, column) ||
		s.do != nil && (s.do.reads(column) || s.do.undo != nil && s.do.undo.reads(column))
}
