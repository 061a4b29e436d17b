package httpapi

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/executor"
	"github.com/lanternist/lanternist/eventstore/process/inspect"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/yamlfile"
	"github.com/lanternist/lanternist/store/journal"
)

// Processes is what the API needs of processes. The zero value has no processes.
type Processes struct {
	Executor  *executor.Executor
	Inspector *inspect.Inspector
}

type processRoutes struct {
	Processes
	events *eventRoutes // finds inputs in the journal
}

// ProcessPath names a process.
type ProcessPath struct {
	Name string `path:"name" maxLength:"64" doc:"The process."`
}

// InstancePath names an instance.
type InstancePath struct {
	ProcessPath
	Key string `path:"key" maxLength:"1024" doc:"The key of the instance."`
}

// InstanceSelection selects instances by status.
type InstanceSelection struct {
	Status string `query:"status" enum:"running,undoing,stuck,completed,undone,cancelled" doc:"List the instances with this status. stuck includes overdue ones."`
	Limit  int    `query:"limit" minimum:"1" maximum:"1000" default:"100" doc:"The most instances of a process."`
}

type listInstancesInput struct {
	ProcessPath
	InstanceSelection
	State  string `query:"state" format:"name" maxLength:"64" doc:"Only instances in this state or step."`
	Reason string `query:"reason" maxLength:"1000" doc:"Only instances whose reason contains this text."`
	Older  string `query:"older" maxLength:"32" doc:"Only instances that have been in their state for longer, such as 1d."`
	Newest bool   `query:"newest" doc:"Begin with the instance that entered its state last."`
	Cursor string `query:"cursor" maxLength:"1100" doc:"The member next of the previous page."`
}

type processGraphInput struct {
	ProcessPath
	Key string `query:"key" maxLength:"1024" doc:"Mark the path of this instance."`
}

const processPath = "/v1/processes/{name}"

func registerProcesses(api huma.API, s *Server, parts *Parts) {
	r := &processRoutes{parts.Processes, &eventRoutes{cfg: s.cfg, ending: s.ending, journal: s.journal, log: s.log, translator: parts.Translator}}
	always := sqlRoutes{api: api, tag: "processes", log: s.log, timeout: s.cfg.ReadTimeout}
	sqlRoute(&always, always.operation("list-processes", http.MethodGet, "/v1/processes", "Count the instances of all processes by state"), r.overview)
	g := new(always)
	if r.Executor == nil {
		g.disabled = "no process is configured: set events.processes and events.store.url"
	}
	sqlRoute(g, g.operation("list-instances", http.MethodGet, processPath, "List the instances of a process", 404), r.list)
	sqlRoute(g, g.operation("get-process-graph", http.MethodGet, processPath+"/graph", "Draw a process", 404), r.graph)
	sqlRoute(g, g.operation("get-instance", http.MethodGet, processPath+"/{key}", "Read an instance with its history", 404), r.show)
	sqlRoute(g, g.operation("get-instance-inputs", http.MethodGet, processPath+"/{key}/inputs", "Read an instance with the events that it received", 404), r.inputs)
	r.registerControl(g)
}

func (r *processRoutes) overview(ctx context.Context, in *InstanceSelection) (inspect.ProcessOverview, error) {
	if r.Inspector == nil {
		return inspect.ProcessOverview{Processes: []inspect.ProcessSummary{}}, nil
	}
	return r.Inspector.Overview(ctx, process.Status(in.Status), in.Limit)
}

func (r *processRoutes) list(ctx context.Context, in *listInstancesInput) (inspect.InstancePage, error) {
	f := inspect.Filter{State: in.State, Status: process.Status(in.Status), Reason: in.Reason, Newest: in.Newest, Cursor: in.Cursor, Limit: in.Limit}
	if in.Older != "" {
		older, err := yamlfile.ParseDuration(strings.TrimSpace(in.Older))
		if err != nil {
			return inspect.InstancePage{}, route.BadQuery("older", in.Older, "%v", err)
		}
		f.Before = time.Now().Add(-older)
	}
	return r.Inspector.List(ctx, in.Name, f)
}

func (r *processRoutes) graph(ctx context.Context, in *processGraphInput) (*inspect.ProcessGraph, error) {
	return r.Inspector.Graph(ctx, in.Name, in.Key)
}

func (r *processRoutes) show(ctx context.Context, in *InstancePath) (*inspect.InstanceDetail, error) {
	return r.Inspector.Show(ctx, in.Name, in.Key)
}

// inputs searches the journal for half the time that a request has. Inputs that are not found by then are left out.
func (r *processRoutes) inputs(ctx context.Context, in *InstancePath) (*inspect.InstanceDetail, error) {
	d, err := r.show(ctx, in)
	if err != nil {
		return nil, err
	}
	until := time.Now().Add(r.events.cfg.ReadTimeout / 2)
	return d, r.Inspector.AddInputs(ctx, d, func(ctx context.Context, id string, before time.Time) (*event.Envelope, error) {
		ctx, cancel := context.WithDeadline(ctx, until)
		defer cancel()
		e, err := r.findInput(ctx, id, before)
		if isNotFound(err) || errors.Is(err, journal.ErrTrimmed) || errors.Is(err, context.DeadlineExceeded) {
			return nil, nil
		}
		return &e, err
	})
}

func (r *processRoutes) findInput(ctx context.Context, id string, before time.Time) (e event.Envelope, err error) {
	var span stream.Span
	if span.After, err = r.events.findFrom(ctx, id, before); err != nil {
		return e, err
	}
	if span.Last, err = r.events.journal.SeekTime(ctx, before); err != nil {
		return e, err
	}
	return r.events.find(ctx, eventQuery{id: id}, span, time.Time{})
}
