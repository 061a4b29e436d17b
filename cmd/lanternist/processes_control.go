package main

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"os"
	"slices"

	"github.com/lanternist/lanternist/cmd/lanternist/remote"
	"github.com/lanternist/lanternist/eventstore/process/inspect"
	"github.com/lanternist/lanternist/httpapi/wire"
)

// instanceRequest has the arguments of an operator's request.
type instanceRequest struct {
	configFlag
	instanceFilter
	Name string `arg:"" help:"The process."`
	Key  string `arg:"" optional:"" help:"The key of the instance."`
	Why  string `required:"" help:"The reason, which the history keeps." placeholder:"TEXT"`
	By   string `help:"Who asks. Default: $USER." placeholder:"NAME"`
	All  bool   `help:"Act on many instances, and give no key. Narrow them with --state, --status, --reason and --older."`
}

type (
	processesResumeCmd struct{ instanceRequest }
	processesUndoCmd   struct{ instanceRequest }
	processesCancelCmd struct{ instanceRequest }
	processesSkipCmd   struct {
		Step string `arg:"" help:"The step."`
		instanceRequest
	}
)

// Run asks instances to try again.
func (c *processesResumeCmd) Run(a *app) error { return c.ask(a, "resume", "") }

// Run asks instances to undo their steps.
func (c *processesUndoCmd) Run(a *app) error { return c.ask(a, "undo", "") }

// Run asks instances to end.
func (c *processesCancelCmd) Run(a *app) error { return c.ask(a, "cancel", "") }

// Run asks instances to skip a step.
func (c *processesSkipCmd) Run(a *app) error { return c.ask(a, "skip", c.Step) }

// ask sends the request to each selected instance. One that refuses does not stop the others.
func (c *instanceRequest) ask(a *app, action, step string) error {
	if filtered := c.instanceFilter != (instanceFilter{}); c.Name == "" || c.All == (c.Key != "") || c.All != filtered {
		return badInput(errors.New("give a process and either a key, or --all with --state, --status, --reason or --older"))
	}
	_, client, err := c.connect()
	if err != nil {
		return err
	}
	selected := []inspect.InstanceRow{{Key: c.Key}}
	if c.All {
		page, err := client.Instances(a.ctx, c.Name, c.query(), math.MaxInt)
		if err != nil {
			return err
		}
		selected = slices.DeleteFunc(page.Instances, inspect.InstanceRow.Ended)
		fmt.Fprintf(a.stdout, "Matching instances that have not ended: %d\n", len(selected))
	}
	var refusals []error
	for _, r := range selected {
		body := wire.InstanceRequest{Why: c.Why, Step: step, By: cmp.Or(c.By, os.Getenv("USER"))}
		err := client.PostJSON(a.ctx, remote.ProcessPath(c.Name, r.Key, action), body, nil)
		if refused, ok := errors.AsType[*remote.AnswerError](err); ok && refused.Status == http.StatusConflict {
			refusals = append(refusals, fmt.Errorf("%q: %w", r.Key, err))
			continue
		}
		if err != nil {
			return errors.Join(append(refusals, remote.Refusal(err))...)
		}
		fmt.Fprintf(a.stdout, "%s %q: asked to %s\n", c.Name, r.Key, action)
	}
	return errors.Join(refusals...)
}

// pauseTarget is a process or a service.
type pauseTarget struct {
	configFlag
	Name    string `arg:"" optional:"" help:"The process."`
	Service string `help:"A service in place of a process; sql means all SQL steps." placeholder:"NAME"`
}

type processesPauseCmd struct {
	pauseTarget
	Why string `help:"The reason, which list and stuck show." placeholder:"TEXT"`
}

type processesContinueCmd struct{ pauseTarget }

// Run stops calls.
func (c *processesPauseCmd) Run(a *app) error { return c.send(a, "pause", c.Why, "are paused") }

// Run lets calls continue.
func (c *processesContinueCmd) Run(a *app) error { return c.send(a, "continue", "", "continue") }

func (c *pauseTarget) send(a *app, action, why, result string) error {
	if (c.Name == "") == (c.Service == "") {
		return badInput(errors.New("give either the name of a process or --service"))
	}
	_, client, err := c.connect()
	if err != nil {
		return err
	}
	path := remote.ProcessPath(c.Name, action)
	if c.Service != "" {
		path = "/v1/process-services/" + url.PathEscape(c.Service) + "/" + action
	}
	if err := client.PostJSON(a.ctx, path, map[string]string{"why": why}, nil); err != nil {
		return remote.Refusal(err)
	}
	fmt.Fprintf(a.stdout, "%s: calls %s\n", c.Name+c.Service, result)
	return nil
}

type processesPurgeCmd struct {
	configFlag
	Name  string `arg:"" help:"The process."`
	Older string `required:"" help:"How long ago an instance must have ended, as in 90d." placeholder:"DURATION"`
}

// Run deletes the events of ended instances.
func (c *processesPurgeCmd) Run(a *app) error {
	_, client, err := c.connect()
	if err != nil {
		return err
	}
	for answer := (wire.PurgedInstances{More: true}); answer.More; {
		if err := client.PostJSON(a.ctx, remote.ProcessPath(c.Name, "purge"), map[string]string{"older": c.Older}, &answer); err != nil {
			return remote.Refusal(err)
		}
		fmt.Fprintf(a.stdout, "Instances purged: %d\n", answer.Purged)
	}
	return nil
}
