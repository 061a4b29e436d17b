package executor

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
)

// mailRig has a process that sends a customer's address to a service and to a function. Both repeat it in errors.
type mailRig struct {
	*rig
	email string // as JSON; "" if the row does not exist
	err   error  // of reading

	mu       sync.Mutex
	statuses []int // of the next responses; then 200
	bodies   []string
}

func newMailRig(t *testing.T, statuses ...int) *mailRig {
	r := &mailRig{email: `"secret 1"`, statuses: statuses, rig: newRig(t, `process: p
start: begun
key: data.order_id
rows: {customer: {public.customers: key}}
steps:
  - greet:
      http: {service: mail, post: "'/'", body: {reference: key, to: rows.customer.email}}
      retry: {attempts: 4}
      undo: {http: {service: mail, post: "'/'", body: {sorry: rows.customer.email}}}
  - wait: {emit: {greeted: }, until: {read: }, undo: none}
  - print: {sql: {function: shop.print, with: {email: rows.customer.email}}, undo: none}
`)}
	r.Exec(`CREATE FUNCTION shop.print(email text) RETURNS void LANGUAGE plpgsql AS $$
		BEGIN IF email = 'secret 2' THEN RAISE 'cannot print %', email; END IF; END $$`)
	server := httptest.NewServer(r)
	t.Cleanup(server.Close)
	r.services["mail"], r.rows = Service{URL: server.URL, Timeout: time.Minute}, r.read
	r.crash()
	return r
}

func (r *mailRig) read(_ context.Context, values []process.RowValue) ([]json.RawMessage, error) {
	if r.email == "" {
		return nil, values[0].NoRow()
	}
	return []json.RawMessage{json.RawMessage(r.email)}, r.err
}

func (r *mailRig) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	body, _ := io.ReadAll(req.Body)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.bodies = append(r.bodies, string(body)); len(r.statuses) > 0 {
		w.WriteHeader(r.statuses[0])
		r.statuses = r.statuses[1:]
	}
	w.Write(body)
}

func (r *mailRig) received(want ...string) {
	r.t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Equal(r.bodies, want) {
		r.t.Fatalf("the service received %q, want %q", r.bodies, want)
	}
}

const secrets = `SELECT type FROM lanternist.events e WHERE e::text LIKE '%secret%'
	UNION ALL SELECT kind FROM lanternist.pending p WHERE p::text LIKE '%secret%'`

func TestAttemptsSendTheSameRows(t *testing.T) {
	r := newMailRig(t, http.StatusServiceUnavailable)
	r.Send(1, "begun")
	r.decide()
	r.lease()
	late := r.calls[0] // of a caller that is paused before it reads the row
	r.crash()
	r.EndLeases()
	r.settle()
	r.expect("503 Service Unavailable", "SELECT error FROM lanternist.pending")

	r.email = `"secret 2"`
	r.x.attempt(t.Context(), new(*late))
	r.email = ""
	r.x.attempt(t.Context(), new(*late))
	r.crash()
	r.EndLeases()
	r.settle()
	r.is("1", "wait", process.Running)
	if o := r.x.attempt(t.Context(), late); o.class != obsolete {
		t.Errorf("an attempt after the result is %s", o.class)
	}
	r.received(slices.Repeat([]string{`{"to": "secret 1", "reference": "1"}`}, 4)...)
	r.expect("", secrets)
}

func TestUndoAndFailuresKeepRowsOutOfEvents(t *testing.T) {
	r := newMailRig(t, http.StatusOK, http.StatusUnprocessableEntity)
	r.send(1, "begun")
	r.email = `"secret 2"`
	r.send(1, "read")
	at := r.is("1", "print", process.Stuck)
	if at.Failure.Reason != "shop.print raised SQLSTATE P0001" || !strings.HasSuffix(at.Reason, "undone: 422 Unprocessable Entity") {
		t.Errorf("%s; %s", at.Failure.Reason, at.Reason)
	}
	r.deploy("{process: p, start: begun, key: data.order_id, steps: [{other: {emit: {done: }, undo: none}}]}") // without rows
	r.ask("1", "resume", "")
	r.is("1", "undone", process.Undone)
	r.received(`{"to": "secret 1", "reference": "1"}`, `{"sorry": "secret 2"}`, `{"sorry": "secret 2"}`)
	r.expect("", secrets)
}

func TestUnreadableRows(t *testing.T) {
	r := newMailRig(t)
	r.email = ""
	r.send(1, "begun")
	if at := r.is("1", "undone", process.Undone); at.Reason != `public.customers has no row with the key "1"` {
		t.Errorf("reason: %s", at.Reason)
	}
	r.Send(2, "begun")
	for _, c := range []struct {
		email string
		err   error
		want  string
	}{
		{"null", errors.New("not loaded"), "read rows: not loaded"},
		{`"` + strings.Repeat("a", maxRowBytes) + `"`, nil, "read rows: the columns have 1048578 bytes, and a call may read 1048576"},
		{`"secret \u0000"`, nil, "Postgres cannot store the values of the rows: SQLSTATE 22P05"},
	} {
		r.email, r.err = c.email, c.err
		r.EndLeases()
		r.settle()
		r.expect("0 "+c.want, "SELECT attempt || ' ' || error FROM lanternist.pending WHERE kind = 'call' AND blocked")
	}

	r.EndLeases()
	r.lease()
	over, cancel := context.WithCancel(t.Context()) // as if the mirror had not caught up in time
	cancel()
	r.err = over.Err()
	r.outcomes = []outcome{r.x.attempt(over, r.calls[0])}
	r.finish()
	r.expect("0", "SELECT attempt FROM lanternist.pending WHERE kind = 'call' AND due < now()")
	r.received()

	r.lease()
	r.email, r.err = `"`+strings.Repeat("a", maxRowBytes)+`"`, nil // as if reading it had taken all the time
	r.outcomes = []outcome{r.x.attempt(over, r.calls[0])}
	r.finish()
	r.expect("1", "SELECT count(*) FROM lanternist.pending WHERE blocked AND error LIKE '%a call may read%' AND due > now()")

	r.email = "null"
	r.EndLeases()
	r.settle()
	r.received(`{"to": null, "reference": "2"}`)
}
