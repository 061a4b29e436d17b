package executor

import (
	"bytes"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/eventstore/process"
)

const notes = "SELECT what FROM notes ORDER BY n"

// newNotingRig returns a rig with the function public.note, which stores its argument and answers with a status. The
// service bank answers with the body of the request.
func newNotingRig(t *testing.T, definition string) *rig {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, err := io.Copy(w, r.Body); err != nil {
			t.Error(err)
		}
	}))
	t.Cleanup(server.Close)
	r := newRig(t, definition)
	r.Exec(`CREATE TABLE notes (n serial, what text);
		CREATE FUNCTION public.note(what text, OUT status text, OUT secret text) LANGUAGE sql
		AS $$ INSERT INTO notes (what) VALUES (what) RETURNING CASE note.what WHEN 'sql-2' THEN 'declined' ELSE 'ok' END, 'hidden' $$`)
	r.services["bank"] = Service{URL: server.URL}
	r.crash()
	return r
}

func TestAnswersRefuseParallelSteps(t *testing.T) {
	r := newNotingRig(t, `process: p
start: begun
key: data.order_id
steps:
  - both:
      parallel:
        - local:
            sql: {function: public.note, with: {what: "'sql-' + key"}}
            refuse: {when: answer.status == 'declined'}
            undo: {sql: {function: public.note, with: {what: "'undo-sql-' + key"}}}
        - remote:
            http: {service: bank, post: "'/'", body: {status: "key == '3' ? 'declined' : 'ok'", secret: "'hidden'"}}
            refuse: {when: answer.status == 'declined'}
            undo: {sql: {function: public.note, with: {what: "'undo-http-' + key"}}}
        - never: {when: key == '', sql: {function: public.note, with: {what: "'never'"}}, undo: {sql: {function: public.note, with: {what: "'never'"}}}}
`)
	for order := 1; order <= 3; order++ {
		r.Send(order, "begun")
		r.decide()
		r.expect("2", "SELECT count(*) FROM lanternist.pending WHERE kind = 'call'")
		r.crash()
		r.settle()
	}
	r.is("1", "completed", process.Completed)
	r.is("2", "undone", process.Undone)
	r.is("3", "undone", process.Undone)
	r.expect("sql-1 sql-2 undo-http-2 sql-3 undo-sql-3", notes)
	r.expect("", "SELECT type FROM lanternist.events WHERE data::text LIKE '%hidden%'")
}

func TestTimeFromDataSurvivesRestarts(t *testing.T) {
	const definition = `process: p
start: begun
key: data.order_id
columns: {departure: timestamptz}
on: {rebooked: {set: {departure: data.departure}}}
steps:
  - day_before: {at: "state.departure - duration('24h')"}
  - remind: {sql: {function: public.note, with: {what: key}}, undo: none}
`
	r := newNotingRig(t, definition)
	send := func(order int, typ string, departure any) {
		r.Exec(`SELECT lanternist.append('order-' || $1::int, -1, jsonb_build_array(jsonb_build_object('type', $2::text,
			'data', jsonb_build_object('order_id', $1::int, 'departure', now() + $3::text::interval))))`, order, typ, departure)
		r.settle()
	}
	send(1, "begun", "-500 years")
	send(2, "begun", "3 days")
	send(3, "begun", nil)
	r.expect("1", notes)
	send(2, "rebooked", "6 days")
	send(3, "rebooked", "4 days")
	r.expect("2", "SELECT count(*) FROM lanternist.pending")
	r.pass(2*day + day/2)
	r.crash()
	r.settle()
	r.expect("1", notes)

	r.deploy(strings.Replace(definition, "24h", "48h", 1))
	r.must(r.deciders[0].Upgrade(t.Context()))
	r.settle()
	r.expect("1 3", notes)
	r.pass(2 * day)
	r.crash()
	r.settle()
	r.expect("1 3 2", notes)
	r.expect("0", "SELECT count(*) FROM lanternist.pending")
}

func TestStartAfterEndIsLogged(t *testing.T) {
	r := newRig(t, `{process: p, start: begun, key: data.order_id, steps: [{one: {emit: {done: }, undo: none}}]}`)
	var log bytes.Buffer
	r.x.log = slog.New(slog.NewTextHandler(&log, nil))
	r.send(1, "begun")
	r.position = 0 // a replay is no new start
	if r.settle(); log.Len() > 0 {
		t.Fatal(log.String())
	}
	r.send(1, "begun")
	if got := log.String(); strings.Count(got, "level=WARN") != 1 || !strings.Contains(got, "start ignored") || !strings.Contains(got, "key=1") {
		t.Errorf("the log has %q", got)
	}
}
