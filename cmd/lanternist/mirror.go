package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/output"
)

type mirrorCmd struct {
	Checkpoint mirrorCheckpointCmd `cmd:"" help:"Store a copy of the mirror in the archive now."`
	List       mirrorListCmd       `cmd:"" help:"List the copies in the archive."`
}

type mirrorCheckpointCmd struct {
	configFlag
	JSON bool `help:"Print as JSON."`
}

// Run copies the mirror. The running daemon does it; without a daemon, this process does.
func (c *mirrorCheckpointCmd) Run(a *app) error {
	cfg, client, err := c.connect()
	if err != nil {
		return err
	}
	var made *wire.CheckpointStatus
	err = a.withAPI(cfg, client, daemon.Offline.Checkpoints, func(ctx context.Context, client *remote.Client) (err error) {
		made, err = c.ask(ctx, client, a.newProgress("checkpoint mirror", "bytes"))
		return err
	})
	switch {
	case err != nil:
		return refusedInput(err)
	case c.JSON:
		return output.JSON(a.stdout, made)
	}
	fmt.Fprintf(a.stdout, "%s: %s, %s, %s, up to %s\n", made.Name,
		output.Count(made.Tables, "table", "tables"), output.Count(made.Rows, "row", "rows"), output.Bytes(made.Bytes), made.LSN)
	return nil
}

func (c *mirrorCheckpointCmd) ask(ctx context.Context, client *remote.Client, bar *output.Progress) (*wire.CheckpointStatus, error) {
	defer bar.Finish()
	const path = "/v1/mirror/checkpoints"
	var answer wire.CheckpointBody
	if err := client.Post(ctx, path, &answer); err != nil {
		return nil, err
	}
	for answer.State == wire.JobRunning {
		bar.Set(answer.Done, answer.Total)
		if err := poll(ctx, client, path+"/making", &answer, "the daemon goes on with it"); err != nil {
			return nil, err
		}
	}
	if answer.Result == nil {
		return nil, errors.New(answer.Error)
	}
	return answer.Result, nil
}

type mirrorListCmd struct {
	configFlag
	JSON bool `help:"Print as JSON."`
}

// Run lists the copies. Without a running daemon, it reads the archive.
func (c *mirrorListCmd) Run(a *app) error {
	cfg, client, err := c.connect()
	if err != nil {
		return err
	}
	var answer wire.CheckpointsBody
	err = a.withAPI(cfg, client, daemon.Offline.Checkpoints, func(ctx context.Context, client *remote.Client) error {
		return client.Get(ctx, "/v1/mirror/checkpoints", nil, &answer)
	})
	switch {
	case err != nil:
		return refusedInput(err)
	case c.JSON:
		return output.JSON(a.stdout, answer)
	}
	var rows [][]string
	for _, s := range answer.Checkpoints {
		committed := "-"
		if !s.Committed.IsZero() {
			committed = s.Committed.Format(time.RFC3339Nano)
		}
		rows = append(rows, []string{s.Name, s.Made.Local().Format(time.DateTime), s.LSN, committed, output.Thousands(s.Tables), output.Thousands(s.Rows), output.Bytes(s.Bytes)})
	}
	err = output.Table(a.stdout, []string{"CHECKPOINT", "MADE", "LSN", "LAST COMMIT", "TABLES", "ROWS", "SIZE"}, rows)
	for _, d := range answer.Damaged {
		fmt.Fprintf(a.stdout, "\n%s\n", d)
	}
	return err
}
