package httpapi

import (
	"context"
	"errors"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/views/plan"
)

// endlessChanges prepares changes that run until they are canceled.
type endlessChanges struct {
	faulty  atomic.Bool
	options chan plan.Options // of each change that begins
	causes  chan error        // of each change that ends
}

func (*endlessChanges) Deployed() *plan.Deployment { return &plan.Deployment{} }

func (c *endlessChanges) Prepare(_ context.Context, o plan.Options) (*Change, error) {
	if c.faulty.Load() {
		return nil, &RefusedError{Problems: []string{"no such column"}}
	}
	return &Change{Plan: plan.New(c.Deployed(), c.Deployed(), o), Run: func(ctx context.Context, steps func([]wire.Step)) error {
		steps([]wire.Step{{Action: plan.Add, Kind: "projector", Subject: "orders.search", State: wire.StepRunning, Retrying: "ambiguous"}})
		c.options <- o
		<-ctx.Done()
		c.causes <- context.Cause(ctx)
		return context.Cause(ctx)
	}}, nil
}

func TestApplyReplacesARunningOne(t *testing.T) {
	changes := &endlessChanges{options: make(chan plan.Options, 2), causes: make(chan error, 2)}
	w := newWorld(t, func(_ *route.Config, p *Parts) { p.Changes = changes })
	first := into[wire.ApplyBody](t, w.do(http.MethodPost, "/v1/apply?keep_data=true&allow_missing=true").want(t, 202))
	if o := <-changes.options; !o.AllowMissing || !first.Replaces.IsZero() {
		t.Errorf("%+v, %+v", o, first)
	}
	if jobs := w.server.Jobs(); len(jobs) != 1 || jobs[0].Retrying != "orders.search: ambiguous" || jobs[0].Left != nil {
		t.Errorf("jobs: %+v", jobs)
	}

	w.do(http.MethodPost, "/v1/apply?dry_run=true").want(t, 200)
	changes.faulty.Store(true)
	w.do(http.MethodPost, "/v1/apply").want(t, 422)
	if len(changes.causes) > 0 {
		t.Fatal("a dry run or a faulty configuration has ended the change")
	}

	changes.faulty.Store(false)
	second := into[wire.ApplyBody](t, w.do(http.MethodPost, "/v1/apply").want(t, 202))
	if cause := <-changes.causes; !errors.Is(cause, errApplyReplaced) || !second.Replaces.Equal(first.Started) {
		t.Errorf("the first ended with %v; the second is %+v", cause, second)
	}
	if o := <-changes.options; !o.KeepData || o.AllowMissing {
		t.Errorf("the second has the options %+v", o)
	}
}
