package daemon

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/kind/processes"
)

func TestApplyComparesProcessWithOpenInstances(t *testing.T) {
	const charge, wait = "{charge: {emit: {job.charged: {}}, undo: none}}", "{w: {emit: {job.noted: {}}, until: {job.closed: }, undo: none}}"
	job := func(typ string, steps ...string) modelProcesses {
		return modelProcesses{"job": "columns: {v: " + typ + "}\nsteps: [" + strings.Join(steps, ", ") + "]"}
	}
	m, old := newProcessModel(t), job("text", charge, wait)
	p := m.start(old, -1)
	m.started(p, "job", m.publish())

	const again = `the step "charge" of job would run a second time for 1 instance (1)`
	swapped := job("text", wait, charge)
	if _, err := m.prepare(p, swapped); err == nil || !strings.Contains(err.Error(), again) {
		t.Errorf("apply: %v", err)
	}
	if problems := processes.Kind().Check(t.Context(), m.load(swapped)); !strings.Contains(fmt.Sprint(problems), again) {
		t.Errorf("check: %v", problems)
	}
	if err := processes.AdmitAtStart(p.ctx, m.load(swapped), p.host.Control); err == nil || !strings.Contains(err.Error(), again) {
		t.Errorf("a start: %v", err)
	}

	file, now := m.load(job("bigint", "{first: {emit: {job.seen: {}}, undo: none}}", charge, wait)), p.state.get()
	wanted, err := p.host.objects.wanted(p.ctx, kind.Target{Config: adoptSettings(now, file), File: file, Now: now})
	m.check(err)
	var warnings []string
	for _, object := range wanted {
		warnings = append(warnings, object.wanted.Warnings...)
	}
	for _, want := range []string{`the step "first" of job will not run for 1 instance (1)`, "the column v from text to bigint"} {
		if !strings.Contains(fmt.Sprint(warnings), want) {
			t.Errorf("the warnings %q lack %q", warnings, want)
		}
	}
	p.stop()

	// The swapped definition is deployed, as an earlier release allowed, and the instance is not upgraded yet.
	declared, err := events.DeclaredProcesses(m.load(swapped))
	m.check(err)
	record := fmt.Sprintf(`{"definition": %q, "start": "job.added"}`, declared[0].Hash())
	m.mu.Lock()
	m.control["processes/job"] = []byte(record)
	m.mu.Unlock()
	p = m.start(swapped, -1)
	m.settled(p, swapped)
	p.stop()
}
