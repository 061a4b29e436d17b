package daemon

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/processes"
)

func TestRefusedChangesOfProcesses(t *testing.T) {
	m, old := newProcessModel(t), modelProcesses{"job": waits}
	p := m.start(old, -1)
	defer p.stop()
	m.started(p, "job", m.publish())
	m.shop.Text(`SELECT count(*) FROM lanternist.append('cart-1', NULL, '[{"type": "item.added"}]')`)
	deployed, err := StoredProcesses(p.ctx, p.host.Control)
	m.check(err)
	m.check(processes.AdmitAtStart(p.ctx, m.load(old), p.host.Control))

	for want, next := range map[string]modelProcesses{
		"job is not configured any more, which would strand 1 instance (1)": {"other": endsAtOnce},
		`which the application uses, such as "cart-1"`:                      {"job": parks, "cart": endsAtOnce},
	} {
		_, applied := m.prepare(p, next)
		cfg := m.load(next)
		for by, got := range map[string]any{
			"apply": applied, "check": processes.CheckChanges(p.ctx, cfg, deployed), "a start": processes.AdmitAtStart(p.ctx, cfg, p.host.Control),
		} {
			if !strings.Contains(fmt.Sprint(got), want) {
				t.Errorf("%s says %v, want %s", by, got, want)
			}
		}
	}

	const calls = "steps: [{one: {sql: {function: shop.missing}, undo: none}}]"
	if _, err := m.prepare(p, modelProcesses{"job": waits, "new": calls}); err == nil || !strings.Contains(err.Error(), "shop.missing") {
		t.Errorf("apply of a missing function: %v", err)
	}

	file, now := m.load(modelProcesses{"job": waits, "new": waits}), p.state.get()
	wanted, err := p.host.objects.wanted(p.ctx, kind.Target{Config: adoptSettings(now, file), File: file, Now: now})
	m.check(err)
	for _, o := range wanted {
		if warns := strings.Contains(fmt.Sprint(o.wanted.Warnings), "has no timer"); warns != (o.name == "process.new") {
			t.Errorf("%s has the warnings %q", o.name, o.wanted.Warnings)
		}
	}
}

// Changing start to an unused event type drains a process: no new instance starts, and the open ones continue. After
// they have ended, apply can remove the process.
func TestDrainProcess(t *testing.T) {
	m, all := newProcessModel(t), modelProcesses{"job": waits, "other": endsAtOnce}
	p := m.start(all, -1)
	defer p.stop()
	m.started(p, "job", m.publish())
	m.starts = map[string]string{"job": "job.never"}
	m.check(m.begin(p, all))
	m.settled(p, all)
	m.started(p, "other", m.publish())
	p.await(func() error {
		if lag := p.state.get().object("process.job").open.Projector.Status().LagEvents; lag > 0 {
			return fmt.Errorf("job has not read %d events", lag)
		}
		return nil
	})
	m.returns(p, "job-1", "SELECT stream FROM lanternist.instances")
}

func TestAppliedServiceRepeatsBlockedCalls(t *testing.T) {
	m, all := newProcessModel(t), modelProcesses{"job": waits}
	p := m.start(all, -1)
	defer p.stop()
	m.shop.Exec(`INSERT INTO lanternist.pending (stream, name, kind, target, due, blocked, content)
		VALUES ('job-1', 'a', 'call', 'pay', now() + '1 hour', true, '{}')`)
	name := m.load(all).File
	text, err := os.ReadFile(name)
	m.check(err)
	m.check(os.WriteFile(name, append(text, "processes: {services: {pay: {url: 'http://pay.invalid'}}}\n"...), 0o600))
	file, err := config.Load(name)
	m.check(err)
	now := p.state.get()
	cfg := adoptSettings(now, file)
	wanted, err := p.host.objects.wanted(p.ctx, kind.Target{Config: cfg, File: file, Now: now})
	m.check(err)
	m.check(p.host.objects.setTarget(p.ctx, cfg, nil, wanted, false))
	p.steps.Wake()
	m.returns(p, "1", "SELECT count(*) FROM lanternist.pending WHERE kind = 'call' AND due <= now()")
}
