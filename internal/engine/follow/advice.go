package follow

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views"
)

// PauseHint returns what a person can do about a pause. It returns "" if nothing is needed, or if the reasons name a
// command. refused means that the view cannot be compiled as it is.
func PauseHint(reasons []string, open, refused bool) string {
	if !open || !slices.ContainsFunc(reasons, func(reason string) bool { return !strings.Contains(reason, "`lanternist ") }) {
		return ""
	}
	if refused {
		return "correct the view's file and run `lanternist apply`"
	}
	return "correct the view's file and run `lanternist apply`, or, when the view can go on as it is, `lanternist schemas ack TABLE`"
}

// StillBlocking returns the reasons of a pause that `lanternist schemas ack` does not end, or else why it has failed.
func StillBlocking(reasons []string, refusal string) []string {
	reasons = slices.DeleteFunc(reasons, func(reason string) bool { return strings.Contains(reason, "`lanternist schemas ack ") })
	if len(reasons) == 0 {
		return strings.Split(refusal+"; complete the migration or correct the view's file, and run `lanternist apply`", "\n")
	}
	return reasons
}

// OnlyTablesBlock reports whether a view waits for problems of its tables, which name their own fixes, and for nothing
// in its file.
func (c Catalog) OnlyTablesBlock(v *views.View) bool {
	found, problems := c.Conflicts(v)
	return len(problems) > 0 && len(found.Open) == 0
}

// Dropped returns an error for each dropped table that a whole view needs, and that has no replacement. The compiler
// takes the name of such a table for a misspelt one.
func (c Catalog) Dropped(v *views.View, h views.History) error {
	var errs []error
	owners := v.Owners()
	for _, s := range v.Schemas() {
		last, ok := h.Latest(s.OID)
		if ok && c.Known[s.OID] == nil && owners[s.OID] == "" && !c.isTaken(s.QualifiedName()) && !c.isTaken(last.QualifiedName()) {
			errs = append(errs, fmt.Errorf("table %s no longer exists: create it again, or change or remove the view and run `lanternist apply`", last.QualifiedName()))
		}
	}
	return errors.Join(errs...)
}
