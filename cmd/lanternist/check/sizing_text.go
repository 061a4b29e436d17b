package check

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/lanternist/lanternist/internal/output"
)

// Text returns the estimate as a table.
func (e *Estimate) Text() string {
	if e.Error != "" {
		return "No estimate of sizes: " + e.Error + "\n"
	}
	c := cmp.Or(e.All, e.Used)
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 4, 2, ' ', 0)
	fmt.Fprintf(w, "Estimate for %s, %s in the source\n", output.Count(e.Rows, "row", "rows"), output.Bytes(e.SourceBytes))
	fmt.Fprintf(w, "  mirror\t%s\n", output.Bytes(c.MirrorBytes))
	for _, v := range e.Views {
		if v.Error != "" {
			fmt.Fprintf(w, "  %s\tunknown: %s\n", v.Name, v.Error)
		}
		documents := output.Count(v.Documents, "document", "documents")
		if v.Rough {
			documents += " (rough)"
		}
		for _, sink := range slices.Sorted(maps.Keys(v.Bytes)) {
			share := ""
			if size, ok := v.ContainsBytes[sink]; ok {
				share = fmt.Sprintf(", of which %s for contains", output.Bytes(size))
			}
			fmt.Fprintf(w, "  %s.%s\t%s for %s%s\n", v.Name, sink, output.Bytes(v.Bytes[sink]), documents, share)
		}
	}
	growth := "its growth is unknown until the source has a day of statistics"
	if c.JournalBytesPerDay != nil {
		growth = fmt.Sprintf("then %s a day, by the changes since %s", output.Bytes(*c.JournalBytesPerDay), e.CountedSince.Format(time.DateOnly))
	}
	fmt.Fprintf(w, "  journal\tempty after the first load; %s\n", growth)
	fmt.Fprintf(w, "  first load\t%s on two cores\n", roughly(c.LoadSeconds))
	w.Flush()
	return b.String()
}

func roughly(seconds int64) string {
	switch minutes := (seconds + 30) / 60; {
	case seconds < 60:
		return "less than a minute"
	case minutes < 120:
		return "about " + output.Count(minutes, "minute", "minutes")
	default:
		return "about " + output.Count((minutes+30)/60, "hour", "hours")
	}
}
