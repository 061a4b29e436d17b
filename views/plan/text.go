package plan

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/output"
)

// Text returns the plan as text for people: + is added, ~ changed, - removed, ! waits for a restart, and ? for a
// migration.
func (p *Plan) Text() string {
	var b strings.Builder
	switch {
	case !p.Empty() || len(p.Waiting) > 0:
	case p.Stage == StagePrepare:
		b.WriteString("Nothing to prepare: the files have no new table, column or definition.\n")
	case len(p.Restart) > 0 || len(p.Warnings) > 0:
		b.WriteString("Tables, views, consumers and processes are as configured.\n")
	default:
		b.WriteString("Nothing to do: tables, views, consumers and processes are as configured.\n")
	}
	objectSection(&b, "Excluded columns", p.Exclusions)
	section(&b, "Tables", len(p.Tables), func(row func(cells ...string)) {
		for _, t := range p.Tables {
			row(t.Action.mark(), t.Name, t.text())
		}
	})
	objectSection(&b, "Columns", p.Columns)
	section(&b, "Indexes of the mirror", len(p.Indexes), func(row func(cells ...string)) {
		for _, ix := range p.Indexes {
			what := "built from " + about(ix.Rows, "row", "rows")
			if ix.Action == Remove {
				what = "dropped"
			}
			row(ix.Action.mark(), ix.Table+" ("+strings.Join(ix.Columns, ", ")+")", what)
		}
	})
	section(&b, "Views", len(p.Views), func(row func(cells ...string)) {
		for i := range p.Views {
			p.Views[i].rows(row)
		}
	})
	objectSection(&b, "Event rules, outboxes and contracts", slices.DeleteFunc(slices.Clone(p.Objects), func(c ObjectChange) bool { return !c.declaresEvents() }))
	objectSection(&b, "Consumers and processes", slices.DeleteFunc(slices.Clone(p.Objects), ObjectChange.declaresEvents))
	objectSection(&b, "Access", p.Access)
	objectSection(&b, "Searches", p.Searches)
	section(&b, "Waiting for a migration, or for a corrected file", len(p.Waiting), func(row func(cells ...string)) {
		for _, w := range p.Waiting {
			row("?", w.Name, w.Summary)
			for _, problem := range w.Problems {
				row("    " + problem)
			}
		}
	})
	section(&b, "Settings that need a restart", len(p.Restart), func(row func(cells ...string)) {
		for _, s := range p.Restart {
			if s.Configured == s.Deployed {
				row("!", s.Name, shown(s.Configured)+" ("+hiddenChange+")")
				continue
			}
			row("!", s.Name, fmt.Sprintf("%s (now: %s)", shown(s.Configured), shown(s.Deployed)))
		}
	})
	if len(p.Kept) > 0 {
		fmt.Fprintf(&b, "\nData is kept of %s. To delete it, run: lanternist apply --delete-backlog %s\n",
			output.EscapeLine(strings.Join(p.Kept, ", ")), output.EscapeLine(strings.Join(p.Kept, ",")))
	}
	for _, w := range p.Warnings {
		fmt.Fprintf(&b, "\nWarning: %s\n", strings.ReplaceAll(w, "\n", "\n  "))
	}
	return b.String()
}

// objectSection prints a row for each change, and one for each of its settings.
func objectSection(b *strings.Builder, title string, changes []ObjectChange) {
	section(b, title, len(changes), func(row func(cells ...string)) {
		for _, o := range changes {
			row(o.Action.mark(), o.Name, o.Summary)
			for _, d := range o.Changes {
				row("    " + d.text())
			}
		}
	})
}

// section prints rows of cells in columns. A row of one cell belongs to the one before it.
func section(b *strings.Builder, title string, n int, fill func(row func(cells ...string))) {
	if n == 0 {
		return
	}
	if b.Len() > 0 {
		b.WriteByte('\n')
	}
	fmt.Fprintf(b, "%s\n", title)
	var rows [][]string
	var widths [2]int // of the columns before the last
	fill(func(cells ...string) {
		for i := range cells {
			cells[i] = output.EscapeLine(cells[i])
		}
		rows = append(rows, cells)
		if len(cells) > 1 {
			for i, cell := range cells[1 : len(cells)-1] {
				widths[i] = max(widths[i], len(cell))
			}
		}
	})
	for _, cells := range rows {
		fmt.Fprintf(b, "  %s", cells[0])
		for i, cell := range cells[1:] {
			if i == len(cells)-2 {
				fmt.Fprintf(b, " %s", cell)
				continue
			}
			fmt.Fprintf(b, " %-*s ", widths[i], cell)
		}
		b.WriteByte('\n')
	}
}

func (a Action) mark() string {
	switch a {
	case Add:
		return "+"
	case Remove:
		return "-"
	}
	return "~"
}

func (t *TableChange) text() string {
	if t.Action == Add {
		text := "captured; " + about(t.Rows, "row is", "rows are") + " loaded"
		if len(t.Views) > 0 {
			text += ", for " + strings.Join(t.Views, ", ")
		}
		return text
	}
	text := "no longer captured; its rows are deleted from the mirror"
	if len(t.Views) > 0 {
		text += ", once no document of " + strings.Join(t.Views, ", ") + " uses it"
	}
	return text
}

// rows adds a row for each action on the view, and one for each difference.
func (c *ViewChange) rows(row func(cells ...string)) {
	for _, action := range []Action{Add, Rebuild, Remove} {
		var sinks []string
		var reason string
		var deleted []string
		for _, s := range c.Sinks {
			if s.Action != action {
				continue
			}
			sinks, reason = append(sinks, s.Sink), s.Reason
			if len(s.Generations) > 0 {
				deleted = append(deleted, s.Sink+" "+numbers(s.Generations))
			}
		}
		if len(sinks) == 0 {
			continue
		}
		what := reason
		switch {
		case c.Prepared && action != Remove:
			what += ": prepared"
		case action == Add:
			what += ": built from " + about(c.Rows, "row", "rows")
		case action == Rebuild:
			if reason != reasonRespelled && reason != reasonReindexed && reason != reasonUpgrade {
				what += ": rebuilt from " + about(c.Rows, "row", "rows") + " while readers see the current documents"
			}
		default:
			what += ": no longer served"
			if len(deleted) > 0 {
				what += "; deleted: " + strings.Join(deleted, "; ")
			} else {
				what += "; its documents stay in the sink"
			}
		}
		row(action.mark(), c.View, strings.Join(sinks, ", "), what)
	}
	for _, d := range c.Changes {
		row("    " + d.text())
	}
}

func (d *Edit) text() string {
	switch {
	case d.Was == hiddenChange && d.Now == hiddenChange:
		return "~ " + d.Path + ": " + hiddenChange
	case d.Was == "":
		return "+ " + d.Path + ": " + d.Now
	case d.Now == "":
		return "- " + d.Path + ": " + d.Was
	}
	return "~ " + d.Path + ": " + d.Now + " (was: " + d.Was + ")"
}

func shown(value string) string {
	if value == "" {
		return "nothing"
	}
	return value
}

// about returns the text of an estimated number.
func about(n int64, one, many string) string {
	if n < 0 {
		return "an unknown number of " + many
	}
	return "about " + output.Count(n, one, many)
}

// numbers returns the text of generations: "g1, g2".
func numbers(generations []int) string {
	texts := make([]string, len(generations))
	for i, n := range generations {
		texts[i] = "g" + strconv.Itoa(n)
	}
	return strings.Join(texts, ", ")
}
