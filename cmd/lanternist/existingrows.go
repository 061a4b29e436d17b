package main

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/output"
)

type existingRowsCmd struct {
	Send   existingSendCmd   `cmd:"" help:"Send the rows that tables have now to a relay or a queue, and wait for the end."`
	Show   existingShowCmd   `cmd:"" help:"Show the progress of the latest request, by table."`
	Cancel existingCancelCmd `cmd:"" help:"Stop sending existing rows. Changes are still sent."`
}

type existingFlags struct {
	configFlag
	Consumer string `arg:"" help:"The relay or queue, as named in events.consumers."`
	JSON     bool   `help:"Print as JSON."`
}

type existingSendCmd struct {
	existingFlags
	Table  []string `help:"Only this table; may be repeated. Default: all tables whose existing rows the consumer reads." placeholder:"TABLE"`
	NoWait bool     `help:"Return when the daemon has stored the request."`
}

type existingShowCmd struct{ existingFlags }

type existingCancelCmd struct{ existingFlags }

// Run asks the running daemon for the rows. If this command ends early, the daemon continues.
func (c *existingSendCmd) Run(a *app) error {
	client, status, err := c.ask(a, http.MethodPost, url.Values{"table": c.Table})
	if err == nil && !c.NoWait {
		status, err = c.follow(a, client, status)
	}
	if err != nil {
		return err
	}
	if err := c.print(a, &status); err != nil {
		return err
	}
	if status.State == consumers.RunCanceled {
		return errors.New("the request was canceled before its end")
	}
	return nil
}

// follow shows the progress of a run until it ends.
func (c *existingSendCmd) follow(a *app, client *remote.Client, status consumers.RunStatus) (consumers.RunStatus, error) {
	bar := a.newProgress("existing rows "+c.Consumer, "rows")
	defer bar.Finish()
	for started := status.Started; status.State == consumers.RunRunning; {
		bar.Set(status.Rows, status.Total)
		err := backoff.Sleep(a.ctx, pollEvery)
		if err == nil {
			status = consumers.RunStatus{}
			err = client.Get(a.ctx, c.path(), nil, &status)
		}
		if err != nil {
			return status, fmt.Errorf("%w; the request stays, also after a restart; see: lanternist existing-rows show %s", err, c.Consumer)
		}
		if !status.Started.Equal(started) {
			return status, fmt.Errorf("the request has ended, and another one has begun; see: lanternist existing-rows show %s", c.Consumer)
		}
	}
	return status, nil
}

// Run prints the progress.
func (c *existingShowCmd) Run(a *app) error { return c.askAndPrint(a, http.MethodGet) }

// Run cancels the request, and prints how far it came.
func (c *existingCancelCmd) Run(a *app) error { return c.askAndPrint(a, http.MethodDelete) }

func (c *existingFlags) askAndPrint(a *app, method string) error {
	_, status, err := c.ask(a, method, nil)
	if err != nil {
		return err
	}
	return c.print(a, &status)
}

func (c *existingFlags) path() string {
	return "/v1/consumers/" + url.PathEscape(c.Consumer) + "/existing-rows"
}

func (c *existingFlags) ask(a *app, method string, query url.Values) (client *remote.Client, status consumers.RunStatus, err error) {
	if _, client, err = c.connect(); err != nil {
		return nil, status, err
	}
	err = client.Do(a.ctx, method, c.path(), query, &status)
	if errors.Is(err, remote.ErrNoDaemon) {
		return nil, status, fmt.Errorf("%w; start it: lanternist run", err)
	}
	return client, status, remote.Refusal(err)
}

func (c *existingFlags) print(a *app, s *consumers.RunStatus) error {
	if c.JSON {
		return output.JSON(a.stdout, s)
	}
	var rows [][]string
	notes := ""
	for _, t := range s.Tables {
		rows = append(rows, []string{t.Table, string(t.State), output.Thousands(t.Rows), output.Thousands(t.Total)})
		if t.Reason != "" {
			notes += output.Escapef("\n%s waits: %s\n", t.Table, t.Reason)
		}
	}
	err := output.Table(a.stdout, []string{"TABLE", "STATE", "ROWS", "TOTAL"}, rows)
	fmt.Fprint(a.stdout, notes)
	return err
}
