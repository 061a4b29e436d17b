package views

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// Rule is one entry of a view's access section. It grants end users some documents and some of their fields.
type Rule struct {
	Name      string
	When      string    // a CEL condition over user; "" always holds
	AllRows   bool      // the rule grants every document
	Rows      []RuleRow // otherwise those that meet all of these
	AllFields bool      // the rule shows every field
	Fields    []string  // otherwise these paths
	History   bool      // the rule also grants the earlier states of its documents

	// Choice replaces Rows in a rule with alternatives. A rule without AllRows and Rows grants nothing by itself.
	Choice *RuleChoice `json:",omitempty"`
}

// RuleChoice selects the documents that meet all of Rows, and all conditions of one element of Any.
type RuleChoice struct {
	Rows []RuleRow
	Any  [][]RuleRow // a nested any is multiplied out
}

// Compared returns every condition of the rule, also those of its alternatives.
func (r *Rule) Compared() []RuleRow {
	if r.Choice == nil {
		return r.Rows
	}
	return slices.Concat(r.Choice.Rows, slices.Concat(r.Choice.Any...))
}

// Alternatives returns lists of conditions. The rule grants the documents that meet all conditions of one list.
func (r *Rule) Alternatives() (lists [][]RuleRow) {
	if r.Choice == nil {
		return [][]RuleRow{r.Rows}
	}
	for _, alternative := range r.Choice.Any {
		lists = append(lists, slices.Concat(r.Choice.Rows, alternative))
	}
	return lists
}

// RuleRow is one condition of a rule: the field has one of the values of the expression.
type RuleRow struct {
	Field      string // a path of the document
	Expression string // CEL over user
}

// Rules returns the rules of the access section, in their order. It returns nil if the view has no such section, or if
// Parse has found a mistake in it.
//
// A View has no rules, because it may be compiled from the text that a generation has stored. They are not part of its
// Hash, Source or Outline; only View.Prepared is.
func (d *Definition) Rules() []Rule {
	if d.rules == nil || d.rules.broken {
		return nil
	}
	var list []Rule
	for _, def := range d.rules.list {
		r := Rule{Name: def.name.text, AllRows: def.allRows, AllFields: def.allFields, History: def.history}
		if def.when != nil {
			r.When = def.when.text
		}
		if rows := def.selection; rows.Any == nil {
			r.Rows = slices.Clone(rows.Rows)
		} else {
			r.Choice = &RuleChoice{Rows: slices.Clone(rows.Rows)}
			for _, alternative := range rows.Any {
				r.Choice.Any = append(r.Choice.Any, slices.Clone(alternative))
			}
		}
		for _, path := range def.fields {
			r.Fields = append(r.Fields, path.text)
		}
		list = append(list, r)
	}
	return list
}

// RulesOutline lists the statements of rules, as View.Outline does for the rest of a definition. The first line has the
// order of the rules.
func RulesOutline(rules []Rule) []Line {
	if len(rules) == 0 {
		return nil
	}
	var names []string
	for _, r := range rules {
		names = append(names, r.Name)
	}
	o := outliner{}
	o.add("access", strings.Join(names, ", "))
	for _, r := range rules {
		prefix := "access." + r.Name + "."
		if r.When != "" {
			o.add(prefix+"when", oneLine(r.When))
		}
		if r.AllRows {
			o.add(prefix+"rows", "all")
		}
		o.ruleRows(prefix+"rows.", cmp.Or(r.Choice, &RuleChoice{Rows: r.Rows}))
		if r.AllFields {
			o.add(prefix+"fields", "all")
		} else {
			o.add(prefix+"fields", "["+strings.Join(r.Fields, ", ")+"]")
		}
		if r.History {
			o.add(prefix+"history", "true")
		}
	}
	return o.lines
}

// ruleRows adds a line for each condition, and one for each alternative.
func (o *outliner) ruleRows(prefix string, rows *RuleChoice) {
	for _, condition := range rows.Rows {
		o.add(prefix+condition.Field, oneLine(condition.Expression))
	}
	for i, alternative := range rows.Any {
		var pairs []string
		for _, condition := range alternative {
			pairs = append(pairs, condition.Field+": "+oneLine(condition.Expression))
		}
		o.add(fmt.Sprintf("%sany[%d]", prefix, i), "{"+strings.Join(pairs, ", ")+"}")
	}
}

// RuleType returns the type of the values that a rule compares at a path; for a list, that of its elements. It returns
// nil if documents have no such field, or if rules cannot compare its type.
func (v *View) RuleType(path string) *row.Type {
	f := fieldAt(v.fields, path)
	if !isLeaf(f) {
		return nil
	}
	switch t := f.Type.Element(); t.Class {
	case row.String, row.Enum, row.Int, row.Bool, row.UUID:
		return t
	}
	return nil
}

// RuleEquality returns the equality by which the rules of a view compare the values of a RuleType, which may be nil.
func RuleEquality(t *row.Type) sqlvalue.Equality {
	if t == nil {
		return sqlvalue.Same
	}
	equality, err := sqlvalue.EqualityOf(t)
	if err != nil {
		return sqlvalue.Same // this grants the least, and the compiler refuses such a rule
	}
	return equality
}

// RuleWidth returns the number of characters to which the rules of a view pad the values of a RuleType, or 0.
func RuleWidth(t *row.Type) int {
	const oidChar = 1042
	if t == nil || t.OID != oidChar && !sqlvalue.IsPadded(t) {
		return 0
	}
	return max(0, int(t.Mod)-4)
}

// FiltersExactly reports whether a search filter on a path finds the documents that the condition of a rule selects.
func (v *View) FiltersExactly(path string) bool {
	return v.RuleType(path) != nil && v.inexactOption(path) == ""
}

// fieldAt returns the field at a path, or nil.
func fieldAt(fields []Field, path string) *Field {
	name, tail, nested := cutPath(path)
	i := slices.IndexFunc(fields, func(f Field) bool { return f.Name == name })
	switch {
	case i < 0:
		return nil
	case nested:
		return fieldAt(fields[i].Children, tail)
	}
	return &fields[i]
}
