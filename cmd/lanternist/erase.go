package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/store/erasure"
)

type eraseCmd struct {
	configFlag
	Subject string `arg:"" help:"The kind of subject, as in privacy.subjects of the configuration: customer. For a tenant: tenant_a.customer."`
	ID      string `arg:"" name:"id" help:"The subject's id in the source: 42."`
	DryRun  bool   `help:"Show what is stored about the subject, and erase nothing."`
	JSON    bool   `help:"Print the outcome as JSON."`
}

// Run asks the running daemon for an erasure and follows it.
func (c *eraseCmd) Run(a *app) error {
	_, client, err := c.connect()
	if err != nil {
		return err
	}
	bar := a.newProgress("erase "+c.Subject, "batches")
	outcome, err := c.ask(a.ctx, client, bar)
	bar.Finish()
	if errors.Is(err, remote.ErrNoDaemon) {
		return fmt.Errorf("%w; an erasure goes through the daemon that has the stores open; start it: lanternist run", err)
	}
	if err != nil {
		return remote.Refusal(err, http.StatusNotImplemented)
	}
	return c.print(a, &outcome)
}

// ask starts an erasure in the daemon and follows it. If this command ends early, the daemon continues.
func (c *eraseCmd) ask(ctx context.Context, client *remote.Client, bar *output.Progress) (answer wire.Erasure, err error) {
	const path = "/v1/erasures"
	query := url.Values{"kind": {c.Subject}, "id": {c.ID}}
	setFlag(query, "dry_run", c.DryRun)
	if err := client.Post(ctx, path+"?"+query.Encode(), &answer); err != nil {
		return answer, err
	}
	for answer.State == wire.JobRunning {
		bar.Set(answer.Batches, answer.BatchesTotal)
		if err := poll(ctx, client, path, &answer, "the daemon goes on with the erasure"); err != nil {
			return answer, err
		}
	}
	return answer, nil
}

func (c *eraseCmd) print(a *app, e *wire.Erasure) error {
	again := fmt.Sprintf("lanternist erase %s %s --config %s", c.Subject, c.ID, c.File)
	if e.Error != "" {
		return fmt.Errorf("%s; the daemon finishes what was begun when it is started again, and so does: %s", e.Error, again)
	}
	if err := c.printReport(a, e, again); err != nil {
		return err
	}
	unconfirmed := func(s wire.ErasureStore) bool { return s.Store == erasure.NodesStore && len(s.Left) > 0 }
	if !e.DryRun && slices.ContainsFunc(e.Stores, unconfirmed) {
		return fmt.Errorf("the keys are destroyed, but the nodes in the report have not confirmed the erasure; when they run, repeat: %s", again)
	}
	return nil
}

func (c *eraseCmd) printReport(a *app, e *wire.Erasure, again string) error {
	if c.JSON {
		return output.JSON(a.stdout, e)
	}
	made, left := "MADE UNREADABLE", "Still there"
	if e.DryRun {
		made, left = "WOULD BE MADE UNREADABLE", "Would stay"
	}
	var rows [][]string
	var notes []string
	for _, s := range e.Stores {
		var counts []string
		for _, n := range s.Counts {
			if n.Count == 0 {
				continue
			}
			counts = append(counts, output.Count(n.Count, singular(n.What), n.What))
		}
		if len(counts) > 0 {
			rows = append(rows, []string{s.Store, strings.Join(counts, ", ")})
		}
		for _, text := range s.Left {
			notes = append(notes, s.Store+": "+text)
		}
	}
	if e.Keys == 0 {
		fmt.Fprintf(a.stdout, "The journal says nothing personal of %s %s.\n\n", c.Subject, c.ID)
	}
	if err := output.Table(a.stdout, []string{"STORE", made}, rows); err != nil {
		return err
	}
	if len(notes) > 0 {
		fmt.Fprintf(a.stdout, "\n%s:\n", left)
		for _, note := range notes {
			fmt.Fprintln(a.stdout, "- "+output.EscapeLine(note))
		}
	}
	if e.DryRun {
		fmt.Fprintln(a.stdout, "\nNothing was erased. Next: "+again)
	}
	return nil
}

// singular returns the singular of what a store counts, such as "batches" or "sealed copies".
func singular(plural string) string {
	for _, ending := range [][2]string{{"ies", "y"}, {"ches", "ch"}, {"s", ""}} {
		if stem, ok := strings.CutSuffix(plural, ending[0]); ok {
			return stem + ending[1]
		}
	}
	return plural
}
