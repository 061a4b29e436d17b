package envelopes

import (
	"cmp"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/views"
)

// Rule declares an event that follows from changes of a table. See docs/events/derived-events.md for how it is written.
type Rule struct {
	// Event is the type of the event that the rule makes, and Version the version of its data. 0 is the
	// newest that is declared, or 1.
	Event   string
	Version int
	// Name distinguishes the rule from others that make the same type from the same table. Default: the type.
	Name string
	// Table is the table whose changes the rule applies to, and Ops are the kinds of changes.
	Table string
	Ops   []event.Op

	file    string
	line    int
	when    expression // empty: always
	subject expression // empty: that of the change
	data    template
	with    []*withRows

	bindings Bindings  // of the columns of Table; see History
	replaced []*Rule   // its predecessors; see History
	former   []string  // the tables that they read
	until    time.Time // of a predecessor: when it was replaced
}

// Tables returns the qualified names of the tables whose rows the rule reads.
func (r *Rule) Tables() []string {
	names := []string{r.Table}
	for _, w := range r.with {
		names = append(names, w.table)
	}
	return names
}

// String names the rule in messages: "rule order.shipped (events/shop.yaml:3)".
func (r *Rule) String() string { return "rule " + r.Name + " (" + place(r.file, r.line) + ")" }

// expression is a text in CEL and where it stands.
type expression struct {
	text string
	line int
}

// template is what data is made of: an expression, or an object of templates.
type template struct {
	name string // of the member; empty at the top
	expression
	object  bool
	members []template
}

// withRows are rows of another table that the same transaction wrote. They become a list in the data.
type withRows struct {
	name  string // of the list
	line  int
	table string
	on    []joined
	data  template // over "row"; empty: the whole row

	bindings Bindings // see Rule
	former   []string // see Rule
}

// joined is a column of the other table that must have the same value as a column of the rule's.
type joined struct {
	theirs, ours string
	line         int
}

// declared returns the rules with their versions. It checks that each makes a declared type and has a name of its own.
// The error is views.Problems.
func declared(rules []*Rule, registry *contracts.Registry) ([]*Rule, error) {
	var l diag.List
	named := map[[2]string]*Rule{}
	made := make([]*Rule, 0, len(rules))
	for _, given := range rules {
		r := *given
		addf := func(format string, args ...any) {
			l.Addf(r.file, r.line, format, args...)
		}
		if first := named[[2]string{r.Table, r.Name}]; first != nil {
			addf("%s has a rule %q already, in %s; give this one a name of its own, as in name: %s.again", r.Table, r.Name, place(first.file, first.line), r.Name)
		}
		named[[2]string{r.Table, r.Name}] = &r
		if registry != nil && len(registry.Types()) > 0 && r.Event != "" {
			if t, err := registry.Type(r.Event); err != nil {
				addf("%v", err)
			} else if r.Version == 0 {
				r.Version = t.Latest().Number
			} else if _, err := t.Version(r.Version); err != nil {
				addf("%v", err)
			}
		}
		r.Version = cmp.Or(r.Version, 1)
		made = append(made, &r)
	}
	return made, diag.Err[views.Problems](l)
}
