package main

import (
	"fmt"
	"io"
	"slices"

	"github.com/lanternist/lanternist/cmd/lanternist/check"
	"github.com/lanternist/lanternist/daemon"
)

// reasonsShown is how many reasons of one effect, or cases of one note, are printed. The JSON has all.
const reasonsShown = 10

var outcomeTexts = map[daemon.Outcome]string{
	daemon.ViewContinues: "continues", daemon.ViewRebuilt: "is rebuilt", daemon.ViewPauses: "pauses",
	daemon.ViewAdded: "is added", daemon.ViewRemoved: "is removed", daemon.ViewRefused: "is refused",
	daemon.ViewUnknown: "cannot be predicted",
}

// printSchemaReport prints the result of --schema-only.
func printSchemaReport(out io.Writer, r *check.Report) {
	printEffects(out, "After the migration:", r.Views, func(p daemon.Prediction) *daemon.Effect { return p.Migration })
	printEffects(out, "Then, with `lanternist apply`:", r.Views, func(p daemon.Prediction) *daemon.Effect { return p.Apply })
	next := ""
	if r.Saved != "" {
		next = " Next: migrate, and run: lanternist check --schema-only --before " + r.Saved
	}
	printFindings(out, r, next)
}

// printEffects prints one step of all predictions, unless it affects no view.
func printEffects(out io.Writer, heading string, predictions []daemon.Prediction, step func(daemon.Prediction) *daemon.Effect) {
	var text []byte
	for _, p := range predictions {
		e := step(p)
		if e == nil {
			continue
		}
		text = fmt.Appendf(text, "  %s %s\n", p.View, outcomeTexts[e.Outcome])
		if p.Migration != nil && e != p.Migration && slices.Equal(e.Reasons, p.Migration.Reasons) {
			continue // they were printed above
		}
		for _, reason := range e.Reasons[:min(len(e.Reasons), reasonsShown)] {
			text = fmt.Appendf(text, "      %s\n", indent(reason))
		}
		if more := len(e.Reasons) - reasonsShown; more > 0 {
			text = fmt.Appendf(text, "      and %d more; --json lists all\n", more)
		}
	}
	if len(text) > 0 {
		fmt.Fprintf(out, "%s\n%s\n", heading, text)
	}
}
