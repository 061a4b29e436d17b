package follow

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/views"
)

// Pause is one reason why a view is paused.
type Pause struct {
	Kind diag.Kind
	Text string
}

// Pauses are all reasons of a view.
type Pauses []Pause

// Texts returns the reasons for people.
func (list Pauses) Texts() (texts []string) {
	for _, p := range list {
		texts = append(texts, p.Text)
	}
	return texts
}

// AllAre reports whether each reason has one of some kinds.
func (list Pauses) AllAre(kinds ...diag.Kind) bool {
	return !slices.ContainsFunc(list, func(p Pause) bool { return !slices.Contains(kinds, p.Kind) })
}

// Refusal returns a reason for each line of the error with which a view was not compiled. shorten edits their texts.
func Refusal(err error, shorten func(string) string) (list Pauses) {
	problems, _ := errors.AsType[views.Problems](err)
	lines := strings.Split(shorten(err.Error()), "\n")
	for i, line := range lines {
		kind := diag.Other
		if errors.As(err, new(droppedError)) {
			kind = diag.NeedsApply
		} else if len(problems) == len(lines) {
			kind = diag.CauseOf(problems[i]).Kind
		}
		list = append(list, Pause{kind, line})
	}
	return list
}

// PauseHint returns what a person can do about a pause. It returns "" if nothing is needed, or if the reasons name a
// command. refused means that the view cannot be compiled as it is.
func PauseHint(reasons Pauses, open, refused bool) string {
	if !open || reasons.AllAre(diag.NeedsAck, diag.NeedsApply) {
		return ""
	}
	if refused {
		return "correct the view's file and run `lanternist apply`"
	}
	return "correct the view's file and run `lanternist apply`, or, when the view can go on as it is, `lanternist schemas ack TABLE`"
}

// StillBlocking returns the reasons of a pause that `lanternist schemas ack` does not end, or else why it has failed.
func StillBlocking(reasons, refusal Pauses) Pauses {
	reasons = slices.DeleteFunc(reasons, func(p Pause) bool { return p.Kind == diag.NeedsAck })
	if last := len(refusal) - 1; len(reasons) == 0 {
		return append(refusal[:last:last], Pause{diag.NeedsApply, refusal[last].Text + "; complete the migration or correct the view's file, and run `lanternist apply`"})
	}
	return reasons
}

// OnlyTablesBlock reports whether a view waits for problems of its tables, which name their own fixes, and for nothing
// in its file.
func (c Catalog) OnlyTablesBlock(v *views.View) bool {
	found, problems := c.Conflicts(v)
	return len(problems) > 0 && len(found.Open) == 0
}

type droppedError struct{ error }

// Dropped returns an error for each dropped table that a whole view needs, and that has no replacement. The compiler
// takes the name of such a table for a misspelt one.
func (c Catalog) Dropped(v *views.View, h views.History) error {
	var errs []error
	owners := v.Owners()
	for _, s := range v.Schemas() {
		last, ok := h.Latest(s.OID)
		if ok && c.Known[s.OID] == nil && owners[s.OID] == "" && !c.isTaken(s.QualifiedName()) && !c.isTaken(last.QualifiedName()) {
			errs = append(errs, droppedError{fmt.Errorf("table %s no longer exists: create it again, or change or remove the view and run `lanternist apply`", last.QualifiedName())})
		}
	}
	return errors.Join(errs...)
}
