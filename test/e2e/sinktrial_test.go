package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/harness"
)

// sinkFault is a fault of a sink under traffic. During the fault, the daemon is stopped and started again.
type sinkFault struct {
	faults.Fault
	cause  func(*sinkTrial)
	during func(*sinkTrial) // checks during the fault
	heal   func(*sinkTrial)
	quiet  bool // no traffic, because the fault is in the rows

}

// sinkTrial is the run of one fault.
type sinkTrial struct {
	t      *testing.T
	in     *installation
	d      *daemon
	stack  *servers.Stack
	result *faults.Result
}

// tryFaults causes one fault after the other. The installation's sink belongs to the test.
func tryFaults(t *testing.T, in *installation, stack *servers.Stack, list []sinkFault) {
	for _, f := range list {
		t.Run(f.ID, func(t *testing.T) {
			result := faults.Cause(t, f.Fault)
			own := *in
			own.t = t
			defer own.write("lanternist.yaml", []byte(own.configuration()))
			x := &sinkTrial{t: t, in: &own, stack: stack, result: result}
			x.run(&f)
		})
	}
}

func (x *sinkTrial) run(f *sinkFault) {
	x.d = x.in.start()
	x.d.ready()
	stopTraffic := func() {}
	if !f.quiet {
		stopTraffic = x.in.startTraffic(randomSource(x.t).Uint64(), busyRate()).stop
	}
	f.cause(x)
	healed := false
	defer func() {
		if !healed {
			f.heal(x)
		}
	}()
	f.during(x)
	began := time.Now()
	x.d.stop()
	x.result.Notef("stopped in %.1f s meanwhile", time.Since(began).Seconds())
	inOrder(x.t, x.d.Log(), `msg=stopping`, `msg="receiving stopped"`, `msg="projectors stopped"`, `msg=stopped`)
	x.d = x.in.start()
	check(x.t, x.d.await(harness.Accepting, readyWithin))
	f.heal(x)
	healed = true
	began = time.Now()
	stopTraffic()
	x.d.reach()
	x.result.Recovered(time.Since(began))
	x.t.Logf("%d documents compared", x.in.compare(shop.Truth))
	devstack.Eventually(x.t, reachWithin, func() error {
		for _, p := range x.in.status().Projectors {
			if p.Parked > 0 || p.Error != "" || p.State != "running" {
				return fmt.Errorf("%s is %s with %d dead letters: %s", p.Projector, p.State, p.Parked, p.Error)
			}
		}
		return nil
	})
	x.d.stop()
}

// sinkStatus is the part of the status about one sink.
type sinkStatus struct {
	Sink    string `json:"sink"`
	Circuit struct {
		State  string `json:"state"`
		Reads  string `json:"reads"`
		Error  string `json:"error"`
		Probes int    `json:"probes"`
	} `json:"circuit"`
	WriteBytes int `json:"write_bytes"`
}

func (x *sinkTrial) sink(name string) sinkStatus {
	x.t.Helper()
	var s struct {
		Sinks []sinkStatus `json:"sinks"`
	}
	if err := x.in.get("/v1/status", &s); err != nil {
		x.t.Fatal(err)
	}
	for _, one := range s.Sinks {
		if one.Sink == name {
			return one
		}
	}
	x.t.Fatalf("no sink %s in %+v", name, s)
	return sinkStatus{}
}

// open waits until a sink's circuit is not closed and its error contains why.
func (x *sinkTrial) open(name, why string) {
	x.t.Helper()
	devstack.Eventually(x.t, reachWithin, func() error {
		x.d.alive()
		if s := x.sink(name); s.Circuit.State == "closed" || !strings.Contains(s.Circuit.Error, why) {
			return fmt.Errorf("%+v, want one that is open for %q", s, why)
		}
		return nil
	})
	x.flows(name)
}

// flows checks that the other sink is still updated.
func (x *sinkTrial) flows(besides string) {
	x.t.Helper()
	path := "/v1/views/order_summary/none"
	if besides == "cache" {
		path = "/v1/views/order_summary/search"
	}
	x.d.reachIn(path, x.in.position())
}

// refusal returns an error unless the open circuit refuses a read, with a Retry-After header.
func (x *sinkTrial) refusal(path string) error {
	a, err := x.in.ask(http.MethodGet, path, nil)
	if err == nil && (a.status != http.StatusServiceUnavailable || a.header.Get("Retry-After") == "" || !bytes.Contains(a.body, []byte("has not answered since"))) {
		err = fmt.Errorf("status %d: %s", a.status, a.body)
	}
	return err
}

// readsFail waits until the reads of a single reader are refused.
func (x *sinkTrial) readsFail(path string) {
	x.t.Helper()
	devstack.Eventually(x.t, reachWithin, func() error { return x.refusal(path) })
}

// otherReadsFail waits until concurrent reads are refused, except for the one that is the probe of the circuit.
func (x *sinkTrial) otherReadsFail(path string) {
	x.t.Helper()
	devstack.Eventually(x.t, reachWithin, func() error {
		var readers sync.WaitGroup
		errs := make([]error, 4)
		for i := range errs {
			readers.Go(func() { errs[i] = x.refusal(path) })
		}
		readers.Wait()
		if errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil }); len(errs) > 1 {
			return errors.Join(errs...)
		}
		return nil
	})
}

// readable checks that a sink answers readers.
func (x *sinkTrial) readable(path string) {
	x.t.Helper()
	if a, err := x.in.ask(http.MethodGet, path, nil); err != nil || a.status != http.StatusOK {
		x.t.Errorf("%s: status %d: %s %v", path, a.status, a.body, err)
	}
}

// parked waits until a projector has the expected number of dead letters.
func (x *sinkTrial) parked(projector string, want int) {
	x.t.Helper()
	devstack.Eventually(x.t, reachWithin, func() error {
		x.d.alive()
		for _, p := range x.in.status().Projectors {
			if p.Projector == projector && p.Parked != want {
				return fmt.Errorf("%s has %d dead letters, want %d", projector, p.Parked, want)
			}
		}
		return nil
	})
	x.result.Parked(want)
}

// exec changes the source. It tries again after a deadlock with the traffic.
func (x *sinkTrial) exec(sql string, args ...any) {
	x.t.Helper()
	ctx := context.WithoutCancel(x.t.Context())
	conn := x.in.database.Conn(ctx)
	defer conn.Close(ctx)
	devstack.Eventually(x.t, reachWithin, func() error {
		_, err := conn.Exec(ctx, sql, args...)
		return err
	})
}

// call sends a request to the cluster, and repeats it until it succeeds.
func (x *sinkTrial) call(method, path, body string) {
	x.t.Helper()
	devstack.Eventually(x.t, reachWithin, func() error {
		req, err := http.NewRequestWithContext(context.WithoutCancel(x.t.Context()), method, x.in.search+path, strings.NewReader(body))
		if err != nil {
			return err
		}
		req.Header.Set("Content-Type", "application/json")
		res, err := client.Do(req)
		if err != nil {
			return err
		}
		defer res.Body.Close()
		var answer json.RawMessage
		_ = json.NewDecoder(res.Body).Decode(&answer) // for the message
		if res.StatusCode >= 300 {
			return fmt.Errorf("%s %s: %s %s", method, path, res.Status, answer)
		}
		return nil
	})
}

// edit replaces text in the configuration.
func (in *installation) edit(replacements ...string) {
	in.t.Helper()
	text := in.configuration()
	for i := 0; i+1 < len(replacements); i += 2 {
		if !strings.Contains(text, replacements[i]) {
			in.t.Fatalf("the configuration has no %q:\n%s", replacements[i], text)
		}
	}
	in.write("lanternist.yaml", []byte(strings.NewReplacer(replacements...).Replace(text)))
}
