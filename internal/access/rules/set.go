// Package rules applies the access section of a view to the claims of an end user.
//
// The first rule that applies yields a Grant: conditions that select documents, and the fields that are visible in
// them. Without such a rule the user reads nothing. Whatever fails or is missing grants nothing.
//
// Package views reads and checks the section. The callers pass every document through Grant.Matches and Grant.Project.
package rules

import (
	"errors"
	"fmt"
	"strings"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/expr/userexpr"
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
	rows    []*expression
	visible *pathTree
}

// New compiles the rules that views.Definition.Rules has returned. It returns nil if the list is empty.
func New(declared []views.Rule) *Set {
	if len(declared) == 0 {
		return nil
	}
	s := &Set{declared: declared}
	for _, d := range declared {
		r := rule{Rule: d, visible: newPathTree(d.AllFields, d.Fields)}
		if d.When != "" {
			r.when = compile(d.When)
		}
		for _, condition := range d.Rows {
			r.rows = append(r.rows, compile(condition.Expression))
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
	for i := range s.rules {
		g, reason := s.rules[i].apply(served, claims)
		if reason == nil {
			return g
		}
		skipped(s.rules[i].Name, reason)
	}
	return nil
}

var (
	errFalse   = errors.New("when is false")
	errNotBool = errors.New("when is neither true nor false")
	errNoRows  = errors.New("it has no rows")
)

// apply returns the grant of a rule, or the reason why the rule does not apply.
func (r *rule) apply(served *views.View, claims map[string]any) (*Grant, error) {
	if r.when != nil {
		switch holds, err := r.when.eval(claims); {
		case err != nil:
			return nil, err
		case holds == types.False:
			return nil, errFalse
		case holds != types.True:
			return nil, errNotBool
		}
	}
	if len(r.rows) == 0 && !r.AllRows {
		return nil, errNoRows
	}
	g := &Grant{rule: r, conditions: make([]Condition, len(r.rows))}
	for i, e := range r.rows {
		result, err := e.eval(claims)
		if err != nil {
			return nil, err
		}
		field := r.Rows[i].Field
		t := served.RuleType(field)
		if t == nil && g.missing == "" {
			g.missing = field
		}
		values, err := valuesOf(result, t)
		if err != nil {
			return nil, fmt.Errorf("%s %w", e.text, err)
		}
		g.conditions[i] = Condition{Field: field, Values: values, quoted: isQuoted(t)}
	}
	return g, nil
}

// expression is CEL over user.
type expression struct {
	text    string // on one line
	program *expr.Program
	err     error // why program is nil; views.Parse reports that, too
}

func compile(text string) *expression {
	e := &expression{text: strings.Join(strings.Fields(text), " ")}
	var problems []expr.Problem
	if e.program, problems = userexpr.Compile(text); e.program == nil {
		e.err = fmt.Errorf("%s is not valid: %v", e.text, problems)
	}
	return e
}

func (e *expression) eval(claims map[string]any) (ref.Val, error) {
	if e.err != nil {
		return nil, e.err
	}
	result, err := e.program.Eval(userexpr.Claims(claims))
	if err == nil {
		return result.Value, nil
	}
	if _, name, _ := strings.Cut(err.Error(), ": "); expr.IsMissing(err) && strings.Contains(e.text, "user."+name) {
		return nil, fmt.Errorf("user.%s is absent", name)
	}
	return nil, fmt.Errorf("%s has failed: %w", e.text, err)
}
