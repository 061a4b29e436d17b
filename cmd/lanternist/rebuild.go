package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/projectors"
)

type rebuildCmd struct {
	configFlag
	View              string `arg:"" help:"The view."`
	Rollback          bool   `xor:"what" help:"Return to the previous generation instead of building a new one."`
	Retire            bool   `xor:"what" help:"Remove the older generations, which are kept for --rollback."`
	List              bool   `xor:"what" help:"Only list the generations in the sinks."`
	AsOf              string `xor:"what" placeholder:"TIME|LSN" help:"Create a view of VIEW as it was at a time (2026-01-31T12:00:00Z) or before a position (0/16B3748)."`
	Into              string `placeholder:"NAME" help:"With --as-of: the name of the new view."`
	Drop              bool   `xor:"what" help:"Remove VIEW, which was created with --as-of."`
	AllowMissing      bool   `help:"Switch readers even if documents that they see now are dead letters in the other generation."`
	AllowAccessChange bool   `help:"With --rollback: switch even if that changes what the access rules compare or show."`
	JSON              bool   `help:"Print the outcome as JSON."`
}

// kind returns the requested operation, as messages and the API name it.
func (c *rebuildCmd) kind() string {
	switch {
	case c.Rollback:
		return "rollback"
	case c.Retire:
		return "retire"
	}
	return "rebuild"
}

// Run sends the operation to the running daemon. Without one, this process does it if it can.
func (c *rebuildCmd) Run(a *app) error {
	if c.AllowMissing && (c.Retire || c.List || c.Drop || c.AsOf != "" || c.Into != "") {
		return badInput(errors.New("--allow-missing applies only to a rebuild or --rollback"))
	}
	if c.AllowAccessChange && !c.Rollback {
		return badInput(errors.New("--allow-access-change applies only to --rollback"))
	}
	cfg, client, err := c.connect()
	if err != nil {
		return err
	}
	switch {
	case c.List:
		return c.list(a, client)
	case c.Drop:
		return c.drop(a, cfg, client)
	case c.AsOf != "" || c.Into != "":
		return c.makeAsOf(a, cfg, client)
	case c.Retire:
		return c.retire(a, client)
	}
	unit := "documents"
	if c.Rollback {
		unit = "batches"
	}
	var outcomes []rebuildOutcome
	var warnings string
	err = a.withAPI(cfg, client, daemon.Offline.Rebuild, func(ctx context.Context, client *remote.Client) (err error) {
		outcomes, err = c.ask(ctx, a.stderr, client, a.newProgress(c.kind()+" "+c.View, unit))
		if err == nil && c.Rollback && !c.JSON {
			warnings = c.consumerWarnings(ctx, cfg, client)
		}
		return err
	})
	if err != nil {
		return err
	}
	defer fmt.Fprint(a.stderr, warnings)
	return c.print(a, outcomes)
}

// consumerWarnings returns a line for each consumer of the view that waits.
func (c *rebuildCmd) consumerWarnings(ctx context.Context, cfg *config.Config, client *remote.Client) (text string) {
	var answer struct{ Projectors []wire.ProjectorStatus }
	if err := client.Get(ctx, "/v1/projectors", nil, &answer); err != nil { // the rollback is done, so the command succeeds
		return output.Escapef("Warning: the consumers of the view were not checked: %v\n", err)
	}
	for _, p := range answer.Projectors {
		if _, name, _ := strings.Cut(p.Projector, "."); p.View == "" && p.State == projectors.StateWaiting && cfg.Events.Consumers[name].View == c.View {
			text += output.Escapef("Warning: %s: %s; apply the earlier files of view and consumer\n", p.Projector, p.Error)
		}
	}
	return text
}

// rebuildOutcome is what a rebuild, rollback or retirement did in one sink. --json prints it.
type rebuildOutcome struct {
	Sink        string  `json:"sink"`
	Documents   int64   `json:"documents"`             // composed by a rebuild
	Batches     int64   `json:"batches,omitempty"`     // of the journal, read by a rollback
	Generations int64   `json:"generations,omitempty"` // removed by a retirement
	Seconds     float64 `json:"seconds"`
	Error       string  `json:"error,omitempty"`

	Refused     *projectors.MissingError `json:"refused,omitempty"`      // if that is the error
	DeadLetters int64                    `json:"dead_letters,omitempty"` // of the generation that is live now
}

func (c *rebuildCmd) print(a *app, outcomes []rebuildOutcome) error {
	var failed []string
	var refusals []*projectors.MissingError
	for _, o := range outcomes {
		if o.Refused != nil {
			refusals = append(refusals, o.Refused)
		}
		if o.Error != "" {
			failed = append(failed, fmt.Sprintf("in %s: %s", o.Sink, o.Error))
		}
	}
	if c.JSON {
		if err := output.JSON(a.stdout, outcomes); err != nil {
			return err
		}
	} else {
		for _, o := range outcomes {
			if o.Error == "" {
				took := output.Duration(time.Duration(o.Seconds * float64(time.Second)))
				if c.Rollback {
					fmt.Fprintf(a.stdout, "%s: caught up with %s in %s, the generation before is live now\n", o.Sink,
						output.Count(o.Batches, "journal batch", "journal batches"), took)
				} else {
					fmt.Fprintf(a.stdout, "%s: %s in %s, live now\n", o.Sink, output.Count(o.Documents, "document", "documents"), took)
				}
				if o.DeadLetters > 0 {
					fmt.Fprint(a.stdout, lettersText(c.View+"."+o.Sink, o.DeadLetters, ""))
				}
			}
		}
	}
	if len(refusals) > 0 {
		return notPromoted(refusals, strings.Join(failed, "\n"))
	}
	if len(failed) > 0 {
		return fmt.Errorf("%s of %s did not succeed %s; the live generation is as it was there; see: lanternist status", c.kind(), c.View, strings.Join(failed, ", "))
	}
	return nil
}

// stepsText describes the current step in each sink.
func stepsText(answer wire.RebuildBody) string {
	text := ""
	for _, sink := range slices.Sorted(maps.Keys(answer.Sinks)) {
		if step := answer.Sinks[sink].Step; step != "" {
			text += fmt.Sprintf(" (%s: %s)", sink, step)
		}
	}
	return text
}

// ask starts a rebuild in the daemon and follows it. If this command ends early, the daemon continues.
func (c *rebuildCmd) ask(ctx context.Context, stderr io.Writer, client *remote.Client, bar *output.Progress) ([]rebuildOutcome, error) {
	defer bar.Finish()
	path, query := "/v1/views/"+url.PathEscape(c.View)+"/"+c.kind(), url.Values{}
	setFlag(query, "allow_missing", c.AllowMissing)
	setFlag(query, "allow_access_change", c.AllowAccessChange)
	var answer wire.RebuildBody
	if err := client.Do(ctx, http.MethodPost, path, query, &answer); err != nil {
		return nil, err
	}
	retries := retryPrinter{w: stderr, bar: bar}
	for {
		var done, total int64
		retrying := map[string]string{}
		for sink, s := range answer.Sinks {
			retrying[c.View+"."+sink] = s.Retrying
			done, total = done+s.Done, total+s.Total
		}
		bar.Describe(c.kind() + " " + c.View + stepsText(answer))
		if c.JSON || !retries.print(retrying) { // with --json, every line of progress is JSON
			bar.Set(done, total)
		}
		if answer.State != wire.JobRunning {
			break
		}
		if err := poll(ctx, client, path, &answer, "the daemon goes on with the "+c.kind()+": lanternist status"); err != nil {
			return nil, err
		}
	}
	var outcomes []rebuildOutcome
	for _, sink := range slices.Sorted(maps.Keys(answer.Sinks)) {
		s := answer.Sinks[sink]
		o := rebuildOutcome{Sink: sink, Seconds: answer.Finished.Sub(answer.Started).Seconds(), Error: s.Error}
		o.Refused, o.DeadLetters = s.Refused, s.DeadLetters
		switch {
		case c.Rollback:
			o.Batches = s.Done
		case c.Retire:
			o.Generations = s.Done
		default:
			o.Documents = s.Done
		}
		outcomes = append(outcomes, o)
	}
	return outcomes, nil
}
