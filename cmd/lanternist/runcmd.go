package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/node"
	"github.com/lanternist/lanternist/daemon/resources"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/output"
)

type runCmd struct {
	configFlag
	CPUProfile string `name:"cpu-profile" type:"path" help:"Write a CPU profile to this file at the end, for go tool pprof." placeholder:"FILE"`
	Adopt      bool   `help:"Replace the stored tables, views and settings of a cluster by those of this node's files. No other node may lead."`
}

// Run runs the daemon until the first signal, or until an error that needs a person.
func (c *runCmd) Run(a *app) (err error) {
	hangUps, stop := daemon.CatchHangUps()
	defer stop()
	cfg, err := c.load()
	if err != nil {
		return err
	}
	profiled, err := resources.ProfileCPU(c.CPUProfile)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, profiled()) }()
	log := a.logger(cfg.Log)
	for _, p := range slices.Concat(cfg.Warnings(), cfg.Overlooked()) {
		log.Warn(p.Error())
	}
	serve := daemon.Serve
	if cfg.Cluster != nil {
		serve = node.Serve
	}
	err = serve(a.ctx, cfg, log, daemon.Options{
		Version: version, Adopt: c.Adopt, HangUps: hangUps, Load: output.LogProgress(a.stderr, log, "load tables", "rows"),
	})
	if errors.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("%w: %s", err, whoListens(a.ctx, cfg))
	}
	return err
}

// whoListens explains why the port is in use.
func whoListens(ctx context.Context, cfg *config.Config) string {
	ctx, cancel := context.WithTimeout(ctx, remote.SourceQuestion+time.Second)
	defer cancel()
	if err := stores.Locked(ctx, cfg); err != nil {
		return fmt.Sprintf("the daemon of this configuration is running already: %v", err)
	}
	client, err := remote.NewClient(cfg)
	if err != nil {
		return err.Error()
	}
	if other, ok := errors.AsType[*remote.OtherDaemonError](client.Recognize(ctx)); ok {
		return fmt.Sprintf("by the daemon of another deployment (%s); set http.listen in %s to another port", other.Theirs, cfg.File)
	}
	return fmt.Sprintf("stop the program that uses it, or set http.listen in %s to another port", cfg.File)
}
