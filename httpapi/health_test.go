package httpapi

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/views/query"
)

// The daemon is ready when every view can be read and is kept up to date.
func TestReadyMeansThatEveryViewCanBeRead(t *testing.T) {
	closed, open := sink.CircuitStatus{State: sink.CircuitClosed, Reads: sink.CircuitClosed}, sink.CircuitStatus{State: sink.CircuitOpen, Reads: sink.CircuitOpen, Error: "refused"}
	refusing := sink.CircuitStatus{State: sink.CircuitOpen, Reads: sink.CircuitClosed, Error: "read-only"}
	building := projectors.Status{State: projectors.StateBuilding}
	refused := projectors.Status{State: projectors.StateStopped, Error: "No handler for type [keywrod]", Hint: "correct the view"}
	running := projectors.Status{State: projectors.StateRunning, Generation: 1}
	for name, c := range map[string]struct {
		cache  projectors.Status
		added  bool
		sink   sink.CircuitStatus
		reason string // "" is ready
	}{
		"running":                             {running, false, closed, ""},
		"its sink does not answer":            {running, false, open, "orders.cache cannot be read"},
		"its sink refuses writes":             {running, false, refusing, ""},
		"being built":                         {building, false, closed, "orders.cache is building"},
		"added and being built":               {building, true, closed, ""},
		"cannot be built":                     {refused, false, closed, "orders.cache cannot be built"},
		"added and cannot be built":           {refused, true, closed, "orders.cache cannot be built"},
		"paused, because a column is missing": {projectors.Status{State: projectors.StatePaused, Generation: 1}, false, closed, "orders.cache is paused"},
	} {
		w := newWorld(t, func(_ *route.Config, parts *Parts) {
			parts.Sinks = func() []projectors.SinkStatus { return []projectors.SinkStatus{{Sink: "cache", Circuit: c.sink}} }
			parts.Views[0].Added = c.added
		})
		c.cache.Projector, c.cache.View, c.cache.Sink = "orders.cache", "orders", "cache"
		w.cache.Reported = c.cache
		want := 200
		if c.reason != "" {
			want = 503
		}
		answer := w.get("/readyz").want(t, want)
		status := into[wire.Status](t, w.get("/v1/status").want(t, 200))
		named := slices.ContainsFunc(status.NotReady, func(reason string) bool { return strings.HasPrefix(reason, c.reason) })
		if status.Ready != (c.reason == "") || !strings.Contains(string(answer.body), c.reason) || c.reason != "" && !named {
			t.Errorf("%s: /readyz %s, status ready %v %q; want %q", name, answer.body, status.Ready, status.NotReady, c.reason)
		}
		gauge := "lanternist_ready 1"
		if c.reason != "" {
			gauge = "lanternist_ready 0"
		}
		if metrics := string(w.get("/metrics").want(t, 200).body); !strings.Contains(metrics, gauge) {
			t.Errorf("%s: metrics lack %q", name, gauge)
		}
	}
}

// fixedStatus is a projector of events that only has a status.
type fixedStatus struct {
	reads.Replayer
	status projectors.Status
}

func (f fixedStatus) Status() projectors.Status { return f.status }

func TestStoppedConsumersDoNotCountForReadiness(t *testing.T) {
	w := newWorld(t, func(_ *route.Config, parts *Parts) {
		for _, name := range []string{"relay.hook", "queue.mail", "process.order"} {
			parts.Streams = append(parts.Streams, fixedStatus{status: projectors.Status{Projector: name, State: projectors.StateStopped, Error: "410 Gone"}})
		}
	})
	w.get("/readyz").want(t, 200)
	w.get("/readyz?for=reads").want(t, 200)
	if status := into[wire.Status](t, w.get("/v1/status").want(t, 200)); !status.Ready {
		t.Errorf("not ready: %q", status.NotReady)
	}
	if metrics := string(w.get("/metrics").want(t, 200).body); !strings.Contains(metrics, "lanternist_ready 1") {
		t.Error("lanternist_ready is not 1")
	}
}

func TestReadyForReads(t *testing.T) {
	var silent []string
	everyProjector := func(w *world, state projectors.State, generation int) {
		for _, p := range w.server.views.Projectors() {
			status := &p.(*apitest.Projector).Reported
			status.State, status.Generation = state, generation
		}
	}
	for name, c := range map[string]struct {
		fault        func(*world)
		plain, reads int
	}{
		"no fault":           {func(*world) {}, 200, 200},
		"one view is paused": {func(w *world) { w.cache.Reported.State = projectors.StatePaused }, 503, 200},
		"one view is built":  {func(w *world) { w.cache.Reported.Generation = 0 }, 503, 200},
		"all views stopped":  {func(w *world) { everyProjector(w, projectors.StateStopped, 1) }, 503, 200},
		"first load":         {func(w *world) { everyProjector(w, projectors.StateWaiting, 0) }, 503, 503},
		"source is down":     {func(w *world) { w.source.Mu.Lock(); defer w.source.Mu.Unlock(); w.source.Reported = cdc.Stats{} }, 200, 200},
		"one sink is down":   {func(*world) { silent = []string{"cache"} }, 503, 200},
		"all sinks are down": {func(*world) { silent = []string{"cache", "search"} }, 503, 503},
		"daemon stops":       {func(w *world) { w.server.Drain() }, 200, 503},
		"no views": {func(w *world) {
			for _, v := range w.server.views.All() {
				w.server.DropView(v.Name())
			}
		}, 200, 200},
	} {
		t.Run(name, func(t *testing.T) {
			silent = nil
			w := newWorld(t, func(_ *route.Config, parts *Parts) {
				parts.Sinks = func() (all []projectors.SinkStatus) {
					for _, store := range silent {
						all = append(all, projectors.SinkStatus{Sink: store, Circuit: sink.CircuitStatus{Reads: sink.CircuitOpen}})
					}
					return all
				}
			})
			w.search.Reported.Sink = "search"
			c.fault(w)
			w.get("/readyz").want(t, c.plain)
			w.get("/readyz?for=reads").want(t, c.reads)
		})
	}
}

func TestReadyForSomethingElse(t *testing.T) {
	if answer := newWorld(t, nil).get("/readyz?for=writes").want(t, 422); !strings.Contains(string(answer.body), "reads") {
		t.Errorf("the answer does not name the valid value: %s", answer.body)
	}
}

// Readers of a view without documents are told why it has none.
func TestViewWithoutDocuments(t *testing.T) {
	w := newWorld(t, nil)
	w.docs.OnGet = func(string) (query.Document, error) { return query.Document{}, query.ErrUnavailable }
	for _, c := range []struct {
		status projectors.Status
		want   string
	}{
		{projectors.Status{State: projectors.StateBuilding}, "view orders is being built"},
		{projectors.Status{State: projectors.StateStopped, Error: "no handler for type [keywrod]", Hint: "correct the view"},
			"view orders cannot be built: no handler for type [keywrod]; correct the view"},
	} {
		w.cache.Reported = c.status
		if answer := w.get("/v1/views/orders/1").want(t, 503); !strings.Contains(string(answer.body), c.want) {
			t.Errorf("answer %s, want %s", answer.body, c.want)
		}
	}
}

func TestMetricsOfASourceThatIsAway(t *testing.T) {
	w := newWorld(t, nil)
	for _, c := range []struct {
		stats cdc.Stats
		want  []string
	}{
		{cdc.Stats{Connected: true, Keepalive: cdc.Keepalive{Time: time.Now().Add(time.Hour)}}, []string{"lanternist_source_connected 1", "lanternist_source_silent_seconds 0\n"}},
		{cdc.Stats{}, []string{"lanternist_source_connected 0"}},
	} {
		w.source.Mu.Lock()
		w.source.Reported = c.stats
		w.source.Mu.Unlock()
		metrics := string(w.get("/metrics").want(t, 200).body)
		for _, want := range c.want {
			if !strings.Contains(metrics, want) {
				t.Errorf("connected %v: metrics lack %q", c.stats.Connected, want)
			}
		}
	}
}

// All views of a sink share its circuit. Its error names the view whose write failed last, so it is shown with the sink
// only.
func TestAnErrorOfTheSinkIsNotThatOfAView(t *testing.T) {
	const shared = "cache customers: write documents: connection refused"
	w := newWorld(t, func(_ *route.Config, parts *Parts) {
		parts.Sinks = func() []projectors.SinkStatus {
			return []projectors.SinkStatus{{Sink: "cache", Circuit: sink.CircuitStatus{State: sink.CircuitOpen, Reads: sink.CircuitClosed, Error: shared}}}
		}
	})
	w.cache.Reported.State, w.cache.Reported.Error = projectors.StateRetrying, shared
	status := into[wire.Status](t, w.get("/v1/status").want(t, 200))
	if status.Sinks[0].Circuit.Error != shared {
		t.Errorf("the sink's error: %q", status.Sinks[0].Circuit.Error)
	}
	for _, p := range status.Projectors {
		if strings.Contains(p.Error, "customers") {
			t.Errorf("%s has the error of another view: %s", p.Projector, p.Error)
		}
	}
}

func TestReadyForTakeover(t *testing.T) {
	newWorld(t, nil).get("/readyz?for=takeover").want(t, 200)
	nodes := []wire.NodeStatus{{Name: "a", Ready: true}, {Name: "b", Waiting: "it is loading"}}
	for want, c := range map[string]wire.ClusterStatus{
		"": {Node: "a", Reachable: true, Nodes: nodes},
		"the node cannot take over: it is loading": {Node: "b", Reachable: true, Nodes: nodes},
		"the node cannot store its heartbeats":     {Node: "a", Nodes: nodes},
	} {
		if got := strings.Join(cannotTakeOver(c), ""); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
