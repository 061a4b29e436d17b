package executor

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestGeneratedProcesses generates definitions and schedules, and runs them on the executor and Postgres. Events come
// early, twice or never. Answers are slow, refused or lost. Operators intervene, and the executor restarts, also with a
// changed definition. The partner checks what it receives, and at last every instance must end.
//
// The schedule runs one part of the executor at a time, and time passes only when it says so. So a seed describes a round,
// and load changes nothing. Both tests together start rounds for 15 seconds, at full size for a minute, or for
// LANTERNIST_PROCESSES_FOR. If that is 0, each runs only the round of LANTERNIST_SEED.
func TestGeneratedProcesses(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	generate(t, newPostgresSystem(t), 0.8, 12, "generated instances of processes, on Postgres")
}

// TestGeneratedDecisions runs the same rounds with the pending rows in memory. It reaches far more orders of inputs.
func TestGeneratedDecisions(t *testing.T) {
	share := 0.2
	if testing.Short() {
		share = 0.03
	}
	generate(t, &memorySystem{t: t}, share, 100, "generated instances of processes, in memory")
}

// generate runs rounds for a share of the time. It stops at the first failure.
func generate(t *testing.T, s system, share float64, instances int, what string) {
	length, err := time.ParseDuration(cmp.Or(os.Getenv("LANTERNIST_PROCESSES_FOR"), testplan.Size("15s", "1m")))
	if err != nil {
		t.Fatal(err)
	}
	seed := testplan.Seed(t)
	first, ends := seed, map[process.Status]int{}
	defer func() {
		if t.Logf("seeds %d to %d; instances: %v", first, seed, ends); t.Failed() {
			t.Logf("repeat the round with LANTERNIST_PROCESSES_FOR=0 LANTERNIST_SEED=%d", seed)
		}
	}()
	for end := time.Now().Add(time.Duration(share * float64(length))); ; seed++ {
		if newRound(t, s, seed, instances).run(ends); !time.Now().Before(end) {
			break
		}
	}
	devstack.Cases(t, int(seed-first+1)*instances, what)
}

const (
	// timeStep is how much time passes at once. No sum of steps is near a timer, so the real time does not count.
	timeStep = 25 * time.Minute
	// partnerTimeout is the timeout of all attempts. The partner ends its work before that.
	partnerTimeout = time.Hour
	roundTrace     = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
)

// system runs a process, one part at a time. Methods that return a bool report whether they had work.
type system interface {
	// reset begins a round.
	reset(p *partner)
	// checkEmpty checks that nothing is pending.
	checkEmpty()
	// restart forgets what is not durable, and continues with a definition.
	restart(definition string)
	definition() *process.Process
	now() time.Time
	pass(time.Duration)
	changeRows()
	send(typ string, data []byte)
	// ask reports whether the request fits the instance.
	ask(key string, a process.Asked) bool
	decide() bool
	fire() bool
	lease() []*call
	// request makes an attempt over HTTP, and invoke that of a function.
	request(c *call, b behaviour) (outcome, response)
	invoke(c *call, b behaviour) outcome
	finish(c *call, o outcome, shutdown bool)
	// load returns an instance, or nil if it has not started, and the number of its timers and calls.
	load(key string) (*process.Instance, int)
	history(key string) []string
}

// flight is an attempt that has not ended.
type flight struct {
	call      *call
	account   *account
	age       time.Duration
	behaviour behaviour
	outcome   outcome  // over HTTP
	response  response // for a function, only end is set
	awaited   bool     // the executor waits for the outcome
}

// round is one definition with its instances.
type round struct {
	*partner
	t       *testing.T
	system  system
	random  *rand.Rand
	all     []*account
	flights []*flight
	version int
	healthy bool // no more faults occur
	notes   map[*account][]string
}

func newRound(t *testing.T, s system, seed uint64, instances int) *round {
	r := &round{t: t, system: s, random: rand.New(rand.NewPCG(seed, 0)), notes: map[*account][]string{}}
	r.partner = &partner{
		model: newModel(fmt.Sprint("g", seed), r.random), accounts: map[string]*account{}, keys: map[string]*exchange{}, fail: r.failf, note: r.notef,
	}
	for n := range instances {
		a := &account{
			key: strconv.Itoa(n), risk: pick(r.random, 0, 15, 40, 70), conditions: map[string]bool{},
			sent: map[string]bool{}, skippedSteps: map[string]bool{}, skippedUndos: map[string]bool{},
		}
		for _, name := range r.model.conditions() {
			a.conditions[name] = !oneIn(r.random, 3)
		}
		r.all, r.accounts[a.key] = append(r.all, a), a
	}
	return r
}

// notef adds a line to the report about an instance, or with nil about all of them.
func (r *round) notef(a *account, format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	for _, one := range r.all {
		if a == nil || a == one {
			r.notes[one] = append(r.notes[one], line)
		}
	}
}

func (r *round) failf(a *account, format string, args ...any) {
	r.t.Helper()
	if r.t.Logf("the definition:\n%s", r.model.text(r.version)); a != nil {
		r.t.Logf("instance %s with %v:\n%s", a.key, a.conditions, strings.Join(r.notes[a], "\n"))
		r.t.Logf("its history:\n%s", strings.Join(r.system.history(a.key), "\n"))
	}
	r.t.Fatalf(format, args...)
}

// run runs the schedule, lets all instances end, and counts their statuses.
func (r *round) run(ends map[process.Status]int) {
	r.system.reset(r.partner)
	r.system.restart(r.model.text(0))
	passes, restarts := !oneIn(r.random, 4), oneIn(r.random, 2)
	for range 10 + r.random.IntN(30) {
		for _, a := range r.all {
			r.disturb(a)
		}
		for range 4 {
			pick(r.random, r.system.decide, r.system.decide, r.system.fire, r.start, r.start, r.landSome)()
		}
		if passes && oneIn(r.random, 3) {
			r.pass()
		}
		if restarts && oneIn(r.random, 8) {
			r.restart(r.random.IntN(2))
		}
	}
	r.drain(ends)
	r.system.checkEmpty()
}

// disturb may send an event or an operator's request.
func (r *round) disturb(a *account) {
	good, bad := r.model.events()
	switch n := r.random.IntN(100); {
	case !a.started && n < 50, n == 0:
		r.begin(a)
	case n < 30, !a.started && n < 80:
		r.send(a, pick(r.random, good...))
	case a.risk == 0:
	case n < 33:
		a.troubled = true
		r.send(a, pick(r.random, bad...))
	case n < 35:
		r.ask(a, process.ActionUndo, "")
	case n < 38:
		r.skip(a)
	case n < 55:
		r.resume(a)
	case n == 55 && oneIn(r.random, 4):
		r.ask(a, process.ActionCancel, "")
	case n == 56, n == 57:
		r.audit(a)
	}
}

// audit sends an event that the first definition cannot evaluate. No other input is waiting, so it comes before the end.
func (r *round) audit(a *account) {
	r.system.decide()
	if at, _ := r.system.load(a.key); at != nil && !at.Ended() && len(at.Kept) == 0 {
		a.audits, a.troubled = a.audits+1, true
		r.send(a, "audited")
	}
}

func (r *round) begin(a *account) {
	data := map[string]any{"key": a.key, "visit": 0, "audits": 0, "price": 1, "departure": r.system.now().Add(85 * time.Minute).UTC()}
	for name, holds := range a.conditions {
		data[name] = holds
	}
	text, err := json.Marshal(data)
	if err != nil {
		r.t.Fatal(err)
	}
	a.started = true
	r.note(a, "event begun")
	r.system.send("begun", text)
}

func (r *round) send(a *account, typ string) {
	a.sent[typ] = true
	for _, v := range a.visits {
		v.denied = v.denied || v.reported && typ == "denied."+v.step.name
	}
	r.note(a, "event %s", typ)
	r.system.send(typ, fmt.Appendf(nil, `{"key": %q}`, a.key))
}

func (r *round) ask(a *account, action, step string) bool {
	accepted := r.system.ask(a.key, process.Asked{Action: action, Step: step, Why: "test"})
	if accepted {
		a.troubled = true
		r.note(a, "%s %s", action, step)
	}
	return accepted
}

func (r *round) resume(a *account) {
	if r.ask(a, process.ActionResume, "") && oneIn(r.random, 2) {
		r.note(nil, "rows change")
		r.system.changeRows()
	}
}

// skip skips the current step or undo. No other input is waiting, so it is certain which of them is meant.
func (r *round) skip(a *account) {
	r.system.decide()
	at, _ := r.system.load(a.key)
	switch {
	case at == nil:
	case at.Failure == nil:
		names := []string{at.State}
		if s := r.model.steps[at.State+"m0"]; s != nil {
			names = append(names, s.name, at.State+"m1")
		}
		if name := pick(r.random, names...); r.ask(a, process.ActionSkip, name) {
			a.skippedSteps[name] = true
		}
	case len(at.Undo) > 0:
		if name := at.Undo[len(at.Undo)-1].Step; r.ask(a, process.ActionSkip, name) {
			a.skippedUndos[name] = true
		}
	}
}

// start begins the attempts that are due. A function takes effect when its flight lands.
func (r *round) start() bool {
	calls := r.system.lease()
	slices.SortFunc(calls, func(a, b *call) int { return cmp.Or(cmp.Compare(a.stream, b.stream), cmp.Compare(a.Step, b.Step)) })
	for _, c := range calls {
		_, key, _ := strings.Cut(c.stream, "-")
		f := &flight{call: c, account: r.accounts[key], behaviour: accepts, awaited: true}
		if !r.healthy && r.random.IntN(100) < f.account.risk {
			f.behaviour = pick(r.random, declines, garbles, refuses, notFound, unavailable, unavailable, unauthorized, failsLate, losesAnswer, losesAnswer)
			f.account.troubled = true
		}
		if !r.healthy && c.Undo && f.account.risk > 50 && oneIn(r.random, 2) { // an outage makes the instance stuck
			f.behaviour = pick(r.random, unavailable, failsLate)
		}
		if c.SQL != nil {
			if r.note(f.account, "function of %s begins; undo: %t", c.Step, c.Undo); c.Undo && f.account.open > 0 {
				r.fail(f.account, "the undo of %s begins while a call is open", c.Step)
			}
			f.response.end = f.account.work(c.Undo)
		} else if f.outcome, f.response = r.system.request(c, f.behaviour); f.response.status == 0 {
			r.system.finish(c, f.outcome, false)
			f.awaited = false
		}
		if oneIn(r.random, 3) {
			r.flights = append(r.flights, f)
		} else {
			r.land(f)
		}
	}
	return len(calls) > 0
}

// land ends an attempt.
func (r *round) land(f *flight) {
	r.note(f.account, "attempt of %s ends; awaited: %t", f.call.Step, f.awaited)
	if f.response.end(); f.call.SQL != nil {
		f.outcome = r.system.invoke(f.call, f.behaviour)
		for _, other := range r.flights { // only one attempt of a function can commit
			if other.call.id == f.call.id && (f.outcome.class == answered || f.outcome.class == obsolete) {
				other.response.end()
			}
		}
	} else if f.awaited {
		f.response.report()
	}
	if f.awaited {
		r.system.finish(f.call, f.outcome, false)
	}
}

// landIf ends the attempts that meet a condition.
func (r *round) landIf(condition func(*flight) bool) bool {
	var staying []*flight
	for _, f := range r.flights {
		if condition(f) {
			r.land(f)
		} else {
			staying = append(staying, f)
		}
	}
	landed := len(staying) < len(r.flights)
	r.flights = staying
	return landed
}

func (r *round) landSome() bool { return r.landIf(func(*flight) bool { return oneIn(r.random, 3) }) }

// pass lets time pass. Attempts end before their timeout, except functions of an executor that is gone.
func (r *round) pass() {
	r.landIf(func(f *flight) bool {
		if f.age += timeStep; f.age >= partnerTimeout && f.call.SQL != nil && !f.awaited {
			f.response.end()
			return false
		}
		return f.age >= partnerTimeout
	})
	for _, a := range r.all {
		a.troubled = a.troubled || a.started && !a.finished
	}
	r.note(nil, "%s pass", timeStep)
	r.system.pass(timeStep)
}

// restart kills the executor or shuts it down. The partner continues its work.
func (r *round) restart(versions int) {
	shutdown := oneIn(r.random, 2)
	r.note(nil, "restart, and rows change; shutdown: %t", shutdown)
	for _, f := range r.flights {
		if f.awaited && shutdown {
			r.system.finish(f.call, outcome{class: failed, reason: "canceled", open: true}, true)
		}
		f.awaited, f.account.troubled = false, true
	}
	r.version += versions
	r.system.changeRows()
	r.system.restart(r.model.text(r.version))
}

// settle runs everything that needs no time and no event.
func (r *round) settle() {
	for busy := true; busy; {
		busy = r.landIf(func(*flight) bool { return true })
		busy = r.system.fire() || busy
		busy = r.system.decide() || busy
		busy = r.start() || busy
	}
}

// maxDrain is how often instances get what they wait for until all must have ended.
const maxDrain = 60

// drain ends all faults, and gives the instances what they wait for.
func (r *round) drain(ends map[process.Status]int) {
	r.healthy = true
	r.settle()
	r.restart(1)
	places := map[*account]string{}
	for n := 0; slices.ContainsFunc(r.all, func(a *account) bool { return !a.finished }); n++ {
		r.settle()
		helped := false
		for _, a := range r.all {
			if a.finished {
				continue
			}
			at, pending := r.system.load(a.key)
			switch {
			case n == maxDrain:
				r.fail(a, "the instance does not end")
			case at == nil:
				r.begin(a)
				helped = true
			case at.Ended():
				if a.finished = true; pending > 0 {
					r.fail(a, "the instance has ended with %d timers and calls", pending)
				}
				if counted := string(at.Columns["audits"]); at.Status == process.Completed && len(a.skippedSteps) == 0 && counted != strconv.Itoa(a.audits) {
					r.fail(a, "the instance has counted %s of %d audits", counted, a.audits)
				}
				r.checkEnd(a, at.Status)
				ends[at.Status]++
			default:
				helped = r.help(a, at, pending, places[a] != placeOf(at)) || helped
				places[a] = placeOf(at)
			}
		}
		if !helped {
			r.checkCalm()
			r.pass()
		}
	}
}

// placeOf identifies the visit of a state that an instance is in.
func placeOf(at *process.Instance) string { return at.State + string(at.Columns["visit"]) }

// help resumes a stuck instance, or sends the events that a newly entered state names. It reports whether it did either.
func (r *round) help(a *account, at *process.Instance, pending int, entered bool) bool {
	var awaited []string
	if at.Failure == nil {
		awaited = slices.DeleteFunc(r.system.definition().Awaits(at), func(typ string) bool { return !strings.HasPrefix(typ, "done.") })
	}
	stuck := at.Status == process.Stuck
	action := process.ActionResume
	if strings.Contains(at.Reason, "no such key: status") {
		action = process.ActionUndo
	}
	if stuck && (at.Reason == "" || !r.ask(a, action, "")) {
		r.fail(a, "the instance is stuck without a reason, or cannot be resumed")
	}
	if !stuck && len(awaited) == 0 && pending == 0 {
		r.fail(a, "the instance waits for nothing")
	}
	if entered {
		for _, typ := range awaited {
			r.send(a, typ)
		}
	}
	return stuck || entered && len(awaited) > 0
}

// checkCalm checks that an instance without any trouble needs no time, unless its definition waits for one.
func (r *round) checkCalm() {
	for _, a := range r.all {
		if !a.finished && !a.troubled && !slices.ContainsFunc(r.model.stages, func(s *modelStage) bool { return s.steps == nil }) {
			r.fail(a, "the instance has its events and answers, and has not completed")
		}
	}
}
