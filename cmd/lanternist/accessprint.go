package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/views"
)

// The results of an explanation, as --expect names them.
const (
	resultVisible   = "visible"
	resultForbidden = "forbidden"
)

// explanation has everything that access explain decides by.
type explanation struct {
	view     *views.View
	declared []views.Rule
	claims   map[string]any
	absent   map[string]error // why claims of a JWT are absent
	id       string           // "" if no document is asked for
	document []byte

	lines [][2]string // label and text
}

// print prints one line for each step of the decision, and returns its result.
func (e *explanation) print(w io.Writer) (result string) {
	result = e.decide()
	widest := 0
	for _, line := range e.lines {
		widest = max(widest, utf8.RuneCountInString(line[0]))
	}
	for _, line := range e.lines {
		fmt.Fprintf(w, "%-*s  %s\n", widest, line[0], line[1])
	}
	return result
}

func (e *explanation) add(label, text string) {
	e.lines = append(e.lines, [2]string{output.EscapeLine(label), output.EscapeLine(text)})
}

func (e *explanation) decide() (result string) {
	for _, name := range slices.Sorted(maps.Keys(e.absent)) {
		e.add("user."+name, "absent: "+e.absent[name].Error())
	}
	grant := rules.New(e.declared).Explain(e.view, e.claims, func(rule string, reason error) {
		if errors.Is(reason, rules.ErrUndecided) {
			e.add(rule, "undecided: "+reason.Error())
		} else {
			e.add(rule, "skipped: "+reason.Error())
		}
	})
	if grant == nil {
		why := "no rule applies"
		if len(e.declared) == 0 {
			why = "the view has no access section"
		}
		e.add(cmp.Or(e.id, e.view.Name()), "forbidden: "+why)
		return resultForbidden
	}
	if reason := grant.Empty(); reason != nil {
		e.add(grant.Rule(), "applies: no documents")
		e.add(cmp.Or(e.id, e.view.Name()), "forbidden: "+reason.Error())
		return resultForbidden
	}
	e.add(grant.Rule(), "applies: "+cmp.Or(shownConditions(grant.Conditions()), "all documents"))
	for _, reason := range grant.Dropped() {
		e.add("any", "an alternative matches nothing: "+reason)
	}
	if hidden := grant.Hidden(e.view.Fields()); len(hidden) > 0 {
		e.add("hidden", strings.Join(hidden, ", "))
	}
	if grant.History() {
		e.add("history", "visible: the earlier states that meet the rule")
	}
	if e.id == "" {
		return resultVisible
	}
	if grant.Matches(e.document) {
		e.add(e.id, "visible: "+string(grant.Project(e.document)))
		return resultVisible
	}
	e.add(e.id, "forbidden: "+strings.Join(unmetConditions(grant.Conditions(), e.document), "; "))
	return resultForbidden
}

// shownConditions returns conditions in the syntax of a search filter.
func shownConditions(conditions []rules.Condition) string {
	var terms []string
	for _, c := range conditions {
		if c.Any == nil {
			terms = append(terms, c.Field+":"+shownValues(c.Values))
			continue
		}
		var alternatives []string
		for _, alternative := range c.Any {
			alternatives = append(alternatives, shownConditions(alternative))
		}
		terms = append(terms, "("+strings.Join(alternatives, " | ")+")")
	}
	return strings.Join(terms, " ")
}

// unmetConditions describes the conditions that forbid a document.
func unmetConditions(conditions []rules.Condition, document []byte) (unmet []string) {
	for _, c := range conditions {
		switch {
		case c.Holds(document):
		case c.Any == nil:
			unmet = append(unmet, c.Field+" does not match "+shownValues(c.Values))
		default:
			unmet = append(unmet, unmetConditions(slices.Concat(c.Any...), document)...)
		}
	}
	return unmet
}

// shownValuesMax is how many values of a condition a line shows.
const shownValuesMax = 10

// shownValues returns the values of a condition in the syntax of a search filter.
func shownValues(values []string) string {
	shown := slices.Clone(values[:min(len(values), shownValuesMax)])
	for i, value := range shown {
		if strings.ContainsAny(value, ` ,"*\`) {
			shown[i] = strconv.Quote(value)
		}
	}
	if more := len(values) - len(shown); more > 0 {
		return fmt.Sprintf("%s,… (%d more)", strings.Join(shown, ","), more)
	}
	return strings.Join(shown, ",")
}
