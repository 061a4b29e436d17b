package main

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/inspect"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
	"github.com/lanternist/lanternist/internal/output"
)

type processesCmd struct {
	List     processesListCmd     `cmd:"" help:"Count instances by state, or list the instances of a process."`
	Show     processesShowCmd     `cmd:"" help:"Show an instance: its state, what it waits for, and its history."`
	Stuck    processesStuckCmd    `cmd:"" help:"List the instances that need an operator."`
	Resume   processesResumeCmd   `cmd:"" help:"Let a stuck instance try again."`
	Skip     processesSkipCmd     `cmd:"" help:"Continue an instance without a step, or without its undo."`
	Undo     processesUndoCmd     `cmd:"" help:"Undo the steps of an instance in reverse order."`
	Cancel   processesCancelCmd   `cmd:"" help:"End an instance without undoing anything."`
	Pause    processesPauseCmd    `cmd:"" help:"Stop the calls of a process or to a service. Events are still processed."`
	Continue processesContinueCmd `cmd:"" help:"End a pause."`
	Purge    processesPurgeCmd    `cmd:"" help:"Delete the events of instances that ended long ago."`
	Test     processesTestCmd     `cmd:"" help:"Run tests of definitions in virtual time. Needs no daemon, no database and no services."`
	Graph    processesGraphCmd    `cmd:"" help:"Print definitions as Mermaid state diagrams."`
}

type processesTestCmd struct {
	configFlag
	Files   []string `arg:"" help:"Files with tests. Each names the file of its definition. With --history, files with definitions."`
	History int      `help:"Show where the definitions would decide differently for this many recent instances of each. The daemon must run." placeholder:"N"`
}

type processesGraphCmd struct {
	configFlag
	File string `arg:"" help:"A file with definitions, or the name of a configured process. A running daemon adds the numbers of instances."`
	Key  string `arg:"" optional:"" help:"Mark the path of this instance."`
}

// Run runs all tests and prints the history of those that fail.
func (c *processesTestCmd) Run(a *app) error {
	if c.History > 0 {
		return c.compareHistory(a)
	}
	if c.History < 0 {
		return badInput(errors.New("--history needs a positive number of instances"))
	}
	var tests []*processfile.Test
	var errs []error
	for _, file := range c.Files {
		text, err := os.ReadFile(file)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		parsed, err := processfile.ParseTests(file, text)
		tests, errs = append(tests, parsed...), append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return badInput(err)
	}
	failed := 0
	for _, t := range tests {
		trial, err := t.Run()
		if err == nil {
			fmt.Fprintf(a.stdout, "ok      %s\n", t.Name)
			continue
		}
		failed++
		fmt.Fprintf(a.stdout, "FAILED  %s\n  %s\n", t.Name, strings.ReplaceAll(err.Error(), "\n", "\n  "))
		if err := printHistory(a, trial); err != nil {
			return err
		}
	}
	if failed > 0 {
		return fmt.Errorf("%d of %s failed", failed, output.Count(len(tests), "test", "tests"))
	}
	return nil
}

// printHistory prints the events of an instance.
func printHistory(a *app, trial *process.Trial) error {
	var rows [][]string
	for _, h := range trial.History {
		rows = append(rows, []string{"  " + h.Time.Format(time.DateTime), h.Type, string(h.Data)})
	}
	return output.Table(a.stdout, []string{"  TIME", "EVENT", "DATA"}, rows)
}

// Run prints the diagrams.
func (c *processesGraphCmd) Run(a *app) error {
	if info, err := os.Stat(c.File); (err != nil || info.IsDir()) && !strings.ContainsAny(c.File, "./") {
		return c.byName(a)
	}
	if c.Key != "" {
		return badInput(errors.New("with a key, give the name of the process in place of its file"))
	}
	all, err := parseProcesses(c.File)
	if err != nil {
		return err
	}
	for i, p := range all {
		if i > 0 {
			fmt.Fprintln(a.stdout)
		}
		if err := p.Graph(a.stdout); err != nil {
			return err
		}
	}
	return nil
}

// byName prints the diagram of a configured process.
func (c *processesGraphCmd) byName(a *app) error {
	cfg, client, err := c.connect()
	if err != nil {
		return err
	}
	var graph inspect.ProcessGraph
	err = client.Get(a.ctx, remote.ProcessPath(c.File, "graph"), url.Values{"key": {c.Key}}, &graph)
	if !errors.Is(err, remote.ErrNoDaemon) || c.Key != "" {
		fmt.Fprint(a.stdout, graph.Mermaid)
		return remote.Refusal(err)
	}
	p, err := configuredProcess(cfg, c.File)
	if err != nil {
		return err
	}
	return p.Graph(a.stdout)
}

// parseProcesses reads files with definitions.
func parseProcesses(files ...string) (all []*process.Process, _ error) {
	var errs []error
	for _, file := range files {
		var parsed []*process.Process
		text, err := os.ReadFile(file)
		if err == nil {
			parsed, err = processfile.Parse(file, text)
		}
		all, errs = append(all, parsed...), append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return nil, badInput(err)
	}
	return all, nil
}

func configuredProcess(cfg *config.Config, name string) (*process.Process, error) {
	all, err := events.DeclaredProcesses(cfg)
	if err != nil {
		return nil, badInput(err)
	}
	for _, p := range all {
		if p.Name == name {
			return p, useContracts(cfg, p)
		}
	}
	return nil, fmt.Errorf("events.processes has no process %q", name)
}

// useContracts gives processes the contracts of a configuration.
func useContracts(cfg *config.Config, all ...*process.Process) error {
	registry, err := events.LoadContracts(cfg)
	if err == nil {
		err = processfile.UseContracts(registry, all...)
	}
	if err != nil {
		return badInput(err)
	}
	return nil
}

// compareHistory makes the decisions of recorded instances again.
func (c *processesTestCmd) compareHistory(a *app) error {
	cfg, client, err := c.connect()
	if err != nil {
		return err
	}
	all, err := parseProcesses(c.Files...)
	if err == nil {
		err = useContracts(cfg, all...)
	}
	if err != nil {
		return err
	}
	var errs []error
	for _, p := range all {
		report := inspect.Comparison{Process: p, Out: a.stdout}
		if err := client.RecentInstances(a.ctx, p.Name, c.History, report.Add); err != nil {
			return err
		}
		errs = append(errs, report.Finish())
	}
	return errors.Join(errs...)
}
