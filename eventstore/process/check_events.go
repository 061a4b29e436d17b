package process

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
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
func (p *Process) CheckEvents(tables []*row.Schema) (all []diag.Problem) {
	reported := map[*Expression]bool{} // states share reactions, and types a key
	for _, typ := range p.Types() {
		of := findTableEvent(tables, typ)
		if of == nil {
			continue
		}
		for _, e := range p.readersOf(typ) {
			problems := p.checkData(e, of)
			if problems != nil && !reported[e] {
				all, reported[e] = append(all, problems...), true
			}
		}
		if typ == p.Start {
			all = append(all, p.checkFilled(func(column string) error {
				_, err := FindColumn(of.table, column)
				return err
			})...)
		}
	}
	return all
}

// Refusals returns the keys and comparisons that treat the columns of tables otherwise than SQL does, and
// the expressions that read a column that is row.Column.Secret.
func (p *Process) Refusals(tables []*row.Schema) (all []diag.Problem) {
	for _, typ := range p.Types() {
		of := findTableEvent(tables, typ)
		if of == nil {
			continue
		}
		if e := cmp.Or(p.Keys[typ], p.Keys[""]); e != nil {
			all = append(all, p.checkKeyType(e, of)...)
		}
		for _, e := range p.readersOf(typ) {
			all = append(all, p.checkComparisons(e, "data", of.table)...)
			for _, path := range e.MemberPaths("data") {
				if len(path) > 1 && of.secret(path[1]) != nil {
					all = append(all, p.Problemf(e.Line, "%s: %v", e.What, of.secret(path[1])))
				}
			}
		}
		if typ == p.Start {
			all = append(all, p.checkComparedState(of.table)...)
			all = append(all, p.checkFilled(of.secret)...)
		}
	}
	return slices.Compact(all) // types share a key, and states share reactions
}

// secret returns an error if the events lack a column because it is a secret.
func (of *tableEvent) secret(column string) error {
	if at := of.table.Column(column); at >= 0 && of.table.Columns[at].Secret {
		return row.SecretError(column)
	}
	return nil
}

// readersOf returns the expressions that see the data of an event type.
func (p *Process) readersOf(typ string) []*Expression {
	all := []*Expression{p.Keys[""], p.Keys[typ]}
	for _, s := range p.States {
		for _, r := range s.On[typ] {
			all = append(all, r.When, r.Reason, r.Stuck)
			for _, a := range r.Set {
				all = append(all, a.Value)
			}
			for _, e := range r.Emit {
				all = append(append(all, e.To), e.Data.expressions()...)
			}
		}
	}
	return slices.DeleteFunc(all, func(e *Expression) bool { return e == nil })
}

// expressions returns the expressions of a template, which may be nil.
func (t *Template) expressions() (all []*Expression) {
	if t == nil {
		return nil
	}
	for _, m := range t.Members {
		all = append(all, m.expressions()...)
	}
	return append(all, t.Value)
}

// alternative matches an expression that may read other members for other events.
var alternative = regexp.MustCompile(`\b(has|coalesce)\(|\?`)

// checkData reports the members that an expression reads and the event of a table does not have.
func (p *Process) checkData(e *Expression, of *tableEvent) (all []diag.Problem) {
	for _, path := range e.MemberPaths("data") {
		switch always := !alternative.MatchString(e.Text); {
		case len(path) == 0:
		case always && !slices.Contains(changeMembers, path[0]):
			all = append(all, p.Problemf(e.Line, "%s: the data of %s has no %q; write data.%s.%s", e.What, of.typ, path[0], of.row, strings.Join(path, ".")))
		case len(path) == 1, path[0] != "after" && path[0] != "before":
		case always && path[0] == of.null:
			all = append(all, p.Problemf(e.Line, "%s: data.%s is null in %s; write data.%s.%s", e.What, of.null, of.typ, of.row, strings.Join(path[1:], ".")))
		case always || e != p.Keys[""]: // one key may serve several tables
			if _, err := FindColumn(of.table, path[1]); err != nil {
				all = append(all, p.Problemf(e.Line, "%s: %v", e.What, err))
			}
		}
	}
	return all
}

// checkKeyType reports a key that is a column whose equal values can have different texts. Equal numbers are one key.
func (p *Process) checkKeyType(e *Expression, of *tableEvent) []diag.Problem {
	if e.Root != "data" || len(e.Path) != 2 || e.Path[0] != "after" && e.Path[0] != "before" {
		return nil
	}
	at := of.table.Column(e.Path[1])
	if at < 0 {
		return nil // checkData reports it
	}
	t := &of.table.Columns[at].Type
	if t.Class == row.Numeric || t.Class == row.Float || sqlvalue.HasOneText(t) {
		return nil
	}
	fix := "use a column of another type"
	if t.Class == row.String && !sqlvalue.IsPadded(t) {
		fix = "to ignore case, write lower(" + e.Text + ")"
	}
	return []diag.Problem{p.Problemf(e.Line, "%s: equal values of %s (%s) can look different, and then name different instances; %s",
		e.What, e.Path[1], t.Name, fix)}
}

// checkFilled reports the first use of each column that neither the starting row nor the definition fills.
func (p *Process) checkFilled(lacks func(column string) error) (all []diag.Problem) {
	missing := map[string]error{}
	for _, c := range p.Columns {
		if err := lacks(c.Name); err != nil && !slices.Contains(changeMembers, c.Name) && (c.Name != "fence" || p.Locks == nil) {
			missing[c.Name] = err
		}
	}
	states := p.AllStates()
	for _, s := range states {
		var sets []*Assignment
		if s.Do != nil {
			sets = slices.Clone(s.Do.Keep)
		}
		for _, r := range s.Reactions() {
			sets = append(sets, r.Set...)
		}
		for _, a := range sets {
			delete(missing, a.Column)
		}
	}
	for _, column := range slices.Sorted(maps.Keys(missing)) {
		if at := slices.IndexFunc(states, func(s *State) bool { return s.reads(column) }); at >= 0 {
			all = append(all, p.Problemf(states[at].Line, `%s uses state.%s, which is always null: %v, and no "set" or "keep" fills it`,
				states[at].Name, column, missing[column]))
		}
	}
	return all
}

// reads reports whether the condition, the action or the undo of a state uses a column.
func (s *State) reads(column string) bool {
	return s.When != nil && slices.Contains(s.When.Columns, column) ||
		s.Do != nil && (s.Do.reads(column) || s.Do.Undo != nil && s.Do.Undo.reads(column))
}
