package views

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// The reasons of a MissingError.
const (
	InvalidID  = "invalid_id"  // a part of the id is not a valid value of its type
	NoRow      = "no_row"      // the root table has no row with this key
	EmptyGroup = "empty_group" // no row has the keys of the group, or the where of rows excludes all
	Excluded   = "excluded"    // by the where of the view
)

// MissingError is why a key has no document.
type MissingError struct{ Reason, Text string }

func (e *MissingError) Error() string { return e.Text }

// IDForm describes the ids of the view, as in "<order_id>:<line_no>".
func (v *View) IDForm() string {
	switch {
	case v.tenants:
		return "<schema>:" + v.branches[0].view.IDForm()
	case v.union == nil:
		return "<" + strings.Join(v.root.schema.KeyNames(), ">:<") + ">"
	}
	var forms []string
	for _, b := range v.branches {
		forms = append(forms, b.idPrefix+b.view.IDForm())
	}
	return someOf(forms)
}

// noRow returns the error for a key that no row has. v is not a union.
func (v *View) noRow(key []byte) error {
	s, ix := v.root.schema, v.rootIndex()
	var terms []string
	for i, value := range appendGroupValues(nil, key) {
		term, column := ix.Form(i).Format(ix.Columns[i]), &s.Columns[s.Key[i]]
		if !value.IsText() {
			terms = append(terms, term+" = null")
			continue
		}
		if err := checkIDPart(&column.Type, string(value.Text)); err != nil {
			return &MissingError{InvalidID, fmt.Sprintf("%s: %v", column.Name, err)}
		}
		terms = append(terms, fmt.Sprintf("%s = %q", term, value.Text))
	}
	text := fmt.Sprintf("%s has no row with %s", s.QualifiedName(), strings.Join(terms, " and "))
	if v.NeedsExactIDs() {
		text += " in exactly this spelling"
	}
	if v.group != nil {
		return &MissingError{EmptyGroup, "the group is empty: " + text}
	}
	return &MissingError{NoRow, text}
}

// idLayouts has the forms of times in ids.
var idLayouts = map[row.Class]string{row.Date: time.DateOnly, row.Timestamp: time.DateTime, row.TimestampTZ: time.DateTime + "-07"}

// checkIDPart returns an error if a text is known to be invalid for a type.
func checkIDPart(t *row.Type, text string) error {
	if layout, isTime := idLayouts[t.Class]; isTime && !strings.HasSuffix(text, "infinity") {
		if _, err := time.Parse(layout, strings.TrimSuffix(text, " BC")); err != nil {
			example := time.Date(2026, 1, 31, 12, 0, 0, 0, time.UTC).Format(layout)
			return fmt.Errorf("%q is not a value of type %s, such as '%s'", text, t.Name, example)
		}
	}
	if _, err := sqlvalue.Parse(t, text); !errors.Is(err, sqlvalue.ErrNoLiterals) {
		return err
	}
	return nil
}

// filteredOut returns the error for a root that exists and has no document. v is not a union.
func (v *View) filteredOut(in *instance) error {
	if v.group != nil {
		ok, err := v.group.hasRows(in)
		if err != nil {
			return err
		}
		if !ok {
			return &MissingError{EmptyGroup, "the group is empty: " + v.group.rows.where.excludes("all its rows")}
		}
	}
	return &MissingError{Excluded, v.where.excludes("it")}
}

// excludes returns the message for a filter that is not true. what names the thing that it excludes.
func (p *program) excludes(what string) string {
	return fmt.Sprintf("%s: %s excludes %s: %s", p.place, p.what, what, strings.ReplaceAll(strings.TrimSpace(p.def.text), "\n", " "))
}
