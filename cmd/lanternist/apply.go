package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views/plan"
)

type applyCmd struct {
	configFlag
	DryRun        bool          `help:"Only print what would be done."`
	Prepare       bool          `help:"Only build what the next apply needs, and change nothing for readers. Run it before the migrations."`
	KeepData      bool          `help:"Keep the documents of removed views in the sinks, and the positions of removed processes."`
	DeleteBacklog []string      `placeholder:"NAME" help:"Delete the undelivered messages and the position of a removed relay or queue, such as queue.work."`
	AllowMissing  bool          `help:"Switch readers to a changed view even if documents that they see now are dead letters in it."`
	AwaitFiles    time.Duration `placeholder:"DURATION" help:"First wait this long for the daemon to have the same files as this command, as after a change of a ConfigMap."`
	Wait          bool          `help:"Wait for the end. The exit code is the result."`
	JSON          bool          `help:"Print as JSON."`
}

// applyAnswer is the API's description of an applied configuration.
type applyAnswer wire.ApplyBody

// afterPreparation is the last sentence of apply --prepare.
const afterPreparation = "Run the migrations, and then: lanternist apply --wait"

// stateReplaced is the state of an apply that a later one has ended. The API shows only the later one.
const stateReplaced = "replaced"

// Run makes the running daemon apply the changes of its configuration.
func (c *applyCmd) Run(a *app) error {
	if c.Prepare && (c.KeepData || c.AllowMissing || len(c.DeleteBacklog) > 0) {
		return badInput(errors.New("--prepare removes and promotes nothing; give --keep-data, --allow-missing and --delete-backlog to the apply that follows it"))
	}
	cfg, client, err := c.connect()
	if err != nil {
		return err
	}
	for _, p := range cfg.Warnings() {
		fmt.Fprintf(a.stderr, "warning: %v\n", p)
	}
	if c.AwaitFiles != 0 {
		if err := c.awaitFiles(a, client); err != nil {
			return err
		}
	}
	answer, err := c.start(a, cfg, client)
	if err != nil {
		return err
	}
	if answer.File != "" && !isSameFile(answer.File, c.File) {
		fmt.Fprintf(a.stderr, "warning: the daemon applies its own file, %s; %s only says how to reach the daemon\n", output.EscapeLine(answer.File), c.File)
	}
	if !c.JSON {
		if !answer.Replaces.IsZero() {
			fmt.Fprintf(a.stdout, "This replaces the unfinished apply of %s.\n\n", answer.Replaces.Local().Format(time.DateTime))
		}
		fmt.Fprint(a.stdout, answer.Plan.Text())
	}
	if c.Wait && !c.DryRun {
		if answer, err = c.follow(a.ctx, a, client, answer); err != nil {
			return err
		}
	}
	if c.JSON {
		if err := output.JSON(a.stdout, answer); err != nil {
			return err
		}
	}
	return c.printResult(a, cfg, answer)
}

// start asks the daemon to apply its own file, which may not be the given one. It refuses a plan that removes what the
// given file has.
func (c *applyCmd) start(a *app, cfg *config.Config, client *remote.Client) (applyAnswer, error) {
	// The plan is needed even if the paths are equal, because the daemon may run on another machine.
	if c.DryRun || c.Prepare || len(cfg.Events.Consumers) > 0 || len(cfg.Events.Processes) > 0 {
		planned, err := c.post(a, client, cfg.Cluster != nil, true)
		if err != nil {
			return planned, err
		}
		if c.Prepare && planned.Plan.Stage != plan.StagePrepare { // it would apply the files
			return planned, errors.New("nothing was changed: the daemon has an older version, without --prepare; upgrade it first")
		}
		if lost := daemon.StillConfigured(cfg, planned.Plan); len(lost) > 0 {
			return planned, badInput(fmt.Errorf("nothing was changed: the daemon applies its own file, %s, which would remove %s; "+
				"%[3]s still has %[2]s; make the two files agree, and apply again", output.EscapeLine(planned.File), strings.Join(lost, ", "), c.File))
		}
		if c.DryRun {
			return planned, nil
		}
	}
	return c.post(a, client, cfg.Cluster != nil, false)
}

// post sends the request, and explains a refusal.
func (c *applyCmd) post(a *app, client *remote.Client, clustered, dryRun bool) (answer applyAnswer, err error) {
	query := url.Values{}
	setFlag(query, "dry_run", dryRun)
	setFlag(query, "prepare", c.Prepare)
	setFlag(query, "keep_data", c.KeepData)
	if len(c.DeleteBacklog) > 0 {
		query.Set("delete_backlog", strings.Join(c.DeleteBacklog, ","))
	}
	setFlag(query, "allow_missing", c.AllowMissing)
	client.HTTP.Timeout = 0 // applyPatience replaces it, also in the requests that follow
	ctx, cancel := context.WithTimeout(a.ctx, applyPatience)
	defer cancel()
	err = ifSlow(func() error { return client.Post(ctx, "/v1/apply?"+query.Encode(), &answer) }, func() {
		fmt.Fprintln(a.stderr, "waiting: the daemon has not answered yet")
	})
	var refused *remote.AnswerError
	switch {
	case errors.Is(err, remote.ErrNoDaemon) && clustered:
		err = fmt.Errorf("%w; start a node first, because a cluster changes its tables and views only by apply", err)
	case errors.Is(err, remote.ErrNoDaemon):
		err = fmt.Errorf("%w; lanternist run --config %s carries out what has changed when it starts; see it beforehand: lanternist check", err, c.File)
	case errors.As(err, &refused) && refused.Status == http.StatusUnprocessableEntity:
		err = badInput(errors.New(strings.ReplaceAll(refused.Text, "; configuration: ", "\n  ")))
	case isUnanswered(err) && dryRun:
		err = fmt.Errorf("nothing was changed: the daemon has not answered: %w", err)
	case isUnanswered(err):
		err = fmt.Errorf("the daemon has not answered, and may have accepted the change; to complete it, run lanternist apply --wait again: %w", err)
	}
	return answer, err
}

// isSameFile reports whether two paths lead to one file on this machine.
func isSameFile(a, b string) bool {
	one, errOne := os.Stat(a)
	other, errOther := os.Stat(b)
	return errOne == nil && errOther == nil && os.SameFile(one, other)
}

// follow waits until the daemon has applied the plan, and shows progress. If a later apply replaces this one, the
// answer has the state "replaced".
func (c *applyCmd) follow(ctx context.Context, a *app, client *remote.Client, answer applyAnswer) (applyAnswer, error) {
	bar := output.NewProgress(a.stderr, "apply", "steps", false)
	defer bar.Finish()
	retries := retryPrinter{w: a.stderr, bar: bar}
	for answer.State == string(wire.JobRunning) {
		done, retrying := int64(0), map[string]string{}
		for _, s := range answer.Steps {
			retrying[s.Subject] = s.Retrying
			if s.State == wire.StepDone {
				done++
			}
		}
		if !retries.print(retrying) {
			bar.Set(done, int64(len(answer.Steps)))
		}
		if err := backoff.Sleep(ctx, pollEvery); err != nil {
			return answer, fmt.Errorf("%w; the daemon goes on: lanternist status", err)
		}
		next, err := pollApply(ctx, client, answer.Plan.Stage, func(reason string) {
			bar.Finish()
			fmt.Fprintln(a.stderr, "waiting:", reason)
		})
		if err != nil {
			return answer, err
		}
		if answer.isReplacedBy(next) {
			answer.State, answer.Finished, answer.Error = stateReplaced, next.Started, "a later apply has replaced this one"
			break
		}
		answer = next
	}
	return answer, nil
}

// isReplacedBy reports whether the daemon shows another apply. One of the same files that has replaced none continues
// this one, as after a change of the excluded columns.
func (a applyAnswer) isReplacedBy(next applyAnswer) bool {
	return next.Replaces.Equal(a.Started) || !next.Started.Equal(a.Started) && next.Plan.Files != a.Plan.Files
}

// whatIsLeft returns who completes a failed apply. The daemon repeats the steps of objects by itself.
func whatIsLeft(steps []wire.Step) string {
	var retried []string
	for _, s := range steps {
		if s.Kind == "object" && s.State == wire.StepFailed {
			retried = append(retried, s.Subject)
		}
	}
	if retried == nil {
		return "What is left is carried out by the next apply"
	}
	return "The daemon keeps trying to change " + strings.Join(retried, ", ") + ". Anything else is carried out by the next apply"
}

// isImmediate reports whether a plan is complete as soon as the daemon has accepted it.
func isImmediate(p *plan.Plan) bool {
	rest := *p
	rest.Access, rest.Searches = nil, nil
	return !p.Empty() && rest.Empty()
}

// printResult prints the result, or that the daemon continues. It returns an error if a part failed.
func (c *applyCmd) printResult(a *app, cfg *config.Config, answer applyAnswer) error {
	var refusals []*projectors.MissingError
	for _, s := range answer.Steps {
		if s.Refused != nil {
			refusals = append(refusals, s.Refused)
		}
	}
	switch {
	case answer.State == stateReplaced:
		return fmt.Errorf("%s; see: lanternist status", answer.Error)
	case answer.Error != "" && len(refusals) > 0:
		return notPromoted(refusals, answer.Error)
	case answer.Error != "" && c.Prepare:
		return fmt.Errorf("not all was prepared: %s\nNothing has changed for readers; correct it, and run lanternist apply --prepare again", answer.Error)
	case answer.Error != "":
		return fmt.Errorf("not all was carried out: %s\n%s", answer.Error, whatIsLeft(answer.Steps))
	case c.JSON || c.DryRun:
	case c.Prepare && c.Wait:
		fmt.Fprintf(a.stdout, "\nPrepared, in %s. %s\n", output.Duration(answer.Finished.Sub(answer.Started)), afterPreparation)
	case c.Prepare:
		fmt.Fprintln(a.stdout, "\nThe daemon prepares it. "+afterPreparation)
	case c.Wait:
		for _, s := range answer.Steps {
			if s.Error != "" {
				fmt.Fprintf(a.stdout, "%s %s: %s\n", s.Kind, s.Subject, s.Error)
			}
			if s.DeadLetters > 0 {
				fmt.Fprintf(a.stdout, "\n%s", lettersText(s.Subject, s.DeadLetters, s.Reason))
			}
		}
		if !answer.Plan.Empty() || len(answer.Plan.Restart) == 0 {
			fmt.Fprintf(a.stdout, "\nDone, in %s.\n", output.Duration(answer.Finished.Sub(answer.Started)))
		}
	case isImmediate(answer.Plan):
		fmt.Fprintln(a.stdout, "\nThe change is in force.")
	case !answer.Plan.Empty():
		again := "lanternist apply --wait"
		if c.AllowMissing {
			again += " --allow-missing"
		}
		fmt.Fprintln(a.stdout, "\nThe daemon carries it out; wait for it: "+again)
	}
	if !c.JSON && len(answer.Plan.Restart) > 0 {
		fmt.Fprintln(a.stdout, "\n"+restartAdvice(cfg, answer.Plan.Restart))
	}
	return nil
}

// restartAdvice returns how settings take effect that apply cannot change. If all nodes of a cluster were only restarted
// with other shared settings, none would lead.
func restartAdvice(cfg *config.Config, settings []plan.SettingChange) string {
	if cfg.Cluster != nil && slices.ContainsFunc(settings, func(s plan.SettingChange) bool { return shared.MustBeEqual(cfg, s.Name) }) {
		return "For the settings marked with !, restart a follower, run `lanternist step-down --to FOLLOWER --adopt`, and restart the other nodes."
	}
	return "Restart the daemon for the settings marked with ! to take effect."
}
