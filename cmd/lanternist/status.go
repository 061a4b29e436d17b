package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
)

type statusCmd struct {
	configFlag
	JSON  bool `help:"Print as JSON."`
	Check bool `help:"For health checks: exit with 0 if the daemon is ready, no claims are withheld, and no relay, queue or process has stopped, otherwise print the reasons and exit with 1."`
}

// Run prints the daemon's status.
func (c *statusCmd) Run(a *app) error {
	_, client, err := c.connect()
	if err != nil {
		return err
	}
	var s wire.Status
	err = client.Get(a.ctx, "/v1/status", nil, &s)
	switch {
	case c.Check && err != nil:
		return &exitError{exitFailed, err}
	case c.Check && !s.Ready:
		return errors.Join(notReady(&s), checkClaims(&s), checkStreams(&s))
	case c.Check:
		return errors.Join(checkClaims(&s), checkStreams(&s))
	case errors.Is(err, remote.ErrNoDaemon):
		if reasons := c.whyNot(a); reasons != nil {
			return fmt.Errorf("%w, and it would not start: %w", err, reasons)
		}
		return fmt.Errorf("%w; start it with: lanternist run --config %s", err, c.File)
	case err != nil:
		return err
	case c.JSON:
		return output.JSON(a.stdout, s)
	}
	return c.print(a, &s)
}

// whyNot returns the problem of identity that keeps a daemon from starting, or nil if none is known. What cannot be
// checked here is reported at the start.
func (c *statusCmd) whyNot(a *app) error {
	cfg, err := c.load()
	if err != nil || !stores.AnyExist(cfg) {
		return nil
	}
	ctx, cancel := context.WithTimeout(a.ctx, kind.CheckTimeout)
	defer cancel()
	report, err := capture.Examine(ctx, cfg)
	if err != nil || !report.Findings.Stops() {
		return nil
	}
	return report.Findings
}

// notReady returns an error with the reasons why the daemon is not ready. If the daemon sends none, the error names
// lanternist status.
func notReady(s *wire.Status) error {
	reasons := s.NotReady
	if s.Starting != "" && s.Cluster == nil {
		reasons = []string{"the daemon is starting: " + s.Starting}
	}
	if len(reasons) == 0 {
		reasons = []string{"see: lanternist status"}
	}
	return fmt.Errorf("not ready: %s", strings.Join(reasons, "; "))
}

// checkClaims returns an error for each reason why claims are withheld.
func checkClaims(s *wire.Status) error {
	var errs []error
	for _, why := range s.WithheldClaims {
		errs = append(errs, errors.New(output.EscapeLine(why)))
	}
	return errors.Join(errs...)
}

// printPreparation prints the state of each prepared view. p may be nil.
func printPreparation(w io.Writer, p *wire.Preparation) {
	if p == nil {
		return
	}
	fmt.Fprintf(w, "prepare  since %s; after the migrations, run: lanternist apply --wait\n", p.Since.Local().Format(time.DateTime))
	for _, v := range p.Views {
		line := v.View + ": " + v.State
		if v.Why != "" {
			line += ": " + strings.ReplaceAll(v.Why, "\n", "; ")
		}
		fmt.Fprintf(w, "  %s\n", output.EscapeLine(line))
	}
}

// printReady prints whether the daemon is ready, or why it is not.
func printReady(w io.Writer, s *wire.Status) {
	state := "ready"
	if !s.Ready {
		state = "NOT READY"
	}
	fmt.Fprintf(w, "%s; running since %s\n", state, s.Started.Local().Format(time.DateTime))
	for _, reason := range s.NotReady {
		fmt.Fprintf(w, "         %s\n", output.EscapeLine(reason))
	}
}

// printSource prints the state of the connection to the source.
func printSource(w io.Writer, s *wire.SourceStatus) {
	source := "connected"
	if !s.Connected {
		source = "NOT CONNECTED"
		if !s.Heard.IsZero() {
			source += fmt.Sprintf(" (last answer %s ago)", time.Since(s.Heard).Round(time.Second))
		}
	}
	fmt.Fprintf(w, "source   %s, at %s, acknowledged %s, behind %s\n", source, s.WALEnd, s.Acknowledged, output.Bytes(int64(s.LagBytes)))
	if o := s.Outage; o != nil {
		fmt.Fprintf(w, "OUTAGE   %s\n         next: %s\n", output.EscapeLine(strings.Join(o.What, "; ")), output.EscapeLine(o.Next))
	}
	if s.HeldBy != "" {
		fmt.Fprintf(w, "HELD     Postgres sends no changes until the standby at slot %s has them; see: lanternist check\n", output.EscapeLine(s.HeldBy))
	}
}

func (c *statusCmd) print(a *app, s *wire.Status) error {
	if s.Starting != "" && s.Cluster != nil {
		fmt.Fprintf(a.stdout, "NOT READY; no leader answers: %s\n\n", output.EscapeLine(s.Starting))
		return printCluster(a.stdout, s.Cluster)
	}
	if s.Starting != "" {
		fmt.Fprintf(a.stdout, "starting since %s: %s\n", s.Started.Local().Format(time.DateTime), s.Starting)
		return nil
	}
	printReady(a.stdout, s)
	printSource(a.stdout, &s.Source)
	printSlot(a.stdout, s.Source.Slot)
	printRecoveries(a.stdout, s.Recoveries)
	for _, why := range s.WithheldClaims {
		fmt.Fprintf(a.stdout, "CLAIMS   %s\n", output.EscapeLine(why))
	}
	printPreparation(a.stdout, s.Preparation)
	for _, w := range s.Warnings {
		fmt.Fprintf(a.stdout, "WARNING  %s\n", output.EscapeLine(w))
	}
	for _, w := range s.Disks {
		fmt.Fprintf(a.stdout, "DISK     %s waits since %s for %s: %s\n", w.Store, w.Since.Local().Format(time.DateTime), w.Path, w.Error)
	}
	fmt.Fprintf(a.stdout, "journal  %s to %s, up to %s\n", s.Journal.First, s.Journal.Head, s.Journal.LSN)
	printArchive(a.stdout, s.Journal.Archive)
	fmt.Fprintf(a.stdout, "mirror   %s, up to %s\n", s.Mirror.Offset, s.Mirror.LSN)
	printSinks(a.stdout, s.Sinks)
	printJobs(a.stdout, s.Jobs)
	fmt.Fprintln(a.stdout)
	if err := printCluster(a.stdout, s.Cluster); err != nil {
		return err
	}
	rows := make([][]string, 0, len(s.Projectors))
	notes := ""
	for _, t := range s.Load.Failing {
		notes += output.Escapef("\n%s cannot be loaded, and is tried again (%s so far): %s\n", t.Table, output.Count(t.Attempts, "attempt", "attempts"), t.Error)
		if strings.Contains(t.Error, "SQLSTATE 42501") { // insufficient_privilege
			notes += "  the daemon's role lacks a right; `lanternist check` prints the SQL that grants it\n"
		}
	}
	for _, p := range s.Projectors {
		rows = append(rows, []string{p.Projector, fmt.Sprintf("g%d", p.Generation), string(p.State), p.Offset.String(), p.LSN,
			output.Thousands(p.LagEvents), output.Bytes(p.LagBytes), fmt.Sprintf("%.1f s", p.LagSeconds), output.Thousands(p.Documents + p.Deletes), output.Thousands(p.Parked + p.Discarded)})
		for _, g := range p.Generations {
			if !g.Live && g.Refusal == "" {
				notes += fmt.Sprintf("\n%s keeps generation %d, at %s, to go back to; see: lanternist rebuild --list %s\n", p.Projector, g.Number, g.LSN, p.View)
			}
		}
		if p.Pending != "" {
			notes += output.Escapef("\n%s: pending: %s\n", p.Projector, p.Pending)
		}
		if p.Refused != nil {
			notes += "\n" + refusalText(p.Refused)
		}
		for _, warning := range p.Warnings {
			notes += fmt.Sprintf("\n%s: warning: %s\n", p.Projector, warning)
		}
		notes += buildText(p.Projector, p.Build)
		if p.Discarded > 0 {
			notes += fmt.Sprintf("\n%s: %s withdrawn, with discarded dead letters; correct the rows, or try again: lanternist verify --repair %s\n",
				p.Projector, output.Count(p.Discarded, "document is", "documents are"), p.View)
		}
		if p.Error != "" {
			notes += output.Escapef("\n%s: %s\n", p.Projector, p.Error)
		}
		if p.Hint != "" {
			notes += fmt.Sprintf("  %s\n", p.Hint)
		}
	}
	for _, k := range s.Kept {
		notes += keptText(k)
	}
	for _, d := range s.DeadLetters {
		notes += fmt.Sprintf("\n%s: %s (%s), the oldest since %s; see: lanternist deadletters list --projector %s\n",
			d.Projector, output.Count(d.Letters, "dead letter", "dead letters"), d.Class, d.Oldest.Local().Format(time.DateTime), d.Projector)
	}
	for _, d := range s.InactiveDeadLetters {
		letters := output.Count(d.Letters, "dead letter ("+d.Class+") affects", "dead letters ("+d.Class+") affect")
		notes += fmt.Sprintf("\n%s is not live, so its %s no reader\n", d.Projector, letters)
	}
	if s.Alert != nil && s.Alert.Error != "" {
		notes += output.Escapef("\nthe alert of dead letters has %s that nobody takes: %s\n", output.Count(s.Alert.Pending, "notice", "notices"), s.Alert.Error)
	}
	err := output.Table(a.stdout, []string{"PROJECTOR", "GEN", "STATE", "OFFSET", "LSN", "EVENTS", "BYTES", "BEHIND", "WRITES", "PARKED"}, rows)
	err = errors.Join(err, frozenTable(a, s.Frozen))
	fmt.Fprint(a.stdout, notes)
	return err
}

// buildText returns the note about a projector's build. b may be nil.
func buildText(projector string, b *projectors.BuildProgress) string {
	switch {
	case b == nil:
		return ""
	case b.Step == projectors.StepWaiting:
		return fmt.Sprintf("\n%s: the next generation is built, and follows changes until its switch\n", projector)
	}
	text := fmt.Sprintf("\n%s: %s, %s, %s of %s\n", projector, b.Kind, b.Step, output.Thousands(b.Done), output.Thousands(b.Total))
	if b.HeldBack != "" {
		text += output.Escapef("  held back: %s\n", b.HeldBack)
	}
	return text
}

// printSlot prints how much log the source keeps for the slot and which process holds the slot, unless all is normal.
func printSlot(w io.Writer, s *wire.SlotStatus) {
	if s != nil {
		for _, table := range s.Refused {
			fmt.Fprintf(w, "REFUSED  updates and deletes by applications: %s\n", table)
		}
	}
	if s == nil || s.Holder == nil && s.WALStatus == "reserved" {
		return
	}
	fmt.Fprintf(w, "slot     the source keeps %s of log for it (%s)\n", output.Bytes(int64(s.RetainedBytes)), s.WALStatus)
	if s.Holder != nil {
		fmt.Fprintf(w, "         held by %s\n", output.EscapeLine(s.Holder.Text))
	}
}

// printJobs prints the progress of running jobs.
func printJobs(w io.Writer, jobs []wire.Job) {
	for _, j := range jobs {
		if j.State == wire.JobRunning {
			line := output.ProgressLine{Kind: j.Kind, Subject: j.Subject, Reading: j.Reading, Unit: j.Unit}
			fmt.Fprintf(w, "running  %s\n", line.Text())
			if j.Retrying != "" {
				fmt.Fprintf(w, "         retrying %s\n", output.EscapeLine(j.Retrying))
			}
			if j.Waiting != "" {
				fmt.Fprintf(w, "         waiting for %s\n", output.EscapeLine(j.Waiting))
			}
		}
	}
}

// printSinks prints the sinks that do not accept writes or reads.
func printSinks(w io.Writer, sinks []projectors.SinkStatus) {
	for _, s := range sinks {
		c := s.Circuit
		if c.State == sink.CircuitClosed && c.Reads == sink.CircuitClosed {
			continue
		}
		fmt.Fprintf(w, "%-8s circuit %s since %s", s.Sink, c.State, c.Since.Local().Format(time.DateTime))
		if c.Reads != sink.CircuitClosed {
			fmt.Fprintf(w, ", reads are refused")
		}
		fmt.Fprintf(w, ", probed %s: %s\n", output.Count(c.Probes, "time", "times"), output.EscapeLine(c.Error))
	}
}

// printArchive prints the state of the journal's archive, if it has one.
func printArchive(w io.Writer, s *wire.ArchiveStatus) {
	if s == nil {
		return
	}
	fmt.Fprintf(w, "archive  %s, up to batch %s, %s, %s, behind %s", s.State, output.Thousands(s.LastBatch), output.Count(s.Files, "file", "files"), output.Bytes(s.Bytes), output.Bytes(int64(s.Behind)))
	if s.Missing > 0 {
		fmt.Fprintf(w, ", %s MISSING; see: lanternist journal verify", output.Count(s.Missing, "FILE", "FILES"))
	}
	if s.Error != "" {
		fmt.Fprintf(w, "\n         %s", output.EscapeLine(s.Error))
	}
	fmt.Fprintln(w)
}
