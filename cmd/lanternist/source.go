package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/output"
)

type sourceCmd struct {
	Show      sourceShowCmd      `cmd:"" help:"Show what belongs together (source, slot, journal, mirror), what has changed, and the command to run next. The daemon must not run."`
	AcceptGap sourceAcceptGapCmd `cmd:"" name:"accept-gap" help:"Accept that changes are missing in the journal. This creates a new slot, records the gap, and reads all tables again."`

	PrepareUpgrade sourcePrepareUpgradeCmd `cmd:"" name:"prepare-upgrade" help:"Move the slot to the end of the WAL, so that pg_upgrade from Postgres 17 or later keeps it. It refuses if the journal lacks a change. The daemon must not run."`
}

type sourceShowCmd struct {
	configFlag
	JSON bool `help:"Print as JSON."`
}

// Run compares the stored identity with the source. It exits with 2 if a difference keeps the daemon from starting.
func (c *sourceShowCmd) Run(a *app) error {
	cfg, err := c.load()
	if err != nil {
		return err
	}
	report, err := capture.Examine(a.ctx, cfg)
	if err != nil {
		return err
	}
	if c.JSON {
		err = output.JSON(a.stdout, report)
	} else {
		err = printIdentity(a, report)
	}
	if err == nil && report.Findings.Stops() {
		err = &exitError{code: exitBadInput}
	}
	return err
}

func printIdentity(a *app, report capture.StoredIdentity) error {
	if r := report.Record; r != nil {
		fmt.Fprintf(a.stdout, "source       system %s timeline %d, database %s (OID %d)\n", r.Source.SystemID, r.Source.Timeline, r.Source.Database, r.Source.DatabaseOID)
		fmt.Fprintf(a.stdout, "slot         %s, created at %s\n", r.Slot.Name, r.Slot.Created)
		fmt.Fprintf(a.stdout, "publication  %s (OID %d) of role %s\n", r.Source.Publication, r.Source.PublicationOID, r.Source.PublicationOwner)
		fmt.Fprintf(a.stdout, "journal      %s, up to %s at least\nmirror       %s\n", r.Journal.ID, r.Journal.Head, r.Mirror)
		for projector, generation := range r.Generations {
			fmt.Fprintf(a.stdout, "sink         %s: %s\n", projector, generation)
		}
		if r.Gap != 0 {
			fmt.Fprintf(a.stdout, "last gap     at %s; see: lanternist journal dump --events --from %d --to %d\n", r.Gap, r.Gap.Sequence(), r.Gap.Sequence())
		}
	}
	if report.Pending {
		fmt.Fprintf(a.stdout, "\nA gap was accepted and is not finished. Next: %s, or lanternist run\n", identity.AcceptCommand)
	}
	if len(report.Findings) == 0 {
		fmt.Fprintln(a.stdout, "\nEverything is as it was. Next: lanternist run")
		return nil
	}
	for i, f := range report.Findings {
		fmt.Fprintf(a.stdout, "\n%d. %s: %s\n   next: %s\n", i+1, f.Code, f.What, f.Next)
	}
	printUndelivered(a, "\nAccepting the gap begins a new journal. These undelivered events are then lost:", report.Undelivered)
	return nil
}

// printUndelivered prints a heading and some lines, unless there are none.
func printUndelivered(a *app, heading string, lines []string) {
	if len(lines) > 0 {
		fmt.Fprintf(a.stdout, "%s\n  %s\n", heading, strings.Join(lines, "\n  "))
	}
}

type sourceAcceptGapCmd struct {
	configFlag
}

// Run accepts a gap. If no daemon waits for that, it opens everything as the daemon does, and closes it again.
func (c *sourceAcceptGapCmd) Run(a *app) error {
	cfg, err := c.load()
	if err != nil {
		return err
	}
	if err := acceptInDaemon(a, cfg); !errors.Is(err, remote.ErrNoDaemon) {
		return err
	}
	gap, err := daemon.AcceptMissing(a.ctx, cfg, a.logger(config.Log{Level: "warn"}))
	if err != nil {
		return err
	}
	if gap == nil {
		fmt.Fprintln(a.stdout, "There is no gap: everything is as it was. Next: lanternist run")
		return nil
	}
	printUndelivered(a, "These undelivered events are lost with the old journal:", gap.Undelivered)
	fmt.Fprintf(a.stdout, "Accepted: changes from %s to %s are missing in the journal", gap.Info.From, gap.Info.To)
	if gap.Anew {
		fmt.Fprint(a.stdout, ", which begins anew")
	}
	if gap.Bridged {
		fmt.Fprintln(a.stdout, ".\nAll tables are compared with the source at the next start.\nNext: lanternist run")
		return nil
	}
	fmt.Fprintln(a.stdout, ".\nAll tables are loaded at the next start, and the views are repaired; until then readers see the old documents.\nNext: lanternist run")
	return nil
}

func acceptInDaemon(a *app, cfg *config.Config) error {
	client, err := remote.NewClient(cfg)
	if err != nil {
		return err
	}
	gap, err := client.AcceptGap(a.ctx)
	if err != nil {
		return err
	}
	if !gap.Accepted {
		fmt.Fprintln(a.stdout, "The running daemon has found no gap.")
		return nil
	}
	fmt.Fprintf(a.stdout, "Accepted: changes after %s are missing in the journal", gap.From)
	if gap.NewJournal {
		fmt.Fprint(a.stdout, ", which begins anew. Its undelivered events are lost, and the daemon's log lists them")
	}
	fmt.Fprintln(a.stdout, ".\nThe daemon creates a new slot, and reads all tables again. See: lanternist status")
	return nil
}
