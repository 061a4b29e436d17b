package e2e

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/uuid"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/decider"
	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// contextSaga takes a lock, makes each kind of step, and is undone by a timer.
const contextSaga = `process: saga
start: begun
key: data.order_id
lock: "'order-' + key"
steps:
  - reserve: {sql: {function: shop.reserve, with: {order_id: key}}, undo: {sql: {function: shop.send, with: {id: key, type: "'released'"}}}}
  - charge: {http: {service: payments, post: "'/charges'", body: {reference: "'0'"}}, undo: none}
  - ship: {emit: {requested: {}}, until: {shipped: }, within: 1s, undo: {emit: {withdrawn: {}}}}
`

const contextTrace = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00"

func installContext(t *testing.T, consumers, more string) *sagas {
	s := installSagas(t, devstack.Postgres(t))
	s.write("lanternist.yaml", fmt.Appendf(nil, `source: {url: "${DATABASE_URL}", slot: %[1]s, publication: %[1]s, tables: [lanternist.events, lanternist.outbox, shop.books]}
http: {listen: %q}
processes: {services: {payments: {url: %q}}}
events: {store: {url: "${DATABASE_URL}"}, processes: [saga.yaml], rules: [rule.yaml], consumers: {%s}}
%s`, s.slot, strings.TrimPrefix(s.base, "http://"), s.URL, consumers, more))
	s.write("saga.yaml", []byte(contextSaga))
	s.write("rule.yaml", []byte("event: derived\non: shop.books\nwhen: after.action == 'rule'\ndata: {n: after.n}\n"))
	return s
}

// eventContext has the context of an event, in the form of any reader.
type eventContext struct {
	Type          string `json:"type"`
	EventType     string `json:"event_type"`
	CorrelationID string `json:"correlation_id"`
	CausationID   string `json:"causation_id"`
	TraceParent   string
	Metadata      struct{ Tenant, TraceParent string }
}

// Each writer uses its name as correlation id and as tenant. Each reader must show the context of all its events.
func TestContextOfWritersAndReaders(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	var mu sync.Mutex
	var relayed, pulled []eventContext
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var cloud struct{ Type, CorrelationID, CausationID, TraceParent, Metadata string }
		json.NewDecoder(r.Body).Decode(&cloud)
		e := eventContext{Type: cloud.Type, CorrelationID: cloud.CorrelationID, CausationID: cloud.CausationID, TraceParent: cloud.TraceParent}
		json.Unmarshal([]byte(cloud.Metadata), &e.Metadata)
		mu.Lock()
		defer mu.Unlock()
		relayed = append(relayed, e)
	}))
	t.Cleanup(hook.Close)
	s, ctx := installContext(t, fmt.Sprintf("work: {queue: {key: event_id}}, hook: {to: {webhook: %q, mode: structured}}", hook.URL), ""), t.Context()
	s.start().ready()
	inGo := goSaga(false)
	inGo.Metadata = []string{"tenant"}
	s.runInGo(inGo)
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	client, err := lanternist.New(lanternist.Config{URL: s.base})
	must(nil, err)
	store := eventstore.New(s.Pool)
	inSQL := func(statement string) func(event.Context) {
		return func(c event.Context) {
			text, _ := c.JSON()
			s.Exec(fmt.Sprintf("SELECT lanternist.context('%s'); %s", text, statement))
		}
	}
	const ofProcess = "process.started process.called process.answered process.fired process.ended"
	writers := map[string]struct {
		stored, others string // types of events
		write          func(event.Context)
	}{
		"row":           {"", "shop.books.created derived", inSQL("INSERT INTO shop.books (action) VALUES ('rule')")},
		"outbox":        {"", "t", inSQL("INSERT INTO lanternist.outbox (aggregatetype, aggregateid, type) VALUES ('a', '1', 't')")},
		"emit":          {"", "t", inSQL("SELECT lanternist.emit('t', 'a-1')")},
		"SQL":           {"t", "", inSQL("SELECT shop.send(9, 't')")},
		"process":       {ofProcess + " process.locked requested withdrawn released", "shop.books.created", inSQL("SELECT shop.send(1, 'begun')")},
		"process in Go": {ofProcess, "shop.books.created", inSQL("SELECT shop.send(3, 'opened')")},
		"Go": {"t", "", func(c event.Context) {
			must(store.Append(eventstore.WithContext(ctx, c), "order-go", 0, eventstore.Event{Type: "t"}))
		}},
		"command": {"t", "", func(c event.Context) {
			d := decider.Decider[int, string]{Decide: func(_ int, typ string) ([]eventstore.Event, error) { return []eventstore.Event{{Type: typ}}, nil }}
			must(d.Handle(eventstore.WithContext(ctx, c), store, "order-command", uuid.New(), "t"))
		}},
		"client": {"t", "", func(c event.Context) {
			must(client.Append(ctx, "order-client", 0, lanternist.NewEvent{Type: "t", CorrelationID: c.CorrelationID, CausationID: c.CausationID,
				Metadata: fmt.Appendf(nil, `{"tenant": "client", "traceparent": %q}`, c.TraceParent)}))
		}},
		"HTTP": {"t", "", func(c event.Context) {
			body := fmt.Sprintf(`{"events": [{"event_id": %q, "type": "t", "correlation_id": "HTTP", "causation_id": "c", "metadata": %s}]}`, uuid.New(), c.Metadata)
			for _, trace := range []string{c.TraceParent, strings.Replace(c.TraceParent, "b7", "b8", 1), "malformed"} { // with two retries
				req, _ := http.NewRequest(http.MethodPost, s.base+"/v1/streams/order-http", strings.NewReader(body))
				req.Header = http.Header{"Content-Type": {"application/json"}, "Traceparent": {trace}}
				resp, err := http.DefaultClient.Do(req)
				must(nil, err)
				if resp.Body.Close(); resp.StatusCode != http.StatusOK {
					t.Fatalf("append with %s: %s", trace, resp.Status)
				}
			}
		}},
	}
	for name, w := range writers {
		w.write(event.Context{CorrelationID: name, CausationID: "c", TraceParent: contextTrace, Metadata: fmt.Appendf(nil, `{"tenant": %q}`, name)})
	}

	get := func(path string) []eventContext {
		var page struct{ Events []eventContext }
		must(nil, s.get(path, &page))
		return page.Events
	}
	for reader, read := range map[string]func() []eventContext{
		"events": func() []eventContext { return get("/v1/events?limit=100") },
		"streams": func() (all []eventContext) {
			for stream := range strings.FieldsSeq(s.Text("SELECT stream FROM lanternist.streams")) {
				for _, e := range get("/v1/streams/" + stream + "?limit=100") {
					e.TraceParent = e.Metadata.TraceParent
					all = append(all, e)
				}
			}
			return all
		},
		"relay": func() []eventContext {
			mu.Lock()
			defer mu.Unlock()
			return relayed
		},
		"queue": func() []eventContext {
			messages, err := client.Queue("work").Pull(ctx, lanternist.PullOptions{Limit: 100})
			must(nil, err)
			for _, m := range messages {
				var e eventContext
				text, _ := json.Marshal(m.Event)
				must(nil, json.Unmarshal(text, &e))
				must(nil, client.Queue("work").Ack(ctx, m))
				pulled = append(pulled, e)
			}
			return pulled
		},
	} {
		devstack.Eventually(t, readyWithin, func() error {
			types := map[string][]string{}
			for _, e := range read() {
				typ := cmp.Or(e.Type, e.EventType)
				if typ == "shop.books.created" && e.CorrelationID == "" { // the HTTP service has written it
					continue
				}
				if e.Metadata.Tenant != e.CorrelationID || e.CausationID == "" || e.TraceParent != contextTrace {
					t.Fatalf("%s shows %+v", reader, e)
				}
				types[e.CorrelationID] = append(types[e.CorrelationID], typ)
			}
			for name, w := range writers {
				if reader == "streams" {
					w.others = ""
				}
				for typ := range strings.FieldsSeq(w.stored + " " + w.others) {
					if !slices.Contains(types[name], typ) {
						return fmt.Errorf("%s shows %v of the writer %s, and no %s", reader, types[name], name, typ)
					}
				}
			}
			return nil
		})
	}
	s.want(t, 0, `{"tenant":"process","traceparent":"`+contextTrace, "processes", "show", "saga", "1")
}

// An erasure of the start event's subject would not reach the instance's stream.
func TestProcessCopiesNoPersonalMetadata(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	s := installContext(t, "", `privacy: {keys: {key: "${MASTER_KEY}"}, subjects: {user: {lanternist.events: {id: stream, prefix: user-, columns: [metadata]}}}}`)
	s.environment = append(s.environment, "MASTER_KEY="+base64.StdEncoding.EncodeToString([]byte("a key that is only for this test")))
	d := s.start()
	d.ready()
	s.Exec(`SELECT lanternist.append('user-1', 0, '[{"type": "begun", "data": {"order_id": 1},
		"metadata": {"email": "a@example.com", "traceparent": "` + contextTrace + `"}}]')`)
	s.returns(d, contextTrace, "SELECT metadata ->> 'traceparent' FROM lanternist.events WHERE type = 'released'")
	s.returns(d, "user-1", "SELECT stream FROM lanternist.events e WHERE e::text LIKE '%a@example.com%'")
}

func TestContextIsOmittedWithoutItsRight(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	s := installContext(t, "", "")
	role := s.slot + "_app"
	s.Exec(fmt.Sprintf(`CREATE ROLE %[1]s; %[2]s GRANT USAGE ON SCHEMA shop TO %[1]s; GRANT ALL ON ALL TABLES IN SCHEMA shop TO %[1]s;
		GRANT ALL ON ALL SEQUENCES IN SCHEMA shop TO %[1]s; GRANT EXECUTE ON FUNCTION pg_control_system TO %[1]s;
		REVOKE EXECUTE ON FUNCTION pg_logical_emit_message(boolean, text, text) FROM PUBLIC`, role, migrations.Grants(role)))
	t.Cleanup(func() { s.database.Exec("DROP OWNED BY "+role, "DROP ROLE "+role) })
	s.replace(`store: {url: "${DATABASE_URL}`, `store: {url: "${DATABASE_URL}&role=`+role)
	s.want(t, 0, "lose their context", "check")
	d := s.start()
	d.ready()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.base+"/v1/streams/orders",
		strings.NewReader(`{"events": [{"type": "begun", "correlation_id": "c", "data": {"order_id": 1}}]}`))
	check(t, err)
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Traceparent", contextTrace)
	response, err := client.Do(request)
	check(t, err)
	if response.Body.Close(); response.StatusCode >= http.StatusMultipleChoices {
		t.Fatalf("the append gets %s", response.Status)
	}
	s.returns(d, "true", "SELECT (count(*) > 0)::text FROM lanternist.events WHERE type = 'requested'")
}
