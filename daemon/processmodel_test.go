package daemon

import (
	"cmp"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/kind/processes"
	"github.com/lanternist/lanternist/eventstore/process/executor"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/processtest"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views/plan"
)

// modelProcesses has the definitions of processes by name, without their heads. Each published event starts an instance
// whose key is the event's id.
type modelProcesses map[string]string

const (
	endsAtOnce = "steps: [{note: {emit: {job.noted: {}}, undo: none}}]"
	waits      = "states: {waiting: {on: {job.closed: {to: completed}}}}\nmoved: {parked: waiting}"
	parks      = "states: {parked: {on: {job.closed: {to: completed}}}}\nmoved: {waiting: parked}"
)

// processModel is a model with real processes, whose instances are in Postgres.
type processModel struct {
	*consumerModel
	shop     *processtest.Shop
	url      string
	executor *executor.Executor // of the last start
	starts   map[string]string  // the start events of processes, if they are not job.added
}

func newProcessModel(t *testing.T) *processModel {
	database := devstack.Postgres(t)
	return &processModel{consumerModel: newConsumerModel(newModel(t)), shop: processtest.New(t, database), url: database.URL()}
}

// tablesOfProcesses is the rest of every configuration.
var tablesOfProcesses = modelTarget{tables: []string{"a"}}

// load writes the files of a configuration and reads it.
func (m *processModel) load(all modelProcesses) *config.Config {
	m.t.Helper()
	var definitions []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		definitions = append(definitions, fmt.Sprintf("process: %s\nstart: %s\nkey: event.id\n%s\n", name, cmp.Or(m.starts[name], "job.added"), all[name]))
	}
	dir := filepath.Dir(m.cfg.File)
	m.check(os.WriteFile(filepath.Join(dir, "definitions.yaml"), []byte(strings.Join(definitions, "---\n")), 0o600))
	m.t.Setenv("EVENT_STORE", m.url)
	m.check(os.WriteFile(filepath.Join(dir, "processes.yaml"), []byte("source: {url: 'postgres://source.invalid/shop', tables: [public.a]}\n"+
		"events: {store: {url: '${EVENT_STORE}'}, processes: [definitions.yaml]}\n"), 0o600))
	cfg, err := config.Load(filepath.Join(dir, "processes.yaml"))
	if err == nil {
		_, err = events.DeclaredProcesses(cfg)
	}
	if err != nil {
		m.t.Fatal(err)
	}
	return cfg
}

// start starts a daemon as model.start does, and opens its processes.
func (m *processModel) start(all modelProcesses, killAt int) *modelDaemon {
	m.t.Helper()
	for claimant := range m.journal.Stats(m.t.Context()).Readers { // those of the previous daemon
		m.journal.Release(claimant)
	}
	m.executor = executor.New(executor.Config{}, m.shop.Pool, slog.New(slog.DiscardHandler))
	m.openObjects = func(p *modelDaemon) (err error) {
		h := p.host
		h.Config, h.Sealing.Schemas = m.load(all), m.registry
		h.rules, err = events.OpenRules(p.ctx, h.Host)
		m.check(err)
		objects := processes.ObjectKinds(h.Host, h.rules, m.executor, func() bool { return true })
		h.objects, err = openObjects(p.ctx, h, objects)
		return err
	}
	return m.model.start(tablesOfProcesses, killAt)
}

// prepare checks a configuration as apply does. begin does the rest of what apply does before it answers.
func (m *processModel) prepare(p *modelDaemon, all modelProcesses) (begin func() error, err error) {
	file, now := m.load(all), p.state.get()
	cfg := adoptSettings(now, file)
	wanted, err := p.host.objects.wanted(p.ctx, kind.Target{Config: cfg, File: file, Now: now})
	return func() error {
		defer p.steps.Wake()
		return p.host.objects.setTarget(p.ctx, cfg, nil, wanted, false)
	}, err
}

func (m *processModel) begin(p *modelDaemon, all modelProcesses) error {
	begin, err := m.prepare(p, all)
	if err != nil {
		return err
	}
	return begin()
}

// settled waits until the daemon runs these processes, and nothing is left of others.
func (m *processModel) settled(p *modelDaemon, all modelProcesses) {
	m.t.Helper()
	p.await(func() error {
		names := slices.Collect(maps.Keys(m.journal.Stats(p.ctx).Readers))
		for _, o := range p.state.get().objects {
			if names = append(names, o.name); !o.isSettled() {
				return fmt.Errorf("%s is not as configured", o.name)
			}
		}
		for _, running := range m.executor.Processes() {
			names = append(names, processes.Prefix+running.Name)
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		for key := range m.control {
			key = strings.Replace(key, "processes/", processes.Prefix, 1)
			names = append(names, key[strings.LastIndexByte(key, '/')+1:])
		}
		for _, name := range names {
			if name, ok := strings.CutPrefix(name, processes.Prefix); ok && all[name] == "" {
				return fmt.Errorf("something of %s is left", name)
			}
		}
		return nil
	})
}

// returns waits until a query returns a text.
func (m *processModel) returns(p *modelDaemon, want, query string, args ...any) {
	m.t.Helper()
	p.await(func() error {
		if got := m.shop.Text(query, args...); got != want {
			return fmt.Errorf("%s returns %q for %v, want %q", query, got, args, want)
		}
		return nil
	})
}

// started waits until a process has started one instance for each event from an id on.
func (m *processModel) started(p *modelDaemon, name string, from int) {
	m.t.Helper()
	m.returns(p, "", `SELECT n FROM generate_series($2::int, $3::int) n
		WHERE (SELECT count(*) FROM lanternist.events WHERE stream = $1 || '-' || n AND type = 'process.started') <> 1`, name, from, m.published)
}

const statesOfProcess = "SELECT DISTINCT state FROM lanternist.instances WHERE starts_with(stream, $1 || '-')"

// The daemon is killed one crash point later each time. The next one must complete the change, and lose no input.
func TestCrashAtEveryStepOfChangedProcesses(t *testing.T) {
	testplan.Subject(t, "events/processes")
	first := modelProcesses{"same": waits, "changed": waits, "gone": endsAtOnce}
	second := modelProcesses{"same": waits, "changed": parks, "added": endsAtOnce}
	m := newProcessModel(t)
	p := m.start(first, -1)
	for killAt, killed := 0, true; killed && !t.Failed(); killAt++ {
		before := m.publish()
		m.started(p, "gone", before)
		same := p.state.get().object("process.same").open
		begin, err := m.prepare(p, second)
		m.check(err)
		p.killAt(killAt)
		err = begin()
		promised := m.publish()
		if err != nil { // apply has promised nothing
			promised++
		} else if _, err = p.applyTarget(tablesOfProcesses, plan.Options{}); err != nil && p.ctx.Err() == nil {
			t.Fatal(err)
		}
		if p.state.get().object("process.same").open != same || same.IsStopped() {
			t.Fatal("an unchanged process was stopped")
		}
		killed = p.stop()

		p = m.start(second, -1)
		m.publish()
		m.settled(p, second)
		m.started(p, "same", 1)
		m.started(p, "changed", 1)
		m.started(p, "added", promised)
		m.returns(p, "0", "SELECT count(*) FROM lanternist.events WHERE stream = 'added-' || $1::int", before)
		m.returns(p, "parked", statesOfProcess, "changed")

		m.check(m.begin(p, first))
		m.settled(p, first)
		m.returns(p, "waiting", statesOfProcess, "changed")
	}
	p.stop()
	for _, operation := range []string{"deployment", "streams", "processes"} {
		if m.crashes[operation] == 0 {
			t.Errorf("no crash at %s: %v", operation, m.crashes)
		}
	}
}

// An instance starts after apply has checked the configuration. The process must continue with its definition, and keep
// its place in the journal when that is configured again.
func TestInstanceStartsDuringApply(t *testing.T) {
	old := modelProcesses{"other": endsAtOnce, "job": waits}
	for name, next := range map[string]modelProcesses{"changed": {"other": endsAtOnce, "job": endsAtOnce}, "removed": {"other": endsAtOnce}} {
		t.Run(name, func(t *testing.T) {
			m := newProcessModel(t)
			p := m.start(old, -1)
			begin, err := m.prepare(p, next)
			m.check(err)
			m.started(p, "job", m.publish())
			m.check(begin())
			if _, err := p.applyTarget(tablesOfProcesses, plan.Options{}); err == nil || !strings.Contains(err.Error(), "would strand 1 instance (1)") ||
				!strings.Contains(err.Error(), "the daemon tries again every second") {
				t.Errorf("apply: %v", err)
			}
			m.started(p, "job", m.publish())
			if _, err := m.prepare(p, next); err == nil || !strings.Contains(err.Error(), "would strand 2 instances") {
				t.Errorf("the next apply: %v", err)
			}
			p.stop()
			m.publish()
			p = m.start(old, -1)
			m.settled(p, old)
			m.started(p, "job", 1)
			p.stop()
		})
	}
}
