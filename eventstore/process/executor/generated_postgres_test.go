package executor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
)

// orderFunction records its committed calls. shop.behaviour sets the result of the next call.
const orderFunction = `CREATE INDEX ON lanternist.events (position);
CREATE UNLOGGED TABLE shop.behaviour AS SELECT '' AS next;
CREATE UNLOGGED TABLE shop.orders (data jsonb);
CREATE FUNCTION shop.order(key text, step text, undo boolean, version int, visit int, price int, id text = NULL, iban text = NULL,
  receipt text = NULL)
RETURNS jsonb LANGUAGE plpgsql AS $$
DECLARE
  behaviour text := (SELECT next FROM shop.behaviour);
BEGIN
  INSERT INTO shop.orders VALUES (jsonb_build_object('key', key, 'step', step, 'undo', undo, 'visit', visit, 'price', price, 'id', id,
    'receipt', receipt));
  IF behaviour ~ '^[0-9A-Z]{5}$' THEN
    RAISE 'no' USING ERRCODE = behaviour;
  END IF;
  RETURN jsonb_strip_nulls(jsonb_build_object('id', step || '/' || visit, 'status', nullif(behaviour, 'omitted')));
END $$`

// sqlStates has the errors of the function. It succeeds for other behaviours.
var sqlStates = map[behaviour]string{refuses: "P0001", notFound: "23503", unavailable: "40001", failsLate: "40P01", unauthorized: "42501"}

// postgresSystem is the executor on Postgres, with the partner behind an HTTP server. Time passes by moving pending
// rows back.
type postgresSystem struct {
	*rig
	partner  *partner
	iban     int
	observed int64 // the position of the last event that the partner has seen
	decided  int

	received chan receivedRequest
}

// receivedRequest hands a request to the test's goroutine, which alone uses the partner.
type receivedRequest struct {
	*http.Request
	body    []byte
	respond chan response
}

func newPostgresSystem(t *testing.T) *postgresSystem {
	s := &postgresSystem{rig: newRig(t, examples), received: make(chan receivedRequest)}
	s.Exec(orderFunction)
	server := httptest.NewUnstartedServer(s)
	server.Config.SetKeepAlivesEnabled(false) // a restarted executor would leave its connections open
	server.Start()
	t.Cleanup(server.Close)
	t.Cleanup(server.CloseClientConnections)
	s.services = map[string]Service{"partner": {URL: server.URL, Timeout: partnerTimeout}}
	s.newMarks() // as in the model, 404 is a refusal from the first call on
	s.must(s.marks.Put(t.Context(), answeredMark(server.URL), []byte(markValue)))
	s.rows = func(context.Context, []process.RowValue) ([]json.RawMessage, error) {
		return []json.RawMessage{fmt.Appendf(nil, `"NL%d"`, s.iban)}, nil
	}
	return s
}

func (s *postgresSystem) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	body, err := io.ReadAll(req.Body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	r := receivedRequest{req, body, make(chan response, 1)}
	s.received <- r
	select {
	case answer := <-r.respond:
		if answer.status == 0 {
			panic(http.ErrAbortHandler)
		}
		w.WriteHeader(answer.status)
		io.WriteString(w, answer.body)
	case <-req.Context().Done():
	}
}

func (s *postgresSystem) reset(p *partner) {
	s.partner, s.iban, s.decided, s.checkpoint = p, 0, 0, s.position
}

func (s *postgresSystem) checkEmpty() {
	s.expect("", "SELECT stream || ':' || name FROM lanternist.pending UNION ALL SELECT stream FROM lanternist.instances")
}

func (s *postgresSystem) restart(definition string) {
	s.deploy(definition)
	s.x.now().callers[sqlTarget].settings.Load().timeout = partnerTimeout
	s.must(s.deciders[0].Upgrade(s.t.Context()))
}

func (s *postgresSystem) definition() *process.Process { return s.definitions[0] }
func (s *postgresSystem) now() time.Time               { return time.Now() }
func (s *postgresSystem) changeRows()                  { s.iban++ }
func (s *postgresSystem) fire() bool                   { return s.tick() }

func (s *postgresSystem) pass(d time.Duration) {
	s.Exec(`UPDATE lanternist.pending SET due = due - $1::interval, content = content || jsonb_build_object('open_until', `+openUntil+` - $1)
		WHERE kind <> 'early'`, d)
}

func (s *postgresSystem) send(typ string, data []byte) {
	_, err := eventstore.New(s.Pool).Append(s.t.Context(), "outside", eventstore.Any,
		eventstore.Event{Type: typ, Data: data, Metadata: []byte(`{"traceparent": "` + roundTrace + `"}`)})
	s.must(err)
}

func (s *postgresSystem) ask(key string, a process.Asked) bool {
	_, err := s.x.Ask(s.t.Context(), s.definition().Name, key, uuid.Nil, a)
	if errors.Is(err, ErrRefused) || errors.Is(err, ErrNotFound) {
		return false
	}
	s.must(err)
	return true
}

// decide saves a checkpoint only now and then, so that a restart repeats inputs.
func (s *postgresSystem) decide() bool {
	if !s.rig.decide() {
		return false
	}
	if s.decided++; s.decided%5 == 0 {
		s.save()
	}
	emitted, err := s.events("position > $1 AND type = 'ordered'", s.observed)
	s.must(err)
	for _, e := range emitted {
		s.partner.commit(e.Data, accepts)
		s.observed = int64(e.Place.Offset)
	}
	return true
}

func (s *postgresSystem) lease() []*call {
	s.calls = nil
	s.rig.lease()
	return s.calls
}

func (s *postgresSystem) request(c *call, b behaviour) (outcome, response) {
	ended := make(chan outcome, 1)
	go func() { ended <- s.x.attempt(s.t.Context(), c) }()
	select {
	case req := <-s.received:
		if got := req.Header.Get("Traceparent") + " " + req.Header.Get("Ce-Correlationid"); got != roundTrace+" "+c.stream {
			s.t.Fatalf("a call of %s has the context %s", c.stream, got)
		}
		r := s.partner.serve(req.Header.Get("Idempotency-Key"), req.URL.Path, req.body, b)
		req.respond <- r
		return <-ended, r
	case o := <-ended: // storing the values of rows took too long
		_, key, _ := strings.Cut(c.stream, "-")
		s.partner.accounts[key].troubled = true
		return o, response{end: func() {}}
	}
}

func (s *postgresSystem) invoke(c *call, b behaviour) outcome {
	next, fails := sqlStates[b]
	if !fails {
		next = only(b == declines, "declined") + only(b == garbles, "omitted")
	}
	s.Exec("UPDATE shop.behaviour SET next = $1", next)
	o := s.x.attempt(s.t.Context(), c)
	if _, key, _ := strings.Cut(c.stream, "-"); o.class == failed {
		s.partner.accounts[key].troubled = true
	}
	rows, _ := s.Pool.Query(s.t.Context(), "DELETE FROM shop.orders RETURNING data::text")
	orders, err := pgx.CollectRows(rows, pgx.RowTo[string])
	s.must(err)
	for _, data := range orders {
		s.partner.commit([]byte(data), b)
	}
	return o
}

func (s *postgresSystem) finish(c *call, o outcome, shutdown bool) {
	ctx, stop := context.WithCancel(s.t.Context())
	defer stop()
	if shutdown {
		stop()
	}
	// A shutdown waits only a second for Postgres. If that is too short, it is a crash.
	if err := s.x.finish(ctx, c, o); !shutdown {
		s.must(err)
	}
}

func (s *postgresSystem) load(key string) (*process.Instance, int) {
	at, err := s.x.Load(s.t.Context(), s.definition().Name, key)
	if errors.Is(err, ErrNotFound) {
		return nil, 0
	}
	s.must(err)
	pending, err := s.x.Pending(s.t.Context(), s.definition().Name, key)
	s.must(err)
	return at, len(pending)
}

func (s *postgresSystem) history(key string) (lines []string) {
	events, err := s.events("stream = $1", s.definition().Stream(key))
	s.must(err)
	for _, e := range events {
		lines = append(lines, e.Type+": "+process.Summary(eventstore.Event{Type: e.Type, Data: e.Data}))
	}
	return lines
}
