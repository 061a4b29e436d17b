package executor

import (
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/lanternist/lanternist/eventstore/process"
)

// order is the data of every generated action and undo.
type order struct {
	Key, Step    string
	Undo         bool
	Visit, Price int
	ID           string // that the answer to the step had
	Receipt      string // that the event of the step had
}

// behaviour is how the partner treats one request.
type behaviour string

const (
	accepts      behaviour = "accepts"
	declines     behaviour = "declines" // with status 200
	garbles      behaviour = "answers without a status"
	refuses      behaviour = "refuses"
	notFound     behaviour = "not found" // says a proxy, which knows nothing of earlier requests
	unavailable  behaviour = "unavailable"
	unauthorized behaviour = "unauthorized"
	failsLate    behaviour = "fails after the effect"
	losesAnswer  behaviour = "loses the answer" // and continues to work
)

// visit is one execution of a step, as the partner has seen it.
type visit struct {
	step     *modelStep
	number   int
	price    int
	key      string // the Idempotency-Key of the call
	effect   bool
	declined bool
	reported bool            // the executor has received the answer
	denied   bool            // the event of "unless" was sent after that
	undone   map[string]bool // the requests that have undone it
}

func (v *visit) id() string { return fmt.Sprint(v.step.name, "/", v.number) }

// account is what the partner and the operator know of an instance.
type account struct {
	key        string
	conditions map[string]bool
	visits     []*visit
	open       int  // calls that are being worked on
	undoing    bool // an undo has begun

	sent                        map[string]bool // types of events
	skippedSteps, skippedUndos  map[string]bool
	audits                      int // events that the instance must count before it continues
	risk                        int // of a fault, in percent
	started, troubled, finished bool
}

// partner is the service, the function and the reader of events of a generated process. It checks the rules with what it
// receives, and knows nothing of the executor's state.
type partner struct {
	model    *model
	accounts map[string]*account
	keys     map[string]*exchange // by Idempotency-Key
	fail     func(a *account, format string, args ...any)
	note     func(a *account, format string, args ...any)
}

// exchange is what the partner remembers of an Idempotency-Key.
type exchange struct {
	request string
	working bool
	status  int // 0 until the request is carried out or refused
	answer  string
}

// response is the response to a request. With status 0, the connection is closed.
type response struct {
	status int
	body   string
	end    func() // ends the work on the request
	report func() // notes that the executor has the response
}

// serve handles a request over HTTP.
func (p *partner) serve(key, path string, body []byte, b behaviour) response {
	o := p.parse(body)
	a, request := p.accounts[o.Key], path+" "+string(body)
	p.note(a, "request %s with key %.8s: %s", request, key, b)
	if p.keys[key] == nil {
		p.keys[key] = &exchange{request: request}
	}
	e, v := p.keys[key], p.begin(o)
	if e.request != request {
		p.fail(a, "one key has two requests: %s and %s", e.request, request)
	}
	if !o.Undo && v.key != "" && v.key != key {
		p.fail(a, "the call of %s has two keys", v.id())
	} else if !o.Undo {
		v.key = key
	}
	r := response{end: func() {}, report: func() {}}
	switch {
	case e.working:
		r.status = http.StatusConflict
		return r
	case b == unauthorized:
		r.status = http.StatusUnauthorized
	case b == unavailable:
		r.status = http.StatusServiceUnavailable
	case b == notFound, path != "/":
		r.status = http.StatusNotFound
	case e.status != 0:
		r.status = e.status
	case b == refuses:
		r.status, e.status = http.StatusPaymentRequired, http.StatusPaymentRequired
	default:
		r.status, e.status, e.answer = http.StatusOK, http.StatusOK, p.carryOut(o, request, b)
	}
	switch {
	case b == failsLate:
		r.status = http.StatusInternalServerError
	case b == losesAnswer:
		r.status = 0
	case r.status == http.StatusOK && !o.Undo:
		r.body, r.report = e.answer, func() { v.reported = true }
	}
	ended := a.work(o.Undo)
	e.working, r.end = true, func() { e.working = false; ended() }
	return r
}

// work counts a call as open, until the returned function is called for the first time.
func (a *account) work(undo bool) (end func()) {
	if undo {
		return func() {}
	}
	a.open++
	open := true
	return func() {
		if open {
			a.open, open = a.open-1, false
		}
	}
}

// commit handles an event or the committed call of a function. It returns the answer.
func (p *partner) commit(data []byte, b behaviour) string {
	o := p.parse(data)
	p.note(p.accounts[o.Key], "committed %s: %s", data, b)
	if v := p.begin(o); !o.Undo {
		v.reported = true
	}
	return p.carryOut(o, "committed", b)
}

func (p *partner) parse(data []byte) (o order) {
	if err := json.Unmarshal(data, &o); err != nil || p.accounts[o.Key] == nil || p.model.steps[o.Step] == nil {
		p.fail(nil, "%s is no order: %v", data, err)
	}
	return o
}

// visitOf returns the visit that an order belongs to.
func (p *partner) visitOf(o order) *visit {
	a := p.accounts[o.Key]
	for _, v := range a.visits {
		if v.step.name == o.Step && v.number == o.Visit {
			return v
		}
	}
	v := &visit{step: p.model.steps[o.Step], number: o.Visit, price: o.Price, undone: map[string]bool{}}
	a.visits = append(a.visits, v)
	return v
}

// begin checks that an order may arrive now.
func (p *partner) begin(o order) *visit {
	a, v := p.accounts[o.Key], p.visitOf(o)
	switch {
	case !p.runs(a, v.step):
		p.fail(a, "%s is called, although its condition is false", v.id())
	case o.Price != v.price:
		p.fail(a, "%s had the price %d, and now has %d", v.id(), v.price, o.Price)
	case o.Undo:
		p.beginUndo(a, v, o)
	case a.undoing:
		p.fail(a, "%s is called after an undo", v.id())
	default:
		p.checkDone(a, "before "+v.id(), v.step.stage-1)
	}
	return v
}

func (p *partner) beginUndo(a *account, v *visit, o order) {
	if a.undoing = true; a.open > 0 {
		p.fail(a, "the undo of %s begins while a call is open", v.id())
	}
	if v.step.keeps && v.reported && !v.declined && o.ID != v.id() {
		p.fail(a, "the undo of %s has the id %q, and not that of the answer", v.id(), o.ID)
	}
	for _, later := range a.visits {
		if later.step.stage > v.step.stage && v.step.until && !a.skips(p.model, v.step) && o.Receipt != a.key {
			p.fail(a, "the undo of %s has the receipt %q, and not that of the event", v.id(), o.Receipt)
		}
		if (later.step.stage > v.step.stage || later.number > v.number) && a.needsUndo(later) {
			p.fail(a, "%s is undone before %s", v.id(), later.id())
		}
	}
}

// carryOut lets an order take effect, and returns the answer.
func (p *partner) carryOut(o order, request string, b behaviour) string {
	a, v := p.accounts[o.Key], p.visitOf(o)
	switch {
	case o.Undo && v.undone[request], !o.Undo && v.effect:
		p.fail(a, "%s takes effect twice; undo: %t", v.id(), o.Undo)
	case o.Undo:
		v.undone[request] = true
	default:
		v.effect, v.declined = true, b == declines && v.step.declines
	}
	if b == garbles {
		return fmt.Sprintf(`{"id": %q}`, v.id())
	} else if v.declined {
		return fmt.Sprintf(`{"id": %q, "status": "declined"}`, v.id())
	}
	return fmt.Sprintf(`{"id": %q, "status": "accepted"}`, v.id())
}

// runs reports whether the conditions of a step hold.
func (p *partner) runs(a *account, s *modelStep) bool {
	stage := p.model.stages[s.stage-1]
	return (!s.conditional || a.conditions["runs_"+s.name]) && (!stage.conditional || a.conditions["runs_"+stage.name])
}

// needsUndo reports whether a visit has an effect that must still be undone.
func (a *account) needsUndo(v *visit) bool {
	s := v.step
	return v.effect && s.undo != "" && len(v.undone) == 0 && (!v.declined || s.undoesDeclined) && !a.skippedUndos[s.name] &&
		!v.denied && (s.action != byEmit || !a.sent["denied."+s.name])
}

// skips reports whether an operator has skipped a step or its group.
func (a *account) skips(m *model, s *modelStep) bool {
	return a.skippedSteps[s.name] || a.skippedSteps[m.stages[s.stage-1].name]
}

// checkDone checks that the steps of the first stages have succeeded, unless an operator has skipped them.
func (p *partner) checkDone(a *account, when string, stages int) {
	for _, stage := range p.model.stages[:stages] {
		for _, s := range stage.steps {
			if !p.runs(a, s) || a.skips(p.model, s) {
				continue
			}
			called := false
			for _, v := range a.visits {
				if called = called || v.step == s; v.step == s && (!v.effect || v.declined) {
					p.fail(a, "%s, %s has not succeeded", when, v.id())
				}
			}
			if !called {
				p.fail(a, "%s, %s was not called", when, s.name)
			}
			if s.until && !a.sent["done."+s.name] {
				p.fail(a, "%s, the event of %s was not sent", when, s.name)
			}
		}
	}
}

// checkEnd checks an instance that has ended.
func (p *partner) checkEnd(a *account, status process.Status) {
	switch {
	case status == process.Completed && a.undoing:
		p.fail(a, "the instance has completed after an undo")
	case status == process.Completed:
		p.checkDone(a, "at the completion", len(p.model.stages))
	case !a.troubled:
		p.fail(a, "the instance is %s without a cause", status)
	case status == process.Undone:
		for _, v := range a.visits {
			if a.needsUndo(v) {
				p.fail(a, "the instance is undone, and %s is not", v.id())
			}
		}
	}
}
