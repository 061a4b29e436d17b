package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views/plan"
)

// model has everything that outlasts a process. The source, the sinks and the daemon's keys in the control store are in
// memory. Reconcile, the projectors, the mirror and the journal are the real ones.
type model struct {
	t        *testing.T
	cfg      *config.Config
	registry *schemas.Registry
	letters  *deadletter.Store
	journal  *journal.Journal
	mirror   *mirror.Mirror
	source   modelSource
	// beforeCreate may delay or fail the creation of a generation.
	beforeCreate atomic.Pointer[func(ctx context.Context, projector string) error]
	// refusing is the name of a projector whose new generations refuse the document 1 for good.
	refusing atomic.Value
	// openObjects opens the objects of a process that starts; may be nil.
	openObjects func(*modelDaemon) error

	mu          sync.Mutex
	control     map[string][]byte
	generations map[string]map[int]*modelGeneration // by name of projector and number
	meanings    map[string]modelView                // by text of the definition
	crashes     map[string]int                      // by the operation at which a process has died
	killedAt    string                              // if not "", only this operation has crash points
}

func newModel(t *testing.T) *model {
	ctx, dir := t.Context(), t.TempDir()
	m := &model{
		t: t, source: modelSource{tables: map[string]*row.Schema{}, captured: map[uint32]*row.Schema{}}, control: map[string][]byte{},
		generations: map[string]map[int]*modelGeneration{}, meanings: map[string]modelView{}, crashes: map[string]int{},
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	file := filepath.Join(dir, "lanternist.yaml")
	must(os.WriteFile(file, []byte("source: {url: 'postgres://source.invalid/shop', tables: [public.a]}\nviews: [views/*.yaml]\n"+
		"elasticsearch: {url: 'http://search.invalid'}\nredis: {url: 'redis://cache.invalid'}\n"), 0o600))
	store, err := control.OpenPebble(filepath.Join(dir, "control"), Quiet)
	must(err)
	t.Cleanup(func() { m.check(store.Close()) })
	m.cfg, err = config.Load(file)
	must(err)
	m.registry, err = schemas.Open(ctx, store)
	must(err)
	m.letters, err = deadletter.Open(ctx, store)
	must(err)
	log, err := segments.Open(filepath.Join(dir, "journal"), segments.Config{SegmentSize: 1 << 20}, Quiet)
	must(err)
	m.journal, err = journal.Open(ctx, log, m.registry, journal.Config{}, Quiet)
	must(err)
	t.Cleanup(func() { m.check(m.journal.Close()) })
	m.mirror, err = mirror.Open(mirror.Config{Dir: filepath.Join(dir, "mirror")}, m.registry, Quiet)
	must(err)
	t.Cleanup(func() { m.check(m.mirror.Close()) })
	for _, name := range modelTables {
		m.createTable(name)
	}
	return m
}

// check fails the test if there is an error. Any goroutine may call it.
func (m *model) check(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Error(err)
	}
}

// record returns the stored record. The caller holds mu.
func (m *model) record() *plan.Deployment {
	record := &plan.Deployment{}
	if text := m.control[keyDeployed]; text != nil {
		m.check(json.Unmarshal(text, record))
	}
	return record
}

// errKilled is the error of everything that a dead process tries.
var errKilled = sink.Fatalf("", "the process was killed")

// modelDaemon is one process of a daemon. It can be killed before or after any operation that changes the model.
type modelDaemon struct {
	*reconciler
	model   *model
	capture *modelCapture
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup

	// model.mu guards these.
	served map[string]string // by name of projector, the hash and binding that the API reads it with
	points int               // how many crash points the process passes before it dies; negative if it is not to die
	dead   bool
}

// killAt makes the process die at its n-th crash point from now on, counted from 0.
func (p *modelDaemon) killAt(n int) {
	p.model.mu.Lock()
	defer p.model.mu.Unlock()
	p.points = n
}

// pass passes a crash point and reports whether the process is still alive. The caller holds model.mu.
func (p *modelDaemon) pass(operation string) bool {
	if only := p.model.killedAt; only != "" && only != operation {
		return !p.dead
	}
	if p.points == 0 && !p.dead {
		p.dead = true
		p.model.crashes[operation]++
		p.cancel()
	}
	p.points--
	return !p.dead
}

// write runs an operation that changes the model. It has a crash point before and after it.
func (p *modelDaemon) write(operation string, change func()) error {
	p.model.mu.Lock()
	defer p.model.mu.Unlock()
	if p.pass(operation) {
		if change(); p.pass(operation) {
			return nil
		}
	}
	return errKilled
}

// read runs an operation that changes nothing.
func (p *modelDaemon) read(look func()) error {
	p.model.mu.Lock()
	defer p.model.mu.Unlock()
	if p.dead {
		return errKilled
	}
	look()
	return nil
}

// stop ends the process and reports whether it had been killed.
func (p *modelDaemon) stop() (killed bool) {
	p.killAt(-1)
	p.cancel()
	p.running.Wait()
	p.model.check(p.host.Close())
	return p.read(func() {}) != nil
}

// modelControl is the control store as one process sees it. Reconcile calls no other methods of it.
type modelControl struct {
	control.Store
	p *modelDaemon
}

func (c modelControl) Get(_ context.Context, key string) (value []byte, found bool, err error) {
	err = c.p.read(func() { value, found = c.p.model.control[key] })
	return value, found, err
}

func (c modelControl) Put(_ context.Context, key string, value []byte) error {
	kind, _, _ := strings.Cut(key, "/")
	return c.p.write(kind, func() { c.p.model.control[key] = value })
}

func (c modelControl) Delete(_ context.Context, key string) error {
	kind, _, _ := strings.Cut(key, "/")
	return c.p.write(kind, func() { delete(c.p.model.control, key) })
}

func (c modelControl) List(_ context.Context, prefix string, visit func(string, []byte) error) error {
	var all map[string][]byte
	err := c.p.read(func() { all = maps.Clone(c.p.model.control) })
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if err == nil && strings.HasPrefix(key, prefix) {
			err = visit(key, all[key])
		}
	}
	return err
}

// start starts a process with a configuration, in the order of OpenDeployment. The process dies at the crash point
// killAt, unless that is negative.
func (m *model) start(t modelTarget, killAt int) *modelDaemon {
	m.t.Helper()
	p := &modelDaemon{model: m, served: map[string]string{}, points: killAt}
	p.ctx, p.cancel = context.WithCancel(m.t.Context())
	m.t.Cleanup(func() { p.stop() })
	p.capture = &modelCapture{modelDaemon: p, look: make(chan struct{}, 1)}
	open := &stores.Stores{Control: modelControl{p: p}, Registry: m.registry, Journal: m.journal, Mirror: m.mirror, Letters: m.letters}
	p.reconciler = newReconciler(m.cfg, open, &stateStore{}, p.capture, Quiet)
	p.tables, p.runners.serving = p.capture, p.serve
	p.host = &host{Host: &kind.Host{Stores: open, Config: m.cfg, Logger: Quiet, State: p.state.forKinds}, state: p.state}
	opening := open.Sinks.OpenWith(m.cfg, func(name string, _ *sink.Circuit) (sinks.Sink, error) {
		return modelSink{modelDaemon: p, name: name}, nil
	})
	if err := errors.Join(opening, p.open(t)); err != nil {
		if !errors.Is(err, errKilled) {
			m.t.Fatal(err)
		}
		return p
	}
	p.running.Go(func() { _ = p.reconcile(p.ctx) }) // it returns the cause of the context
	p.running.Go(func() { p.capture.watch(p.ctx) })
	return p
}

func (p *modelDaemon) open(t modelTarget) error {
	p.state.update(func(next *state) { next.tables.names = t.names() })
	if err := p.loadCatalog(p.ctx); err != nil {
		return err
	}
	if err := p.compiler.compileAccepted(p.ctx, p.model.parse(t), nil); err != nil {
		return err
	}
	if err := p.definitions.openIndexes(p.ctx); err != nil {
		return err
	}
	if _, err := p.runners.create(p.ctx, false); err != nil {
		return err
	}
	for _, v := range t.views {
		p.serve(v.name)
	}
	if open := p.model.openObjects; open != nil {
		if err := open(p); err != nil {
			return err
		}
	}
	return p.capture.capture(p.ctx, p.state.CapturedNames())
}

// serve records how the API reads a view.
func (p *modelDaemon) serve(view string) {
	p.model.mu.Lock()
	defer p.model.mu.Unlock()
	maps.DeleteFunc(p.served, func(name, _ string) bool { return strings.HasPrefix(name, view+".") })
	for _, r := range p.state.get().view(view).projectors {
		p.served[r.Name()] = r.view().Hash() + r.view().Binding()
	}
}

// applyTarget applies a configuration, and returns the last progress that was reported.
func (p *modelDaemon) applyTarget(t modelTarget, o plan.Options) ([]wire.Step, error) {
	return p.applyWith(p.ctx, t, o, func([]wire.Step) {})
}

// applyWith is applyTarget with a context, and with a function that receives each progress.
func (p *modelDaemon) applyWith(ctx context.Context, t modelTarget, o plan.Options, report func([]wire.Step)) (last []wire.Step, err error) {
	tables, err := p.model.source.matching(t.names())
	if err != nil {
		return nil, err
	}
	defs, wanted := p.model.parse(t), &plan.Deployment{}
	compiled, err := p.compiler.compileViews(defs, tables)
	if err != nil {
		return nil, err
	}
	for _, s := range tables {
		wanted.Tables = append(wanted.Tables, plan.Table{OID: s.OID, Name: s.QualifiedName()})
	}
	for _, v := range compiled {
		for _, sink := range p.stores.Sinks.Names().Of(v) {
			wanted.Projectors = append(wanted.Projectors, plan.Describe(v, sink))
		}
	}
	progress := newApplyProgress(p.reconciler, plan.New(p.recorder.deployed(p.state.get()), wanted, o),
		func() wire.LoadStatus { return wire.LoadStatus{} }, func(steps []wire.Step) {
			last = steps
			report(steps)
		})
	progress.every = time.Millisecond
	err = p.apply(ctx, &target{names: t.names(), tables: tables, defs: defs, sinks: p.cfg}, o, progress)
	return last, err
}

// await waits until a condition holds or the process has died. Meanwhile time passes quickly for the process: it looks
// at the source and repeats steps without a pause.
func (p *modelDaemon) await(condition func() error) {
	p.model.t.Helper()
	tick, deadline := time.NewTicker(time.Millisecond), time.After(time.Minute)
	defer tick.Stop()
	for err := condition(); err != nil && p.ctx.Err() == nil; err = condition() {
		p.capture.Look()
		p.steps.EndPauses()
		p.steps.Wake()
		select {
		case <-tick.C:
		case <-deadline:
			p.model.t.Fatalf("not within a minute: %v; failures: %v", err, p.steps.Failures())
		}
	}
}

// reach waits until the deployment is the target, or the process has died. Only an apply deletes a view.
func (p *modelDaemon) reach(t modelTarget) {
	if slices.ContainsFunc(p.state.get().views, func(v deployedView) bool { return v.phase() == phaseMissing }) {
		if _, err := p.applyTarget(t, plan.Options{}); p.ctx.Err() == nil {
			p.model.check(err)
		}
	}
	p.model.t.Helper()
	p.await(func() error { return p.difference(t) })
}
