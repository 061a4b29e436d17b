package main

import (
	"errors"
	"io"
	"net/url"
	"strconv"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/eventstore/process/inspect"
	"github.com/lanternist/lanternist/internal/output"
)

// instanceFilter selects instances of a process.
type instanceFilter struct {
	State  string `help:"Only instances in this state or step."`
	Status string `help:"Only instances that are running, undoing, stuck, completed, undone or cancelled."`
	Reason string `help:"Only instances whose reason contains this text." placeholder:"TEXT"`
	Older  string `help:"Only instances that have been in their state for longer, as in 1d." placeholder:"DURATION"`
}

func (f *instanceFilter) query() url.Values {
	return url.Values{"state": {f.State}, "status": {f.Status}, "reason": {f.Reason}, "older": {f.Older}}
}

type processesListCmd struct {
	configFlag
	instanceFilter
	Name  string `arg:"" optional:"" help:"The process whose instances are listed, the oldest first."`
	Limit int    `default:"100" help:"The most instances to list."`
	JSON  bool   `help:"Print as JSON."`
}

type processesStuckCmd struct {
	configFlag
	Limit int  `default:"100" help:"The most instances of each process, up to 1000."`
	JSON  bool `help:"Print as JSON."`
}

type processesShowCmd struct {
	configFlag
	Name   string `arg:"" help:"The process."`
	Key    string `arg:"" help:"The key of the instance."`
	AsTest bool   `help:"Print a test that repeats the instance's inputs."`
	JSON   bool   `help:"Print as JSON."`
}

// printAnswer prints an answer of the daemon as JSON or with text, unless the request has failed.
func printAnswer(a *app, err error, answer any, text func(io.Writer) error) error {
	switch {
	case err != nil:
		return remote.Refusal(err)
	case a.json:
		return output.JSON(a.stdout, answer)
	}
	return text(a.stdout)
}

// Run prints the numbers of instances, or the instances of one process.
func (c *processesListCmd) Run(a *app) error {
	if c.Name == "" && c.instanceFilter != (instanceFilter{}) {
		return badInput(errors.New("--state, --status, --reason and --older need the name of a process"))
	}
	_, client, err := c.connect()
	if err != nil {
		return err
	}
	if c.Name == "" {
		var o inspect.ProcessOverview
		return printAnswer(a, client.Get(a.ctx, remote.ProcessPath(), nil, &o), &o, o.Print)
	}
	page, err := client.Instances(a.ctx, c.Name, c.query(), c.Limit)
	return printAnswer(a, err, page, page.Print)
}

// Run prints the instances that are stuck or overdue.
func (c *processesStuckCmd) Run(a *app) error {
	_, client, err := c.connect()
	if err != nil {
		return err
	}
	var o inspect.ProcessOverview
	err = client.Get(a.ctx, remote.ProcessPath(), url.Values{"status": {"stuck"}, "limit": {strconv.Itoa(c.Limit)}}, &o)
	return printAnswer(a, err, &o, o.PrintStuck)
}

// Run prints an instance.
func (c *processesShowCmd) Run(a *app) error {
	if c.Name == "" || c.Key == "" || c.AsTest && c.JSON {
		return badInput(errors.New("give a process, a key, and at most one of --as-test and --json"))
	}
	cfg, client, err := c.connect()
	if err != nil {
		return err
	}
	d, err := client.Instance(a.ctx, c.Name, c.Key)
	if err != nil || !c.AsTest {
		return printAnswer(a, err, d, d.Print)
	}
	p, err := configuredProcess(cfg, c.Name)
	if err != nil {
		return err
	}
	recording, err := d.Recording()
	if err != nil {
		return err
	}
	text, err := p.AsTest(recording)
	if err == nil {
		_, err = io.WriteString(a.stdout, text)
	}
	return err
}
