package inspect

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/lanternist/lanternist/internal/output"
)

// Print prints the numbers of instances for a person.
func (o *ProcessOverview) Print(w io.Writer) error {
	if len(o.Processes) == 0 {
		_, err := fmt.Fprintln(w, "No process is configured; see events.processes.")
		return err
	}
	var rows [][]string
	for _, p := range o.Processes {
		for _, s := range p.States {
			rows = append(rows, []string{p.Name, s.State, string(s.Status), output.Thousands(s.Instances), moment(s.Oldest)})
		}
		if len(p.States) == 0 {
			rows = append(rows, []string{p.Name, "-", "-", "0", "-"})
		}
	}
	o.printObstacles(w)
	return table(w, []string{"PROCESS", "STATE", "STATUS", "INSTANCES", "OLDEST"}, rows)
}

func (o *ProcessOverview) printObstacles(w io.Writer) {
	for _, p := range o.Pauses {
		fmt.Fprintf(w, "The %s %s is paused since %s: %s\n", p.Kind, p.Name, moment(p.Since), printable(cmp.Or(p.Reason, "no reason given")))
	}
	for _, b := range o.Blocked {
		fmt.Fprintf(w, "Calls to %s are blocked (%s): %s\n", b.Service, output.Thousands(b.Calls), printable(b.Error))
	}
}

// PrintStuck prints the instances that need an operator, and the commands that help.
func (o *ProcessOverview) PrintStuck(w io.Writer) error {
	o.printObstacles(w)
	page := InstancePage{Instances: o.Instances}
	for _, p := range o.Processes {
		page.Total += p.Stuck
	}
	if page.Total == 0 {
		_, err := fmt.Fprintln(w, "No instance is stuck.")
		return err
	}
	if err := page.Print(w); err != nil {
		return err
	}
	_, err := fmt.Fprint(w, `
lanternist processes show PROCESS KEY                   shows the history
lanternist processes resume PROCESS KEY --why TEXT      tries again
lanternist processes skip STEP PROCESS KEY --why TEXT   continues without a step or its undo
lanternist processes undo PROCESS KEY --why TEXT        undoes the steps
lanternist processes cancel PROCESS KEY --why TEXT      ends the instance and undoes nothing
`)
	return err
}

// Print prints the instances for a person.
func (p *InstancePage) Print(w io.Writer) error {
	var rows [][]string
	for _, r := range p.Instances {
		rows = append(rows, []string{r.Process, r.Key, r.State, string(r.Status), moment(r.Since), r.explanation()})
	}
	err := table(w, []string{"PROCESS", "KEY", "STATE", "STATUS", "SINCE", "REASON"}, rows)
	if err == nil && p.Total > len(rows) {
		_, err = fmt.Fprintf(w, "%s of %s instances; --limit shows more.\n", output.Thousands(len(rows)), output.Thousands(p.Total))
	}
	return err
}

func (r *InstanceRow) explanation() string {
	if r.Overdue {
		return "overdue since " + moment(*r.Due)
	}
	return r.Reason
}

// Print prints the instance for a person.
func (d *InstanceDetail) Print(w io.Writer) error {
	rows := [][]string{{"state", fmt.Sprintf("%s (%s) since %s", d.State, d.Status, moment(d.Since))}}
	if reason := d.explanation(); reason != "" {
		rows = append(rows, []string{"reason", reason})
	}
	if d.CorrelationID != "" && d.CorrelationID != d.Stream {
		rows = append(rows, []string{"correlation id", d.CorrelationID})
	}
	if d.Metadata != nil {
		rows = append(rows, []string{"metadata", string(d.Metadata)})
	}
	for _, name := range slices.Sorted(maps.Keys(d.Columns)) {
		rows = append(rows, []string{name, string(d.Columns[name])})
	}
	for _, line := range d.Waits.lines() {
		rows = append(rows, []string{"waits for", line})
	}
	if err := table(w, []string{"instance", printable(d.Stream)}, rows); err != nil {
		return err
	}
	fmt.Fprintln(w)
	causes := map[string]string{}
	for _, in := range d.Inputs {
		causes[in.ID] = in.Type
	}
	rows = nil
	for _, e := range d.History {
		version := strconv.FormatInt(e.Version, 10)
		causes[e.ID.String()] = "#" + version
		rows = append(rows, []string{version, moment(e.Time), e.Type, cmp.Or(causes[e.Cause], e.Cause, "-"), e.Summary})
	}
	return table(w, []string{"#", "TIME", "EVENT", "CAUSE", "DETAILS"}, rows)
}

func (w *InstanceWaits) lines() (lines []string) {
	for _, subject := range w.Lock {
		lines = append(lines, "lock "+subject)
	}
	for _, c := range w.Calls {
		if c.Undo {
			c.Step = "to undo " + c.Step
		}
		lines = append(lines, fmt.Sprintf("call %s (%s); attempts: %d, next: %s, last error: %s", c.Step, c.Service, c.Attempts, moment(c.Next), cmp.Or(c.Error, "none")))
	}
	for _, typ := range w.Events {
		lines = append(lines, "event "+typ)
	}
	for _, t := range w.Timers {
		lines = append(lines, fmt.Sprintf("timer %s at %s", t.Name, moment(t.Due)))
	}
	return lines
}

func moment(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func table(w io.Writer, header []string, rows [][]string) error {
	for _, cells := range rows {
		for i := range cells {
			cells[i] = printable(cells[i])
		}
	}
	return output.Table(w, header, rows)
}

// printable quotes a text with control characters. Keys and reasons come from events and from other services.
func printable(text string) string {
	if strings.ContainsFunc(text, unicode.IsControl) {
		return strconv.Quote(text)
	}
	return text
}
