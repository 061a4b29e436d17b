package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/projectors/asof"
)

// makeAsOf builds a view as of a moment. The running daemon does it; without a daemon, this process does.
func (c *rebuildCmd) makeAsOf(a *app, cfg *config.Config, client *remote.Client) error {
	if c.AsOf == "" || c.Into == "" {
		return badInput(errors.New("--as-of and --into go together: lanternist rebuild VIEW --as-of TIME|LSN --into NAME"))
	}
	if _, err := asof.ParseMoment(c.AsOf); err != nil {
		return badInput(fmt.Errorf("--as-of: %w", err))
	}
	began := time.Now()
	var made *wire.FrozenStatus
	err := a.withAPI(cfg, client, daemon.Offline.MakeAsOf, func(ctx context.Context, client *remote.Client) (err error) {
		made, err = c.askAsOf(ctx, client, &phases{a: a, what: c.View + " as of " + c.AsOf})
		return err
	})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return output.JSON(a.stdout, made)
	}
	fmt.Fprintf(a.stdout, "%s: %s of %s as of %s, in %s; they reflect what committed before %s", made.Name, output.Count(made.Documents, "document", "documents"), made.View, made.At,
		output.Duration(time.Since(began)), made.LSN)
	if !made.Committed.IsZero() {
		fmt.Fprintf(a.stdout, ", the last of it at %s", made.Committed.Format(time.RFC3339Nano))
	}
	fmt.Fprintf(a.stdout, "\nread them as view %s, and remove them with: lanternist rebuild --drop %s\n", made.Name, made.Name)
	if made.Parked > 0 {
		fmt.Fprintf(a.stdout, "%s refused by a sink; see: lanternist deadletters list --view %s\n", output.Count(made.Parked, "document was", "documents were"), made.Name)
	}
	return nil
}

// askAsOf makes the daemon build the view, and waits for it. If this command ends early, the daemon continues.
func (c *rebuildCmd) askAsOf(ctx context.Context, client *remote.Client, bar *phases) (*wire.FrozenStatus, error) {
	defer bar.Finish()
	path := "/v1/views/" + url.PathEscape(c.View) + "/asof"
	var answer wire.AsofBody
	if err := client.Post(ctx, path+"?"+url.Values{"at": {c.AsOf}, "into": {c.Into}}.Encode(), &answer); err != nil {
		return nil, refusedInput(err)
	}
	for answer.State == wire.JobRunning {
		bar.Set(answer.Unit, answer.Done, answer.Total)
		if err := poll(ctx, client, path, &answer, "the daemon goes on with it: lanternist status"); err != nil {
			return nil, err
		}
	}
	if answer.Result == nil {
		return nil, errors.New(answer.Error)
	}
	return answer.Result, nil
}

// refusedInput makes the command exit with exitBadInput if the daemon's answer means that the input is wrong.
func refusedInput(err error) error {
	return remote.Refusal(err, http.StatusNotFound, http.StatusConflict, http.StatusNotImplemented)
}

// drop removes a view that was built as of a moment.
func (c *rebuildCmd) drop(a *app, cfg *config.Config, client *remote.Client) error {
	var answer struct {
		Dropped string `json:"dropped"`
	}
	err := a.withAPI(cfg, client, daemon.Offline.DropAsOf, func(ctx context.Context, client *remote.Client) error {
		return client.Do(ctx, http.MethodDelete, "/v1/views/"+url.PathEscape(c.View)+"/asof", nil, &answer)
	})
	switch {
	case err != nil:
		return refusedInput(err)
	case c.JSON:
		return output.JSON(a.stdout, answer)
	}
	fmt.Fprintf(a.stdout, "%s: removed\n", answer.Dropped)
	return nil
}

// phases is a progress bar for work whose phases count different units.
type phases struct {
	a    *app
	what string
	unit string
	bar  *output.Progress
}

func (p *phases) Set(unit string, done, total int64) {
	if p.unit != unit || p.bar == nil {
		p.Finish()
		p.unit, p.bar = unit, p.a.newProgress(p.what, unit)
	}
	p.bar.Set(done, total)
}

func (p *phases) Finish() {
	if p.bar != nil {
		p.bar.Finish()
	}
}

// frozenTable prints the views that were built as of a moment.
func frozenTable(a *app, frozen []wire.FrozenStatus) error {
	if len(frozen) == 0 {
		return nil
	}
	var rows [][]string
	for _, f := range frozen {
		committed := "-"
		if !f.Committed.IsZero() {
			committed = f.Committed.Format(time.RFC3339Nano)
		}
		rows = append(rows, []string{f.Name, f.View, f.At, f.LSN, committed, f.Offset.String(), output.Thousands(f.Documents), output.Thousands(f.Parked)})
	}
	fmt.Fprintln(a.stdout)
	return output.Table(a.stdout, []string{"FROZEN", "OF", "AS OF", "LSN", "LAST COMMIT", "OFFSET", "DOCUMENTS", "PARKED"}, rows)
}
