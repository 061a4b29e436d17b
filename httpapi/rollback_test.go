package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestRollback(t *testing.T) {
	w := newWorld(t, nil)
	w.get("/v1/views/orders/rollback").want(t, 404)
	started, leave := make(chan struct{}), make(chan error)
	w.cache.OnRollback = func(_ context.Context, progress projectors.Progress) error {
		progress(2, 5)
		started <- struct{}{}
		return <-leave
	}
	w.search.OnRollback = func(context.Context, projectors.Progress) error { return projectors.ErrNoRollback }
	w.do(http.MethodPost, "/v1/views/orders/rollback").want(t, 202).header(t, "Location", "/v1/views/orders/rollback")
	<-started
	// One change at a time, of either kind.
	w.do(http.MethodPost, "/v1/views/orders/rollback").want(t, 409)
	w.do(http.MethodPost, "/v1/views/orders/rebuild").want(t, 409)
	w.get("/v1/views/orders/rebuild").want(t, 404)
	if s := into[wire.RebuildBody](t, w.get("/v1/views/orders/rollback").want(t, 200)).Sinks["cache"]; s.Done != 2 || s.Total != 5 {
		t.Errorf("got %+v", s)
	}
	leave <- nil
	var state wire.RebuildBody
	devstack.Eventually(t, time.Minute, func() error {
		state = into[wire.RebuildBody](t, w.get("/v1/views/orders/rollback").want(t, 200))
		if state.State == wire.JobRunning {
			return fmt.Errorf("%+v", state)
		}
		return nil
	})
	if state.State != wire.JobFailed || state.Sinks["cache"].State != wire.JobDone || state.Sinks["search"].Error != projectors.ErrNoRollback.Error() {
		t.Errorf("got %+v", state)
	}
}

func TestRetire(t *testing.T) {
	w := newWorld(t, nil)
	w.get("/v1/views/orders/retire").want(t, 404)
	w.cache.OnRetire = func(_ context.Context, progress projectors.Progress) error {
		progress(1, 1)
		return nil
	}
	w.search.OnRetire = func(context.Context, projectors.Progress) error { return projectors.ErrNotRunning }
	w.do(http.MethodPost, "/v1/views/orders/retire").want(t, 202).header(t, "Location", "/v1/views/orders/retire")
	var state wire.RebuildBody
	devstack.Eventually(t, time.Minute, func() error {
		state = into[wire.RebuildBody](t, w.get("/v1/views/orders/retire").want(t, 200))
		if state.State == wire.JobRunning {
			return fmt.Errorf("%+v", state)
		}
		return nil
	})
	if state.Sinks["cache"].State != wire.JobDone || state.Sinks["cache"].Done != 1 || state.Sinks["search"].State != wire.JobFailed {
		t.Errorf("got %+v", state)
	}
}

func TestGenerations(t *testing.T) {
	w := newWorld(t, nil)
	w.cache.Reported.Generations = []projectors.GenerationStatus{
		{Number: 1, Current: true, Offset: 7, LSN: "0/10", Refusal: "is gone"}, {Number: 2, Live: true},
	}
	got := into[wire.GenerationsBody](t, w.get("/v1/views/orders/generations").want(t, 200))
	if cache := got.Sinks["cache"]; len(got.Sinks) != 2 || len(cache) != 2 || cache[0] != w.cache.Reported.Generations[0] || !cache[1].Live {
		t.Errorf("got %+v", got)
	}
	w.get("/v1/views/none/generations").want(t, 404)
}
