// Package rules applies the access section of a view to the claims of an end user.
//
// The first rule whose when is true yields a Grant: conditions that select documents, and the fields that are visible
// in them. A condition without a value selects none. Without such a rule the user reads nothing. An earlier rule whose
// when has no result might be the user's, so the grant has only what that rule grants, too.
//
// Package views reads and checks the section. The callers pass every document through Grant.Matches and Grant.Project.
//
// A ClaimsStore composes the claims that come from a view.
package rules

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/views"
)

// Set has the compiled rules of one view. It is immutable. A nil Set has no rules.
type Set struct {
	declared []views.Rule
	rules    []rule
}

type rule struct {
	views.Rule
	when    *expression // nil always holds
	visible *pathTree

	rows         []comparison      // a document must meet all of them
	any          [][]comparison    // if there are any, it must also meet all of one list
	alternatives [][]views.RuleRow // see views.Rule.Alternatives
}

// comparison is a compiled views.RuleRow.
type comparison struct {
	field string
	*expression
}

func compileRows(rows []views.RuleRow) (compiled []comparison) {
	for _, condition := range rows {
		compiled = append(compiled, comparison{condition.Field, compile(condition.Expression)})
	}
	return compiled
}

// New compiles the rules that views.Definition.Rules has returned. It returns nil if the list is empty.
func New(declared []views.Rule) *Set {
	if len(declared) == 0 {
		return nil
	}
	s := &Set{declared: declared}
	for _, d := range declared {
		r := rule{Rule: d, visible: newPathTree(d.AllFields, d.Fields), rows: compileRows(d.Rows), alternatives: d.Alternatives()}
		if d.When != "" {
			r.when = compile(d.When)
		}
		if d.Choice != nil {
			r.rows = compileRows(d.Choice.Rows)
			for _, alternative := range d.Choice.Any {
				r.any = append(r.any, compileRows(alternative))
			}
		}
		s.rules = append(s.rules, r)
	}
	return s
}

// Declared returns the rules that the set was compiled from. They must not be changed.
func (s *Set) Declared() []views.Rule {
	if s == nil {
		return nil
	}
	return s.declared
}

// Grant returns the grant of the first rule that applies to the claims. It reports false if no rule does. served is the
// definition of the documents that are read, which may be older than the rules.
func (s *Set) Grant(served *views.View, claims map[string]any) (*Grant, bool) {
	g := s.Explain(served, claims, func(string, error) {})
	return g, g != nil
}

// Explain is like Grant, but calls skipped for each earlier rule, with the reason. It returns nil if no rule applies.
func (s *Set) Explain(served *views.View, claims map[string]any, skipped func(rule string, reason error)) *Grant {
	if s == nil {
		return nil
	}
	var limits []*rule
	for i := range s.rules {
		r := &s.rules[i]
		switch reason := r.checkWhen(claims); {
		case !r.hasRows():
			skipped(r.Name, errNoRows)
			return nil
		case errors.Is(reason, errFalse):
			skipped(r.Name, reason)
		case reason != nil:
			skipped(r.Name, fmt.Errorf("%w, so %w", reason, ErrUndecided))
			limits = append(limits, r)
		case r.GrantsNothing():
			return r.grant(served, claims)
		default:
			for _, limit := range limits {
				if r = r.within(limit); len(r.any) > alternativesMax || !r.AllFields && len(r.Fields) == 0 {
					skipped(r.Name, fmt.Errorf("it cannot be limited to what rule %s grants", limit.Name))
					return nil
				}
			}
			return r.grant(served, claims)
		}
	}
	return nil
}

// alternativesMax bounds the alternatives of a rule within others.
const alternativesMax = 64

// ErrUndecided means that it is not known whether a rule is for the user.
var ErrUndecided = errors.New("it limits the later rules")

var (
	errFalse   = errors.New("when is false")
	errNotBool = errors.New("when is neither true nor false")
	errNoRows  = errors.New("it has no rows")
)

// within returns the rule without the documents, fields and history that another rule does not grant.
func (r rule) within(limit *rule) *rule {
	r.History = r.History && limit.History
	if !limit.AllFields {
		r.AllFields, r.Fields = false, slices.DeleteFunc(slices.Concat(r.Fields, limit.Fields), func(path string) bool {
			return !r.visible.covers(path) || !limit.visible.covers(path)
		})
		r.visible = newPathTree(false, r.Fields)
	}
	r.rows, r.alternatives = joined(r.rows, limit.rows), slices.Concat(r.alternatives, limit.alternatives)
	if own := r.any; len(own) == 0 {
		r.any = limit.any
	} else if len(limit.any) > 0 {
		r.any = nil
		for _, rows := range own {
			for _, others := range limit.any {
				r.any = append(r.any, joined(rows, others))
			}
		}
	}
	return &r
}

// joined returns the comparisons of a, and those of b that a lacks.
func joined(a, b []comparison) []comparison {
	return slices.Concat(a, slices.DeleteFunc(slices.Clone(b), func(c comparison) bool {
		return slices.ContainsFunc(a, func(own comparison) bool { return own.field == c.field && own.source == c.source })
	}))
}

// grant returns what the rule grants to the claims.
func (r *rule) grant(served *views.View, claims map[string]any) *Grant {
	g := &Grant{rule: r}
	for _, rows := range r.alternatives {
		if list := served.SharedList(rows); list != "" {
			g.empty = fmt.Errorf("different elements of the list %s could meet its conditions", list)
		}
	}
	g.conditions, g.empty = g.evaluate(r.rows, served, claims)
	if len(r.any) > 0 {
		g.addAlternatives(served, claims)
	}
	return g
}

// hasRows reports whether the rule states its documents. Each rule of views.Parse does.
func (r *rule) hasRows() bool {
	if r.Choice == nil {
		return len(r.rows) > 0 || r.AllRows
	}
	return len(r.any) > 0 && !slices.ContainsFunc(r.any, func(rows []comparison) bool { return len(rows) == 0 })
}

// evaluate returns a condition for each comparison, and the reason if one of them has no values. In an empty grant none
// has values. It also records a field that the served definition lacks, and a list that is too long.
func (g *Grant) evaluate(rows []comparison, served *views.View, claims map[string]any) ([]Condition, error) {
	conditions, reason := make([]Condition, len(rows)), g.empty
	for i, e := range rows {
		if served.RuleType(e.field) == nil && g.missing == "" {
			g.missing = e.field
		}
		conditions[i] = newCondition(served, e.field)
		if reason == nil {
			reason = e.fill(&conditions[i], served, claims)
		}
	}
	if errors.Is(reason, errTooMany) {
		g.excess = reason
	}
	return conditions, reason
}

// addAlternatives adds the alternatives of the rule that have values. The grant is empty if none has.
func (g *Grant) addAlternatives(served *views.View, claims map[string]any) {
	kept := make([][]Condition, 0, len(g.rule.any))
	for _, rows := range g.rule.any {
		if conditions, reason := g.evaluate(rows, served, claims); reason == nil {
			kept = append(kept, conditions)
		} else if !slices.Contains(g.dropped, reason.Error()) {
			g.dropped = append(g.dropped, reason.Error())
		}
	}
	switch len(kept) {
	case 0:
		g.conditions = append(g.conditions, newCondition(served, g.rule.any[0][0].field))
		g.empty = errors.New(strings.Join(g.dropped, ", and "))
	case 1:
		g.conditions = append(g.conditions, kept[0]...)
	default:
		g.conditions = append(g.conditions, Condition{Any: kept})
	}
}

// checkWhen returns nil if when is true, errFalse if it is false, and otherwise why it has no result.
func (r *rule) checkWhen(claims map[string]any) error {
	if r.when == nil {
		return nil
	}
	switch holds, err := r.when.eval(claims); {
	case err != nil || holds == types.True:
		return err
	case holds == types.False:
		return errFalse
	}
	return errNotBool
}

// expression is CEL over user.
type expression struct {
	source  string
	text    string // on one line
	program *expr.Program
	claims  []string // the paths that it reads
	err     error    // why program is nil; views.Parse reports that, too
}

func compile(text string) *expression {
	e := &expression{source: text, text: strings.Join(strings.Fields(text), " ")}
	var problems []expr.Problem
	if e.program, problems = expr.CompileRule(text); e.program == nil {
		e.err = fmt.Errorf("%s is not valid: %v", e.text, problems)
	}
	e.claims = expr.ClaimPaths(e.program)
	return e
}

func (e *expression) eval(claims map[string]any) (ref.Val, error) {
	if e.err != nil {
		return nil, e.err
	}
	result, err := e.program.Eval(expr.Claims(claims))
	if name := result.Undecided(err); name != "" {
		return nil, fmt.Errorf("%s is missing or has another type", name)
	}
	if err == nil {
		return result.Value, nil
	}
	if !expr.IsMissing(err) {
		return nil, fmt.Errorf("%s has failed: %w", e.text, err)
	}
	_, name, _ := strings.Cut(err.Error(), ": ")
	if strings.Contains(e.text, "user."+name) {
		return nil, fmt.Errorf("user.%s is absent", name)
	}
	return nil, fmt.Errorf("%s in %s is absent", name, e.text)
}

// fill sets the values of a condition, or returns the reason why it has none.
func (e *expression) fill(c *Condition, served *views.View, claims map[string]any) error {
	result, err := e.eval(claims)
	if err != nil {
		return err
	}
	t := served.RuleType(c.Field)
	values, err := valuesOf(result, t, views.RuleWidth(t))
	if err == nil {
		err = c.setValues(values)
	}
	if err != nil {
		return fmt.Errorf("%s %w", e.text, err)
	}
	return nil
}
