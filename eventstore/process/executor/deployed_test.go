package executor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/test/devstack"
)

// runEmpty makes the rig use a running executor that has no process and no service yet. It returns the definitions.
func (r *rig) runEmpty() []*process.Process {
	r.x, r.deciders = New(Config{}, r.Pool, slog.New(slog.DiscardHandler)), nil
	ctx, stop := context.WithCancel(r.t.Context())
	ended := make(chan error)
	go func() { ended <- r.x.Run(ctx) }()
	r.t.Cleanup(func() {
		stop()
		if err := <-ended; !errors.Is(err, context.Canceled) {
			r.t.Error(err)
		}
	})
	return r.definitions
}

// put adds a process to the running executor, or replaces one.
func (r *rig) put(p *process.Process) {
	r.t.Helper()
	r.retire(p.Name, p)
	r.x.PutProcess(p)
	r.deciders = append(r.deciders, r.x.Decider(p))
}

// retire ends the decider of a process, if it has one.
func (r *rig) retire(name string, next *process.Process) {
	r.t.Helper()
	if at := slices.IndexFunc(r.deciders, func(d *Decider) bool { return d.process.Name == name }); at >= 0 {
		r.must(r.deciders[at].Retire(r.t.Context(), next))
		r.deciders = slices.Delete(r.deciders, at, at+1)
	}
}

// decideUntil hands all events to the deciders until a query has a result. Commits may overtake each other, so it
// always begins with the first event.
func (r *rig) decideUntil(want, query string) {
	r.t.Helper()
	devstack.Eventually(r.t, time.Minute, func() error {
		r.position = 0
		r.decide()
		if got := r.Text(query); got != want {
			return fmt.Errorf("%s returns %q, want %q", query, got, want)
		}
		return nil
	})
}

// hasSeries reports whether a metric has a label with a value.
func hasSeries(t *testing.T, registry *prometheus.Registry, value string) bool {
	t.Helper()
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		for _, m := range family.GetMetric() {
			for _, label := range m.GetLabel() {
				if label.GetValue() == value {
					return true
				}
			}
		}
	}
	return false
}

const openInstances = "SELECT stream FROM lanternist.instances ORDER BY 1"

// A call is open while its service and its process are changed, and another process comes and goes.
func TestChangesWhileRunning(t *testing.T) {
	var mu sync.Mutex
	var requests []string
	held, answer := context.WithCancel(t.Context())
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, req *http.Request) {
		mu.Lock()
		requests = append(requests, req.URL.Path+" "+req.Header.Get("Token"))
		mu.Unlock()
		if req.URL.Path == "/old/one/1" {
			<-held.Done()
		}
	}))
	defer server.Close()
	defer answer()
	await := func(want ...string) {
		t.Helper()
		devstack.Eventually(t, time.Minute, func() error {
			mu.Lock()
			defer mu.Unlock()
			if !slices.Equal(requests, want) {
				return fmt.Errorf("requests %q, want %q", requests, want)
			}
			return nil
		})
	}
	step := func(name string) string {
		return fmt.Sprintf(`{%s: {http: {service: partner, post: "'/%[1]s/' + key"}, undo: none}}`, name)
	}
	const head = "{process: caller, start: begun, key: data.order_id, steps: "
	r := newRig(t, head+"["+step("one")+", "+step("two")+"]}")
	longer := r.definitions[0]
	r.deploy(head + "[" + step("one") + "]}\n---\n{process: sleeper, start: slept, key: data.order_id, steps: [{nap: {emit: {napped: {}}, until: {woken: }, within: 50ms, undo: none}}]}")
	all, registry := r.runEmpty(), prometheus.NewRegistry()
	r.must(r.x.Register(registry))

	r.x.PutService("partner", Service{URL: server.URL + "/old", Concurrency: 1, Timeout: time.Minute})
	r.put(all[0])
	r.Send(1, "begun")
	r.decide()
	await("/old/one/1 ")

	r.x.PutService("partner", Service{URL: server.URL + "/new", Concurrency: 2, Headers: map[string]string{"Token": "t"}})
	r.put(all[1])
	r.Send(2, "begun", "slept")
	r.decideUntil("caller-1", openInstances)
	await("/old/one/1 ", "/new/one/2 t")
	if !hasSeries(t, registry, "sleeper") {
		t.Error("an added process has no metrics")
	}
	r.retire("sleeper", nil)
	r.x.RemoveProcess("sleeper")
	if _, err := r.x.Load(t.Context(), "sleeper", "2"); !errors.Is(err, ErrNotFound) || hasSeries(t, registry, "sleeper") {
		t.Errorf("a removed process has metrics, or answers with %v", err)
	}

	r.put(longer)
	r.x.RemoveService("partner") // it stays while a definition calls it
	answer()
	r.decideUntil("", openInstances)
	await("/old/one/1 ", "/new/one/2 t", "/new/two/1 t")

	r.retire("caller", nil)
	r.x.RemoveProcess("caller")
	devstack.Eventually(t, time.Minute, func() error {
		if err := r.x.now().exists(KindService, "partner"); !errors.Is(err, ErrNotFound) || hasSeries(t, registry, "partner") {
			return errors.New("the service is still there")
		}
		return nil
	})
}

// An instance may enter a state after a change was checked. The decider then refuses to retire, and continues.
func TestRetireStrandsNoInstance(t *testing.T) {
	r := newRig(t, "{process: p, start: begun, key: data.order_id, steps: [{other: {emit: {napped: {}}, until: {woken: }, within: 1h, undo: none}}]}")
	without := r.definitions[0]
	r.deploy("{process: p, start: begun, key: data.order_id, steps: [{nap: {emit: {napped: {}}, until: {woken: }, within: 1h, undo: none}}]}")
	d := r.deciders[0]
	r.send(1, "begun")
	for want, next := range map[string]*process.Process{`p has no state or step "nap" any more`: without, "p is not configured any more": nil} {
		if err := d.Retire(t.Context(), next); err == nil || !strings.Contains(err.Error(), want+", which would strand 1 instance (1)") {
			t.Errorf("Retire returns %v, want %s", err, want)
		}
	}
	r.pass(2 * time.Hour)
	r.settle()
	r.expect("", openInstances)

	r.must(d.Retire(t.Context(), without))
	r.Send(2, "begun")
	events, err := r.events("true")
	r.must(err)
	if err := d.Handle(t.Context(), events); !errors.Is(err, ErrRetired) {
		t.Errorf("a retired decider returns %v", err)
	}
	r.expect("", openInstances)
}
