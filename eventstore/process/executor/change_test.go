package executor

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
)

// ordered returns a definition with the named steps. w waits, and the others emit an event.
func ordered(head string, names ...string) string {
	var steps []string
	for _, name := range names {
		step := fmt.Sprintf("{%s: {emit: {did.%[1]s: {}}, undo: none}}", name)
		switch name {
		case "w":
			step = "{w: {emit: {waiting: {}}, until: {ok: }, undo: none}}"
		case "never":
			step = `{never: {when: "key == 'none'", emit: {did.never: {}}, undo: none}}`
		case "group":
			step = "{group: {parallel: [{left: {emit: {did.left: {}}, undo: none}}, {right: {emit: {did.right: {}}, undo: none}}]}}"
		}
		steps = append(steps, step)
	}
	return "{process: p, start: begun, key: data.order_id, " + head + "steps: [" + strings.Join(steps, ", ") + "]}"
}

func (r *rig) parse(definition string) *process.Process {
	r.t.Helper()
	all, err := processfile.Parse("p.yaml", []byte(definition))
	r.must(err)
	return all[0]
}

// expectOne checks that there is one message and that it contains want. Without want, there must be none.
func expectOne(t *testing.T, name string, got []error, want string) {
	t.Helper()
	if len(got) != min(len(want), 1) || !strings.Contains(fmt.Sprint(got), want) {
		t.Errorf("%s: got %v, want %q", name, got, want)
	}
}

func TestChangedOrderOfSteps(t *testing.T) {
	r := newRig(t, ordered("", "charge", "never", "group", "w", "ship"))
	r.send(1, "begun")
	r.send(2, "begun")
	r.send(3, "begun", "ok")
	const again = ` of p would run a second time for 2 instances (1, 2)`
	for name, c := range map[string]struct{ definition, problem, warning string }{
		"unchanged":     {definition: ordered("", "charge", "never", "group", "w", "ship")},
		"added later":   {definition: ordered("", "group", "never", "charge", "w", "mail", "ship")},
		"omitted later": {definition: ordered("", "charge", "w", "never")},
		"new name":      {definition: ordered("", "w", "charge_again")},
		"swapped":       {ordered("", "ship", "w", "charge"), `"charge"` + again, `"ship" of p will not run for 2 instances (1, 2)`},
		"member":        {ordered("", "w", "left"), `"left"` + again, ""},
		"moved":         {ordered("moved: {charge: pay}, ", "w", "pay"), `"pay"` + again, ""},
	} {
		problems, warnings, err := r.x.CheckChange(t.Context(), r.parse(c.definition))
		r.must(err)
		expectOne(t, name, problems, c.problem)
		expectOne(t, name, warnings, c.warning)
	}

	swapped := r.parse(ordered("", "w", "charge"))
	if err := r.deciders[0].Retire(t.Context(), swapped); err == nil || !strings.Contains(err.Error(), again) {
		t.Errorf("Retire returns %v", err)
	}
	r.send(1, "ok")
	r.send(2, "ok")
	r.must(r.deciders[0].Retire(t.Context(), swapped))
}

func TestChangedColumnsAndKeys(t *testing.T) {
	typed := func(typ string) string {
		return ordered("columns: {v: "+typ+`}, on: {word: {set: {v: "'abc'"}}, number: {set: {v: "'12'"}}}, `, "w")
	}
	r := newRig(t, typed("text"))
	warnings := func(definition string) []error {
		all, err := r.x.ChangeWarnings(t.Context(), r.definitions[0], r.parse(definition))
		r.must(err)
		return all
	}
	rekeyed := strings.Replace(typed("text"), "data.order_id", "data.id", 1)
	expectOne(t, "key without instances", warnings(rekeyed), "")
	r.send(1, "begun", "word")
	r.send(2, "begun", "number")
	expectOne(t, "key", warnings(rekeyed), "changes the key of begun, number, ok, word; these events no longer reach 2 instances (1, 2)")
	expectOne(t, "same", warnings(typed("text")), "")

	bigint := ordered("columns: {v: bigint}, ", "w")
	expectOne(t, "type", warnings(bigint), "changes the column v from text to bigint")
	problems, _, err := r.x.CheckChange(t.Context(), r.parse(bigint))
	r.must(err)
	expectOne(t, "value", problems, "the column v of p has the type bigint, which does not fit a value of 1 instance (1)")
	r.send(1, "ok")
	problems, _, err = r.x.CheckChange(t.Context(), r.parse(bigint))
	r.must(err)
	expectOne(t, "ended", problems, "")
}

// A timer is identified by its duration, however that is written.
func TestRespelledTimerFiresOnce(t *testing.T) {
	after := func(d string) string {
		return "{process: p, start: begun, key: data.order_id, states: {w: {on: {ok: {to: completed}}, after: {" + d + ": {emit: {reminded: {}}}}}}}"
	}
	r := newRig(t, after("1h"))
	r.send(1, "begun")
	for _, c := range []struct {
		duration string
		pass     time.Duration
		want     string
	}{{"3600s", 3 * time.Hour, "1"}, {"60m", 0, "1"}, {"1h", 0, "1"}, {"2h", 0, "2"}} {
		r.deploy(after(c.duration))
		r.must(r.deciders[0].Upgrade(t.Context()))
		r.pass(c.pass)
		r.settle()
		r.expect(c.want, "SELECT count(*) FROM lanternist.events WHERE type = 'reminded'")
	}
}
