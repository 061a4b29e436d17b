package year

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/test/testplan"
)

const (
	// patience is how long the deployment may take to heal.
	patience = 3 * time.Minute
	// fullYear is the number of events from which resources are judged. A tenth of fewer does not warm a daemon up.
	fullYear  = 100
	shortForm = "failover+redis-failover,lost-disk,migration,upgrade"
)

func TestYear(t *testing.T) {
	testplan.Subject(t, "faults/year")
	r, plan := newRun(t)
	y := startWorld(r)
	defer y.stop()
	y.startTraffic()
	y.settle()
	for i, name := range plan {
		y.undergo(i+1, name)
		if i == (len(plan)-1)/10 {
			y.report.Early = y.measure()
		}
	}
	y.stage.Store("end")
	y.report.Late = y.measure()
	if len(plan) >= fullYear {
		y.judgeResources()
	}
	y.judgeEnd()
}

// undergo causes an event, waits until the deployment has healed, and judges it.
func (y *world) undergo(number int, name string) {
	y.stage.Store(fmt.Sprintf("%d %s", number, name))
	y.logf("begins")
	y.consumers.working.Store(number%3 == 0)
	y.must(kinds[name].cause(y))
	e := y.settle()
	e.Kind = name
	y.report.Events = append(y.report.Events, e)
	y.logf("healed: %+v", e)
}

// run has the settings, the report and the goroutines of the test.
type run struct {
	t      *testing.T
	dir    string // for the report and the logs
	report Report
	stage  atomic.Value // the number and kind of the present event

	ctx     context.Context
	cancel  context.CancelFunc
	workers sync.WaitGroup
}

func setting(name string) string { return os.Getenv("LANTERNIST_YEAR_" + name) }

// newRun reads the settings, and returns the events that they ask for.
func newRun(t *testing.T) (*run, []string) {
	r := &run{t: t, dir: cmp.Or(setting("DIR"), t.TempDir())}
	r.ctx, r.cancel = context.WithCancel(t.Context())
	r.stage.Store("start")
	number := func(name string, otherwise int) int {
		n, err := strconv.Atoi(cmp.Or(setting(name), strconv.Itoa(otherwise)))
		if err != nil || n < 1 {
			t.Fatalf("%s is %q, want a positive number", name, setting(name))
		}
		return n
	}
	r.report = Report{Seed: testplan.Seed(t), Nodes: number("NODES", 2), State: "source"}
	if r.report.Nodes == 1 {
		r.report.State = "folders"
	}
	if state := setting("STATE"); state == "source" {
		r.report.State = state
	} else if state != "" && state != r.report.State {
		t.Fatalf("STATE is %q, want source, or folders with NODES=1", state)
	}
	var plan []string
	if setting("KINDS") == "" && setting("EVENTS") != "" {
		plan = randomPlan(r.random(0), number("EVENTS", fullYear))
	} else {
		names := strings.Split(cmp.Or(setting("KINDS"), shortForm), ",")
		for i := range number("EVENTS", len(names)) {
			plan = append(plan, names[i%len(names)])
		}
	}
	r.must(checkPlan(plan))
	r.must(os.MkdirAll(r.dir, 0o755))
	r.logf("NODES=%d STATE=%s SEED=%d KINDS=%s", r.report.Nodes, r.report.State, r.report.Seed, strings.Join(plan, ","))
	t.Cleanup(r.writeReport)
	return r, plan
}

func (r *run) random(stream uint64) *rand.Rand { return rand.New(rand.NewPCG(r.report.Seed, stream)) }

func (r *run) stop() {
	r.cancel()
	r.workers.Wait()
}

func (r *run) writeReport() {
	r.report.Passed = !r.t.Failed()
	text, err := json.MarshalIndent(r.report, "", " ")
	r.must(err)
	r.must(os.WriteFile(filepath.Join(r.dir, "report.json"), text, 0o644))
	r.must(os.WriteFile(filepath.Join(r.dir, "report.md"), []byte(Tables(r.report)), 0o644))
	r.t.Log("\n" + Tables(r.report))
}

func clock(at time.Time) string { return at.Format("15:04:05.000") }

func (r *run) logf(format string, args ...any) {
	fmt.Fprintf(r.t.Output(), "%s [%s] %s\n", clock(time.Now()), r.stage.Load(), fmt.Sprintf(format, args...))
}

// violated fails the test, and lets it continue.
func (r *run) violated(format string, args ...any) {
	r.logf("VIOLATION: "+format, args...)
	r.t.Fail()
}

// must ends the test after an error. Only the test's goroutine may call it.
func (r *run) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatalf("%s [%s] cannot continue: %v", clock(time.Now()), r.stage.Load(), err)
	}
}

// every calls do in a goroutine, with pauses, until the run stops.
func (r *run) every(pause time.Duration, do func()) {
	r.workers.Go(func() {
		for backoff.Sleep(r.ctx, pause) == nil {
			do()
		}
	})
}

// await repeats check until it succeeds, and returns its last error if patience runs out.
func (r *run) await(check func() error) error {
	ctx, cancel := context.WithTimeout(r.ctx, patience)
	defer cancel()
	for pause := 20 * time.Millisecond; ; pause = min(2*pause, 200*time.Millisecond) {
		if err := check(); err == nil || backoff.Sleep(ctx, pause) != nil {
			return err
		}
	}
}
