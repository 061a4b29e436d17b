package main

import (
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/demo"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/output"
)

type demoCmd struct {
	Once      bool          `help:"Run for a limited time, then compare every document with the source, and exit."`
	For       time.Duration `default:"20s" help:"How long the traffic of --once lasts."`
	Rate      int           `default:"300" help:"Transactions per second. The demo slows down while documents lag by more than a second. 0 means as many as the database can process."`
	Workers   int           `default:"4" help:"Number of connections with traffic."`
	Customers int           `default:"8000" help:"Number of customers at the start."`
	Products  int           `default:"2000" help:"Number of products at the start."`
	Orders    int           `default:"20000" help:"Number of orders at the start."`
	Postgres  string        `help:"Postgres version, 14 to 18. Default: the installed one, or else 17." placeholder:"VERSION"`
	Listen    string        `default:"127.0.0.1:8090" help:"Where the API listens; another port is taken when this one is in use."`
	Nodes     int           `default:"1" help:"Number of daemons, at most 5. Several form a cluster whose leader you can kill."`
	Seed      uint64        `help:"Seed of the traffic. Default: another one each time."`
	Verbose   bool          `short:"v" help:"Show the daemon's log."`
	JSON      bool          `help:"Print the summary of --once as JSON."`
	SQL       string        `name:"sql" help:"Run a statement on the database of a running demo, print a token for it, and exit." placeholder:"STATEMENT"`
	Database  string        `help:"For --sql: the URL that the running demo has printed." placeholder:"URL"`
}

// Run runs the demonstration, or the statement that --sql gives.
func (c *demoCmd) Run(a *app) error {
	if c.SQL != "" {
		return c.write(a)
	}
	if c.Nodes < 1 || c.Nodes > demo.MaxNodes {
		return badInput(fmt.Errorf("--nodes is %d; it must be between 1 and %d", c.Nodes, demo.MaxNodes))
	}
	if c.Workers < 0 {
		return badInput(fmt.Errorf("--workers is %d; it must be at least 1", c.Workers))
	}
	log := func(config.Log) *slog.Logger { return a.logger(config.Log{Level: "warn"}) }
	if c.Verbose {
		log = a.logger
	}
	s, err := demo.Run(a.ctx, demo.Options{
		Once: c.Once, For: c.For, Rate: c.Rate, Workers: c.Workers, Customers: c.Customers, Products: c.Products, Orders: c.Orders,
		Postgres: c.Postgres, Listen: c.Listen, Nodes: c.Nodes, Verbose: c.Verbose, Seed: c.Seed,
		Out: a.stdout, Messages: a.stderr, Log: log,
		Progress: func(what, unit string) capture.Progress { return a.newProgress(what, unit) },
	})
	if s == nil && err == nil && c.Once {
		return errors.New("interrupted; no document was compared")
	}
	if s == nil {
		return err
	}
	if c.JSON {
		err = errors.Join(err, output.JSON(a.stdout, s))
	} else {
		s.Print(a.stdout)
	}
	if err == nil && !s.Equal() {
		return &exitError{exitDifferent, fmt.Errorf("%s not as the source says, %s parked",
			output.Count(s.Comparison.Different+s.Comparison.Missing+s.Comparison.Extra, "document is", "documents are"), output.Count(s.Parked, "is", "are"))}
	}
	return err
}
