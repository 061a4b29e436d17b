package main

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/output"
)

// shownRecoveries and shownTables limit the text of the status. Its JSON has more.
const shownRecoveries, shownTables = 3, 5

// printRecoveries prints the first of some recoveries.
func printRecoveries(w io.Writer, all []wire.Recovery) {
	for _, r := range all[:min(len(all), shownRecoveries)] {
		label, progress := "recovery", fmt.Sprintf("%s after %s", r.State, r.Ended.Sub(r.Began).Round(time.Second))
		if r.State == wire.RecoveryRunning {
			label, progress = "RECOVERY", fmt.Sprintf("%d of %s read", r.TablesDone, output.Count(r.TablesTotal, "table", "tables"))
		}
		fmt.Fprintf(w, "%s %s, %s: %s; %s\n", label, r.Began.Local().Format(time.DateTime),
			output.EscapeLine(strings.Join(r.Reasons, ", ")), progress, output.EscapeLine(recoveryResult(&r)))
	}
}

// recoveryResult returns a text such as "3 differences (public.books 2, public.outbox 1)".
func recoveryResult(r *wire.Recovery) string {
	text := output.Count(int(r.Differences), "difference", "differences")
	switch {
	case r.Compared:
	case r.Differences > 0:
		text = "some tables loaded again, " + text + " in the others"
	default:
		text = "tables loaded again"
	}
	if r.Repeated > 0 {
		text += ", " + output.Count(int(r.Repeated), "row", "rows") + " sent again"
	}
	var tables []string
	for _, t := range r.Tables {
		tables = append(tables, fmt.Sprintf("%s %d", t.Table, t.Changes))
	}
	if len(tables) > shownTables {
		tables = append(tables[:shownTables], "…")
	}
	if len(tables) > 0 {
		text += " (" + strings.Join(tables, ", ") + ")"
	}
	return text
}
