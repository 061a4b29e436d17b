package relay

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/event"
)

var (
	passesDeletes = regexp.MustCompile(`^\s*data\.after\s*==\s*null\s*\|\|\s*`)
	newRow        = regexp.MustCompile(`\bdata(\s*\.\s*|\[\s*['"])after\b`)
)

// checkCopy returns an error if the filter hides changes that remove a row from a copy: deletes, or updates after which
// the row no longer matches. The error has the corrected filter.
func (r *Route) checkCopy() error {
	const why = "hides deletes or updates after which a row no longer matches, so the copy would keep such rows; write"
	deleted := &variables{envelope: &event.Envelope{Data: json.RawMessage(`{"before":{},"after":null}`)}}
	hidesDeletes := func() bool {
		matches, err := r.when.matches(deleted)
		return err == nil && !matches && !strings.Contains(r.when.text, "event_type")
	}
	switch {
	case r.when != nil && (r.ignoresOldRow("when") || r.when.readsOnlyAfter() && hidesDeletes()):
		now := passesDeletes.ReplaceAllString(strings.TrimSpace(r.when.text), "")
		return fmt.Errorf("when %s: data.after == null || (%s) || data.before != null && (%s)", why, now, newRow.ReplaceAllString(now, "data${1}before"))
	case r.ignoresOldRow("pattern"):
		now, err := json.Marshal(r.rules.Pattern)
		if err != nil {
			return fmt.Errorf("pattern: %w", err)
		}
		was := strings.NewReplacer(`"after":`, `"before":`, `"after.`, `"before.`, `.after.`, `.before.`).Replace(string(now))
		return fmt.Errorf(`pattern %s: {"$or":[{"detail":{"after":[null]}},%s,%s]}`, why, now, was)
	}
	return nil
}

// ignoresOldRow reports whether a setting reads a column of the new row, but not of the old one.
func (r *Route) ignoresOldRow(setting string) bool {
	reads := func(member, column string) bool {
		return slices.ContainsFunc(r.columns, func(u columnUse) bool { return u.Setting == setting && u.member == member && u.Column == column })
	}
	return slices.ContainsFunc(r.columns, func(u columnUse) bool { return reads(inAfter, u.Column) && !reads(inBefore, u.Column) })
}
