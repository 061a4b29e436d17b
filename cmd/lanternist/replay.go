package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/output"
)

type replayCmd struct {
	configFlag
	Projector string `arg:"" help:"The projector, as in the output of status: order_summary.search."`
	From      string `required:"" help:"Where to start: an event's offset (53215233 or 812.1), the position (0/16B3748) or time (2026-01-31T12:00:00Z) of its commit, or beginning." placeholder:"OFFSET|LSN|TIME"`
	To        string `help:"The last event, as for --from. Default: the end of the journal." placeholder:"OFFSET|LSN|TIME"`
	DryRun    bool   `help:"Count the events and the documents that they affect; write nothing."`
	JSON      bool   `help:"Print the outcome as JSON."`
}

// replayOutcome is the API's description of a replay. --json prints it.
type replayOutcome wire.ReplayBody

// Run asks the running daemon for a replay and follows it.
func (c *replayCmd) Run(a *app) error {
	_, client, err := c.connect()
	if err != nil {
		return err
	}
	bar := a.newProgress("replay "+c.Projector, "batches")
	outcome, err := c.ask(a.ctx, client, bar)
	bar.Finish()
	if errors.Is(err, remote.ErrNoDaemon) {
		return fmt.Errorf("%w; a replay goes through the daemon that writes the documents; start it: lanternist run", err)
	}
	if err != nil {
		return remote.Refusal(err)
	}
	return c.print(a, outcome)
}

// ask starts a replay in the daemon and follows it. If this command ends early, the daemon continues.
func (c *replayCmd) ask(ctx context.Context, client *remote.Client, bar *output.Progress) (replayOutcome, error) {
	path := "/v1/projectors/" + url.PathEscape(c.Projector) + "/replay"
	query := url.Values{"from": {c.From}}
	setQuery(query, "to", c.To)
	setFlag(query, "dry_run", c.DryRun)
	var answer replayOutcome
	if err := client.Post(ctx, path+"?"+query.Encode(), &answer); err != nil {
		return answer, err
	}
	for {
		bar.Set(answer.Batches, answer.BatchesTotal)
		if answer.State != "running" {
			return answer, nil
		}
		if err := poll(ctx, client, path, &answer, "the daemon goes on with the replay"); err != nil {
			return answer, err
		}
	}
}

func (c *replayCmd) print(a *app, o replayOutcome) error {
	if c.JSON {
		if err := output.JSON(a.stdout, o); err != nil {
			return err
		}
	} else if o.Error == "" {
		fmt.Fprintln(a.stdout, o.summary())
	}
	if o.Error != "" && o.consumer() != "" {
		return fmt.Errorf("replay through %s did not come to its end: %s; it had replayed %s, which a new replay sends again",
			c.Projector, o.Error, output.Count(o.Touching, "event", "events"))
	}
	if o.Error != "" {
		return fmt.Errorf("replay through %s did not come to its end: %s; it had read %s and written %s; beginning again is harmless",
			c.Projector, o.Error, output.Count(o.Events, "event", "events"), output.Count(o.Documents+o.Deleted, "document", "documents"))
	}
	return nil
}

// consumer returns the name of the relay or queue that is replayed, or "" for other projectors.
func (o replayOutcome) consumer() string {
	if kind, name, _ := strings.Cut(o.Projector, "."); (kind == "relay" || kind == "queue") && o.Documents+o.Deleted == 0 {
		return name
	}
	return "" // also for a view with one of these names, which writes documents
}

// consumerSummary is the summary for a relay or a queue.
func (o replayOutcome) consumerSummary() string {
	done := "would be replayed"
	if !o.DryRun {
		done = fmt.Sprintf("replayed, %s parked, in %s", output.Thousands(o.Parked), output.Duration(o.Finished.Sub(o.Started)))
	}
	return fmt.Sprintf("%s: %s read, %s %s\n"+
		"A replay sends old events beside new ones, so a receiver's copy can get old values back. To repair a copy: lanternist existing-rows send %s",
		o.Projector, output.Count(o.Events, "event", "events"), output.Thousands(o.Touching), done, o.consumer())
}

func (o replayOutcome) summary() string {
	if o.consumer() != "" {
		return o.consumerSummary()
	}
	read := fmt.Sprintf("%s: %s read, %s documents", o.Projector, output.Count(o.Events, "event", "events"), output.Count(o.Touching, "of them affects", "of them affect"))
	if o.DryRun {
		return fmt.Sprintf("%s; %s would be written", read, output.Count(o.Documents, "document", "documents"))
	}
	done := fmt.Sprintf("%s; %s written, %s deleted, %s parked, in %s", read, output.Count(o.Documents, "document", "documents"), output.Thousands(o.Deleted),
		output.Thousands(o.Parked), output.Duration(o.Finished.Sub(o.Started)))
	if o.Reconciled {
		done += "; a TRUNCATE was met, so all documents were"
	}
	return done
}
