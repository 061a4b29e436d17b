package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/store/mirror/copies"
)

type mirrorCmd struct {
	Checkpoint mirrorCheckpointCmd `cmd:"" help:"Store a copy of the mirror in the archive now."`
	List       mirrorListCmd       `cmd:"" help:"List the copies in the archive."`
}

type mirrorCheckpointCmd struct {
	configFlag
	JSON bool `help:"Print as JSON."`
}

// checkpointAnswer is the API's status of a copy that is being made.
type checkpointAnswer struct {
	State       string                 `json:"state"`
	Done, Total int64                  //
	Result      *wire.CheckpointStatus `json:"result"`
	Error       string                 `json:"error"`
}

// Run copies the mirror. The running daemon does it; without a daemon, this process does.
func (c *mirrorCheckpointCmd) Run(a *app) error {
	cfg, client, err := c.connect()
	if err != nil {
		return err
	}
	bar := a.newProgress("checkpoint mirror", "bytes")
	made, err := c.ask(a.ctx, client, bar)
	if errors.Is(err, remote.ErrNoDaemon) {
		made, err = c.alone(a, cfg, bar)
	}
	bar.Finish()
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
	const path = "/v1/mirror/checkpoints"
	var answer checkpointAnswer
	if err := client.Post(ctx, path, &answer); err != nil {
		return nil, err
	}
	for answer.State == "running" {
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

func (c *mirrorCheckpointCmd) alone(a *app, cfg *config.Config, bar *output.Progress) (status *wire.CheckpointStatus, err error) {
	err = daemon.WithCheckpoints(a.ctx, cfg, a.logger(config.Log{Level: "warn"}), func(k *copies.Keeper) error {
		stored, err := k.Make(a.ctx, bar.Set)
		if err == nil {
			told := wire.CheckpointStatusOf(stored.Manifest)
			status = &told
		}
		return err
	})
	return status, err
}

type mirrorListCmd struct {
	configFlag
	JSON bool `help:"Print as JSON."`
}

// checkpointsAnswer is the API's list of copies.
type checkpointsAnswer struct {
	Checkpoints []wire.CheckpointStatus `json:"checkpoints"`
	Damaged     []string                `json:"damaged,omitempty"`
}

// Run lists the copies. Without a running daemon, it reads the archive.
func (c *mirrorListCmd) Run(a *app) error {
	cfg, client, err := c.connect()
	if err != nil {
		return err
	}
	var answer checkpointsAnswer
	err = client.Get(a.ctx, "/v1/mirror/checkpoints", nil, &answer)
	if errors.Is(err, remote.ErrNoDaemon) {
		answer, err = c.alone(a, cfg)
	}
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

func (c *mirrorListCmd) alone(a *app, cfg *config.Config) (answer checkpointsAnswer, err error) {
	answer.Checkpoints = []wire.CheckpointStatus{}
	err = daemon.WithCheckpoints(a.ctx, cfg, a.logger(config.Log{Level: "warn"}), func(k *copies.Keeper) error {
		list, err := k.List(a.ctx)
		for _, m := range list.Manifests {
			answer.Checkpoints = append(answer.Checkpoints, wire.CheckpointStatusOf(m))
		}
		for _, d := range list.Damaged {
			answer.Damaged = append(answer.Damaged, d.Error())
		}
		return err
	})
	return answer, err
}
