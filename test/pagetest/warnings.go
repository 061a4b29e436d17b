package pagetest

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
)

// shownRunes is how much of the end of a warning a page must have. The beginning has paths and lines.
const shownRunes = 30

// checkWarnings returns an error for each warning about the present files that the page does not show.
func (r *run) checkWarnings() error {
	text, _, err := r.shell.run("lanternist check --schema-only --json 2>/dev/null", commandTimeout)
	if err != nil || text == "" { // the page has no configuration
		return err
	}
	var report struct {
		Problems []struct {
			What    string
			Warning bool
		}
	}
	page, err := os.ReadFile(r.page.Path)
	errs := []error{err, json.Unmarshal([]byte(text), &report)}
	for _, p := range report.Problems {
		if what := []rune(p.What); p.Warning && !strings.Contains(string(page), string(what[max(0, len(what)-shownRunes):])) {
			errs = append(errs, fmt.Errorf("%s: check warns, and the page does not show it: %s", r.page.Path, p.What))
		}
	}
	return errors.Join(errs...)
}
