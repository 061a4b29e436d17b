package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/control"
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
	things := "documents"
	if c.Rollback {
		things = "batches"
	}
	bar := a.newProgress(c.kind()+" "+c.View, things)
	outcomes, err := c.ask(a, client, bar)
	if err == nil && c.Rollback && !c.JSON {
		defer c.warnOfConsumers(a, cfg, client)
	}
	if errors.Is(err, remote.ErrNoDaemon) {
		outcomes, err = c.alone(a, cfg, bar)
	}
	bar.Finish()
	if err != nil {
		return err
	}
	return c.print(a, outcomes)
}

// warnOfConsumers prints the consumers of the view that wait.
func (c *rebuildCmd) warnOfConsumers(a *app, cfg *config.Config, client *remote.Client) {
	var s wire.Status
	if err := client.Get(a.ctx, "/v1/status", nil, &s); err != nil { // the rollback is done, and status reports this error
		return
	}
	for _, p := range s.Projectors {
		if _, name, _ := strings.Cut(p.Projector, "."); p.View == "" && p.State == projectors.StateWaiting && cfg.Events.Consumers[name].View == c.View {
			fmt.Fprint(a.stderr, output.Escapef("Warning: %s: %s; apply the earlier files of view and consumer\n", p.Projector, p.Error))
		}
	}
}

func (c *rebuildCmd) print(a *app, outcomes []daemon.RebuildOutcome) error {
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

// rebuildAnswer is the API's status of a rebuild.
type rebuildAnswer struct {
	State    string    `json:"state"`
	Started  time.Time `json:"started"`
	Finished time.Time `json:"finished"`
	Sinks    map[string]struct {
		Done  int64  `json:"done"`
		Total int64  `json:"total"`
		Step  string `json:"step"`
		Error string `json:"error"`

		Retrying    string                   `json:"retrying"`
		Refused     *projectors.MissingError `json:"refused"`
		DeadLetters int64                    `json:"dead_letters"`
	} `json:"sinks"`
}

// stepsOf returns the current step of each sink.
func stepsOf(answer rebuildAnswer) string {
	text := ""
	for _, sink := range slices.Sorted(maps.Keys(answer.Sinks)) {
		if step := answer.Sinks[sink].Step; step != "" {
			text += fmt.Sprintf(" (%s: %s)", sink, step)
		}
	}
	return text
}

// ask starts a rebuild in the daemon and follows it. If this command ends early, the daemon continues.
func (c *rebuildCmd) ask(a *app, client *remote.Client, bar *output.Progress) ([]daemon.RebuildOutcome, error) {
	ctx, path, query := a.ctx, "/v1/views/"+url.PathEscape(c.View)+"/"+c.kind(), url.Values{}
	setFlag(query, "allow_missing", c.AllowMissing)
	setFlag(query, "allow_access_change", c.AllowAccessChange)
	var answer rebuildAnswer
	if err := client.Post(ctx, strings.TrimSuffix(path+"?"+query.Encode(), "?"), &answer); err != nil {
		return nil, err
	}
	retries := retryPrinter{w: a.stderr, bar: bar}
	for {
		var done, total int64
		retrying := map[string]string{}
		for sink, s := range answer.Sinks {
			retrying[c.View+"."+sink] = s.Retrying
			done, total = done+s.Done, total+s.Total
		}
		bar.Describe(c.kind() + " " + c.View + stepsOf(answer))
		if c.JSON || !retries.print(retrying) { // with --json, every line of progress is JSON
			bar.Set(done, total)
		}
		if answer.State != "running" {
			break
		}
		if err := backoff.Sleep(ctx, pollEvery); err != nil {
			return nil, fmt.Errorf("%w; the daemon goes on with the %s: lanternist status", err, c.kind())
		}
		if err := client.Get(ctx, path, nil, &answer); err != nil {
			return nil, err
		}
	}
	var outcomes []daemon.RebuildOutcome
	for _, sink := range slices.Sorted(maps.Keys(answer.Sinks)) {
		s := answer.Sinks[sink]
		o := daemon.RebuildOutcome{Sink: sink, Seconds: answer.Finished.Sub(answer.Started).Seconds(), Error: s.Error}
		o.Refused, o.DeadLetters = s.Refused, s.DeadLetters
		o.SetDone(c.Rollback, s.Done)
		outcomes = append(outcomes, o)
	}
	return outcomes, nil
}

// hasRun returns an error if no daemon has ever read the source with this configuration. Otherwise the command would
// create a replication slot that nothing reads afterwards.
func hasRun(ctx context.Context, cfg *config.Config) error {
	if stores.AnyExist(cfg) { // a start that failed leaves empty folders
		report, err := capture.Examine(ctx, cfg)
		if errors.Is(err, control.ErrLocked) {
			return nil // the next function that opens the deployment reports it
		}
		if err != nil || report.Begun {
			return err
		}
	}
	return badInput(fmt.Errorf("nothing has run with %[1]s yet, so there is nothing to rebuild; start with: lanternist run --config %[1]s", cfg.File))
}

// alone runs a daemon in this process until the rebuild is done.
func (c *rebuildCmd) alone(a *app, cfg *config.Config, bar *output.Progress) ([]daemon.RebuildOutcome, error) {
	if err := hasRun(a.ctx, cfg); err != nil {
		return nil, err
	}
	o := daemon.RebuildOptions{Rollback: c.Rollback, AllowMissing: c.AllowMissing, AllowAccessChange: c.AllowAccessChange}
	return daemon.RebuildView(a.ctx, cfg, a.logger(config.Log{Level: "warn"}), c.View, o, bar)
}
