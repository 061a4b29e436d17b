package executor

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/process"
)

const checkout = `process: p
start: begun
key: data.order_id
columns: {total: numeric, charge: text}
rows: {account: {public.accounts: key}}
on: {withdrawn: {to: undo}, repriced: {set: {total: "5"}}}
steps:
  - charge:
      http: {service: bank, post: "'/charge'", body: {amount: state.total}}
      keep: {charge: answer.id}
      retry: {attempts: 2, first: 1ms}
      within: 10s
      undo: {http: {service: bank, post: "'/refund'", body: {amount: state.total, charge: state.charge}}}
  - ship: {emit: {requested: }, until: {shipped: }, undo: none}
`

// lost in place of a status makes the bank close the connection.
const lost = 0

// bankRig has a service that records its requests.
type bankRig struct {
	*rig
	iban string // of the account's row

	mu       sync.Mutex
	statuses []int // of the next responses; then 200
	requests []string
	keys     []string
	headers  []http.Header
}

func newBankRig(t *testing.T, definition string, statuses ...int) *bankRig {
	r := &bankRig{rig: newRig(t, definition), iban: `"secret 1"`, statuses: statuses}
	server := httptest.NewServer(r)
	t.Cleanup(server.Close)
	r.services["bank"] = Service{URL: server.URL, Timeout: 10 * time.Minute}
	r.rows = func(context.Context, []process.RowValue) ([]json.RawMessage, error) {
		return []json.RawMessage{json.RawMessage(r.iban)}, nil
	}
	r.crash()
	return r
}

func (r *bankRig) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	body, _ := io.ReadAll(req.Body)
	r.mu.Lock()
	defer r.mu.Unlock()
	key := req.Header.Get("Idempotency-Key")
	if !slices.Contains(r.keys, key) {
		r.keys = append(r.keys, key)
	}
	r.requests = append(r.requests, strconv.Itoa(slices.Index(r.keys, key)+1)+" "+req.URL.Path+" "+string(body))
	r.headers = append(r.headers, req.Header)
	status := http.StatusOK
	if len(r.statuses) > 0 {
		status, r.statuses = r.statuses[0], r.statuses[1:]
	}
	if status == lost {
		panic(http.ErrAbortHandler)
	}
	w.WriteHeader(status)
	io.WriteString(w, `{"id": "c1"}`)
}

// received checks the requests since its last call. Each is the number of its key, its path and its body.
func (r *bankRig) received(want ...string) {
	r.t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Equal(r.requests, want) {
		r.t.Fatalf("the service received %q, want %q", r.requests, want)
	}
	r.requests = nil
}

// retry settles, and makes the next attempt at once.
func (r *bankRig) retry() {
	r.settle()
	r.Exec("UPDATE lanternist.pending SET due = now() WHERE kind = 'call'")
	r.settle()
}

// leaseFirst starts an instance and returns the lease of its first call. Later steps of the rig leave that call alone.
func (r *rig) leaseFirst() *call {
	r.Send(1, "begun")
	r.decide()
	r.lease()
	c := r.calls[0]
	r.calls = nil
	return c
}

const (
	charged  = `1 /charge {"amount": 19.99}`
	refunded = `2 /refund {"amount": 19.99, "charge": "c1"}`
	// refundedBlindly is the undo of a charge without an answer.
	refundedBlindly = `2 /refund {"amount": 19.99, "charge": null}`
)

func TestUndoWaitsForTheOpenAttempt(t *testing.T) {
	for name, cause := range map[string]func(*bankRig){
		"deadline": func(r *bankRig) { r.pass(time.Minute); r.settle() },
		"event":    func(r *bankRig) { r.send(1, "withdrawn") },
		"operator": func(r *bankRig) { r.ask("1", "undo", "") },
		"skipped":  func(r *bankRig) { r.ask("1", "skip", "charge"); r.ask("1", "undo", "") },
	} {
		t.Run(name, func(t *testing.T) {
			r := newBankRig(t, checkout)
			open := r.leaseFirst()
			cause(r)
			r.received()
			if waits, err := r.x.Pending(t.Context(), "p", "1"); err != nil || len(waits) != 1 ||
				waits[0].Kind != kindCall || waits[0].Target != "bank" || waits[0].Step != "charge" || waits[0].Key != open.Key {
				t.Errorf("the instance waits for %+v, %v", waits, err)
			}
			if _, err := r.x.Ask(t.Context(), "p", "1", uuid.Nil, process.Asked{Action: "skip", Step: "charge", Why: "test"}); !errors.Is(err, ErrRefused) {
				t.Errorf("the undo can be skipped before it is due: %v", err)
			}
			r.must(r.x.finish(t.Context(), open, r.x.attempt(t.Context(), open)))
			r.settle()
			r.received(charged, refunded)
			r.is("1", "undone", process.Undone)
		})
	}
}

func TestWithdrawnCallIsNotRepeated(t *testing.T) {
	for status, want := range map[int][]string{
		http.StatusServiceUnavailable: {charged, refundedBlindly},
		http.StatusPaymentRequired:    {charged}, // there is nothing to undo
	} {
		r := newBankRig(t, checkout, status)
		open := r.leaseFirst()
		r.send(1, "withdrawn")
		r.must(r.x.finish(t.Context(), open, r.x.attempt(t.Context(), open)))
		r.settle()
		r.received(want...)
		r.is("1", "undone", process.Undone)
	}
}

func TestUndoDoesNotWaitWithoutAnOpenAttempt(t *testing.T) {
	r := newBankRig(t, strings.Replace(checkout, "first: 1ms", "first: 5m", 1), http.StatusServiceUnavailable)
	r.send(1, "begun")
	r.send(1, "withdrawn")
	r.received(charged, refundedBlindly)

	r.must(r.x.Pause(t.Context(), KindProcess, "p", "test"))
	r.send(2, "begun")
	r.send(2, "withdrawn")
	r.send(3, "begun", "withdrawn")
	r.is("2", "undone", process.Undone)
	r.is("3", "undone", process.Undone)
	r.received()
}

// A service may work on a request until its timeout, even after the client has disconnected.
func TestUndoWaitsForAnAttemptWithoutResponse(t *testing.T) {
	for name, test := range map[string]struct {
		statuses []int
		before   func(*bankRig)
	}{
		"crash": {nil, func(r *bankRig) { r.x.attempt(r.t.Context(), r.leaseFirst()) }},
		"shutdown": {[]int{lost}, func(r *bankRig) {
			open := r.leaseFirst()
			stopped, stop := context.WithCancel(r.t.Context())
			stop()
			r.must(r.x.finish(stopped, open, r.x.attempt(r.t.Context(), open)))
		}},
		"last attempt":    {[]int{503, lost}, func(r *bankRig) { r.Send(1, "begun"); r.retry() }},
		"earlier attempt": {[]int{lost, 402}, func(r *bankRig) { r.Send(1, "begun"); r.retry() }},
		"proxy":           {[]int{504, 503}, func(r *bankRig) { r.Send(1, "begun"); r.retry() }},
	} {
		t.Run(name, func(t *testing.T) {
			r := newBankRig(t, checkout, test.statuses...)
			test.before(r)
			r.crash()
			r.send(1, "withdrawn")
			r.pass(5 * time.Minute)
			r.settle()
			r.received(slices.Repeat([]string{charged}, max(len(test.statuses), 1))...)
			r.is("1", "charge", process.Undoing)
			r.pass(6 * time.Minute)
			r.settle()
			r.received(refundedBlindly)
			r.is("1", "undone", process.Undone)
		})
	}
}

// The running executor is stopped while the service works on the charge.
func TestUndoWaitsAfterAShutdown(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	slow := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, req *http.Request) {
		io.Copy(io.Discard, req.Body)
		stop()
		<-req.Context().Done()
	}))
	defer slow.Close()
	r := newBankRig(t, strings.Replace(checkout, "within: 10s", "within: 1d", 1))
	r.Send(1, "begun")
	r.decide()
	services := map[string]Service{"bank": {URL: slow.URL, Timeout: 10 * time.Minute}}
	if err := New(Config{Processes: r.definitions, Services: services}, r.Pool, r.x.log).Run(ctx); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	r.send(1, "withdrawn")
	r.received()
	r.pass(11 * time.Minute)
	r.settle()
	r.received(`1 /refund {"amount": 19.99, "charge": null}`)
}

func TestUndoAfterASkipDoesNotWaitForAPause(t *testing.T) {
	r := newRig(t, `{process: p, start: begun, key: data.order_id, steps: [
  {one: {sql: {function: shop.reserve, with: {order_id: key}}, undo: none}}, {two: {sql: {function: shop.confirm, with: {order_id: key}}, undo: none}}]}`)
	r.must(r.x.Pause(t.Context(), KindProcess, "p", "test"))
	r.send(1, "begun")
	r.ask("1", "skip", "one")
	r.ask("1", "undo", "")
	r.is("1", "undone", process.Undone)
	r.expect("", books)
}

func TestUndoDoesNotWaitForAResultThatFailed(t *testing.T) {
	r := newBankRig(t, strings.Replace(checkout, "emit: {requested: }", `emit: {requested: '"\u0000"'}`, 1)) // Postgres refuses the event
	r.send(1, "begun")
	r.is("1", "charge", process.Stuck)
	r.ask("1", "undo", "")
	r.is("1", "undone", process.Undone)
}

func TestUndoWaitsForARunningFunction(t *testing.T) {
	r := newRig(t, `{process: p, start: begun, key: data.order_id, steps: [{reserve: {sql: {function: shop.reserve, with: {order_id: key}},
  undo: {sql: {function: shop.release, with: {order_id: key}}}}}]}`)
	open := r.leaseFirst()
	r.Exec("UPDATE lanternist.pending SET due = due + '10 minutes' WHERE kind = 'call'") // the lease outlasts a slow test
	r.ask("1", "undo", "")
	r.expect("", books)
	r.must(r.x.finish(t.Context(), open, r.x.attempt(t.Context(), open)))
	r.settle()
	r.expect("reserve release", books)
	r.is("1", "undone", process.Undone)
}

func TestResumeCorrectsAnUndo(t *testing.T) {
	const wrong = `2 /refnud {"amount": 19.99, "charge": "c1"}`
	for name, test := range map[string]struct {
		statuses []int
		status   process.Status
	}{
		"refused":                {[]int{404}, process.Stuck},
		"refused after an error": {[]int{503, 404}, process.Stuck},
		"blocked":                {[]int{301, 301}, process.Undoing},
	} {
		t.Run(name, func(t *testing.T) {
			r := newBankRig(t, strings.Replace(checkout, "/refund", "/refnud", 1), append([]int{200}, test.statuses...)...)
			r.send(1, "begun")
			r.Send(1, "repriced", "withdrawn") // the undo keeps the amount of its step
			r.retry()
			r.is("1", "ship", test.status)
			r.received(append([]string{charged}, slices.Repeat([]string{wrong}, len(test.statuses))...)...)
			r.deploy(checkout)
			r.ask("1", "resume", "")
			r.received(`3 /refund {"amount": 19.99, "charge": "c1"}`)
			r.is("1", "undone", process.Undone)
		})
	}
}

func TestResumeCorrectsAnUndoThatCouldNotBeEvaluated(t *testing.T) {
	r := newBankRig(t, strings.Replace(checkout, "charge: state.charge", "charge: int(state.charge)", 1))
	r.send(1, "begun")
	r.send(1, "withdrawn")
	r.ask("1", "resume", "")
	r.is("1", "ship", process.Stuck)
	r.deploy(checkout)
	r.ask("1", "resume", "")
	r.received(charged, refunded)
}

// An undo that may have had an effect keeps its request and its key.
func TestResumeRepeatsAnUndoWithoutAnswer(t *testing.T) {
	r := newBankRig(t, checkout, 200, 503, 503, 404)
	r.send(1, "begun")
	r.Send(1, "withdrawn")
	r.decide()
	if _, err := r.x.Ask(t.Context(), "p", "1", uuid.Nil, process.Asked{Action: "resume", Why: "test"}); !errors.Is(err, ErrRefused) {
		t.Errorf("an undo that is not blocked can be resumed: %v", err)
	}
	r.retry()
	r.deploy(strings.Replace(checkout, "charge: state.charge", "id: state.charge", 1))
	r.ask("1", "resume", "")
	r.deploy(checkout)
	r.ask("1", "resume", "")
	r.received(charged, refunded, refunded, refunded, refunded)
	r.is("1", "undone", process.Undone)
}

func TestChangedRowsGetANewKey(t *testing.T) {
	r := newBankRig(t, strings.Replace(checkout, "amount: state.total, charge: state.charge", "iban: rows.account.iban", 1),
		200, 503, 503, 503, 503, 503, 503)
	resume := func() {
		r.crash()
		r.ask("1", "resume", "")
		r.retry()
	}
	const first, second = `2 /refund {"iban": "secret 1"}`, `3 /refund {"iban": "secret 2"}`
	r.send(1, "begun")
	r.Send(1, "withdrawn")
	r.retry()
	resume()
	r.received(charged, first, first, first, first)
	r.iban = `"secret 2"`
	resume()
	r.is("1", "ship", process.Stuck)
	r.expect("", secrets)
	if waits, err := r.x.Pending(t.Context(), "p", "1"); err != nil || len(waits) != 0 {
		t.Errorf("the instance waits for %+v, %v", waits, err)
	}
	resume()
	r.received(second, second, second)
	r.is("1", "undone", process.Undone)
	r.expect("", "SELECT name FROM lanternist.pending")
}

func TestLateFailureOfAnUndoLeavesNoDigest(t *testing.T) {
	r := newBankRig(t, strings.Replace(checkout, "amount: state.total, charge: state.charge", "iban: rows.account.iban", 1), 200, 402)
	r.send(1, "begun")
	r.Send(1, "withdrawn")
	r.decide()
	r.lease()
	r.attempt()
	_, err := r.x.Ask(t.Context(), "p", "1", uuid.Nil, process.Asked{Action: "cancel", Why: "test"})
	r.must(err)
	r.decide()
	r.finish()
	r.is("1", "cancelled", process.Cancelled)
	r.expect("", "SELECT name FROM lanternist.pending")
}

func TestCallsCarryTheContextOfTheStart(t *testing.T) {
	const parent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00"
	for name, test := range map[string]struct {
		start event.Envelope
		want  string
	}{
		"context":   {event.Envelope{CorrelationID: "req ü\n", TraceParent: parent, Metadata: []byte(`{"tracestate": "a=1, b=2"}`)}, "req%20%C3%BC%0A|" + parent + "|a=1, b=2"},
		"metadata":  {event.Envelope{Metadata: []byte(`{"traceparent": "` + parent + `", "tracestate": "a\n"}`)}, "p-1|" + parent + "|"},
		"malformed": {event.Envelope{CorrelationID: strings.Repeat("x", 1025), TraceParent: parent + "\n", Metadata: []byte(`{"tracestate": "a=1"}`)}, "||"},
	} {
		t.Run(name, func(t *testing.T) {
			r, e := newBankRig(t, checkout), test.start
			e.ID, e.Type, e.Time, e.Data = "1", "begun", time.Now(), []byte(`{"order_id": 1, "total": 19.99}`)
			r.must(r.deciders[0].Handle(t.Context(), []event.Envelope{e}))
			r.settle()
			r.crash()
			r.ask("1", "undo", "")
			r.received(charged, refunded)
			for _, h := range r.headers {
				if got := h.Get("Ce-Correlationid") + "|" + h.Get("Traceparent") + "|" + h.Get("Tracestate"); got != test.want {
					t.Errorf("the headers are %s, want %s", got, test.want)
				}
			}
		})
	}
}
