package executor

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestResponses(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		status, err := strconv.Atoi(strings.TrimPrefix(r.URL.Path, "/v1/"))
		if err != nil || r.Header.Get("Request-Id") != "k" || r.Header.Get("Authorization") != "secret" {
			t.Errorf("request to %s with %v", r.URL, r.Header)
			return
		}
		w.Header().Set("Location", "/elsewhere")
		w.Header().Set("Retry-After", "7")
		w.WriteHeader(status)
	}))
	defer server.Close()
	c := newClient(Service{URL: server.URL + "/v1/", Timeout: time.Minute, Headers: map[string]string{"Authorization": "secret"}, IdempotencyHeader: "Request-Id"})
	for _, test := range []struct {
		paths string
		want  class
	}{
		{"/408 /409 /425 /429 /500 /503", failed}, {"/302 /307 /401 /403", blocked}, {"/200 /201?a=b /204", answered},
		{"/400 /402 /404 /422", refused}, {"200 /../200 /%2e%2e/200 /200#a /%zz " + server.URL, refused},
	} {
		for path := range strings.FieldsSeq(test.paths) {
			one := &call{Key: "k", HTTP: &process.HTTPRequest{Method: http.MethodPost, Path: path}}
			if o := c.send(t.Context(), one); o.class != test.want || o.class == failed && o.wait != 7*time.Second {
				t.Errorf("%s: %+v, want %s", path, o, test.want)
			}
		}
	}
}

// A service that becomes slow gets no more requests at once than configured. Calls that were leased ahead are returned
// without using an attempt.
func TestSlowServiceKeepsItsLimit(t *testing.T) {
	var requests atomic.Int64
	ctx, stop := context.WithCancel(t.Context())
	open, answer := context.WithCancel(ctx)
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		requests.Add(1)
		<-open.Done()
	}))
	defer server.Close()
	defer answer()
	r := newRig(t, `{process: p, start: begun, key: data.order_id, steps: [{one: {http: {service: slow, post: "'/'"}, undo: none}}]}`)
	r.services["slow"] = Service{URL: server.URL, Concurrency: 2, Timeout: 10 * time.Minute}
	r.crash()
	r.Exec("SELECT shop.send(n, 'begun') FROM generate_series(1, 10) n")
	r.decide()
	r.x.now().callers["slow"].took.Store(1)
	var running sync.WaitGroup
	running.Go(func() { r.x.now().callers["slow"].run(ctx) })
	defer running.Wait()
	defer stop()
	await := func(want, query string) {
		devstack.Eventually(t, time.Minute, func() error {
			if got := r.Text(query); got != want || strconv.FormatInt(requests.Load(), 10) != want {
				return fmt.Errorf("%d requests, and %s returns %s; want %s", requests.Load(), query, got, want)
			}
			return nil
		})
	}
	await("2", "SELECT sum(attempt) FROM lanternist.pending")
	answer()
	await("10", "SELECT sum((data ->> 'attempt')::int) FROM lanternist.events WHERE type = 'process.answered'")
}

func TestArgumentsAndAnswersOfFunctions(t *testing.T) {
	r := newRig(t, `
process: p
start: begun
key: data.order_id
columns: {total: "numeric(12,2)", got: text, count: integer}
steps:
  - echo:
      sql: {function: shop.echo, with: {amount: state.total, words: '["a\"b", "c,d", null]', doc: {k: "urlencode('a/b c')"}, absent: "null", note: "\"'); --\""}}
      keep: {got: answer.got}
      undo: none
  - misread: {sql: {function: shop.word}, keep: {count: answer}, undo: none}
`)
	r.Exec(`CREATE FUNCTION shop.echo(amount numeric, words text[], doc jsonb, absent int, note text, OUT got text, OUT other int) LANGUAGE sql
		AS $$ SELECT concat_ws('|', amount, words[2], length(words[1]), words[3] IS NULL, doc ->> 'k', absent IS NULL, note), 1 $$;
		CREATE FUNCTION shop.word() RETURNS text LANGUAGE sql AS $$ SELECT 'many' $$`)
	r.send(1, "begun")
	at := r.is("1", "misread", process.Stuck)
	if got := string(at.Columns["got"]); got != `"19.99|c,d|3|t|a%2Fb%20c|t|'); --"` || !strings.Contains(at.Reason, "keep.count") {
		t.Errorf("got %s; reason: %s", got, at.Reason)
	}
	r.must(r.x.CheckFunction(t.Context(), "shop.reserve", []string{"order_id"}))
	if err := r.x.CheckFunction(t.Context(), "shop.reserve", []string{"id"}); err == nil {
		t.Error("a wrong argument is accepted")
	}
}

func TestFunctionsWhoseAnswersAreNotUsed(t *testing.T) {
	r := newRig(t, `
process: p
start: begun
key: data.order_id
steps:
  - nothing: {sql: {function: shop.nothing, with: {word: key}}, undo: none}
  - no_row: {sql: {function: shop.numbers, with: {most: "0"}}, undo: none}
  - three_rows: {sql: {function: shop.numbers, with: {most: "3"}}, undo: none}
  - inlined: {sql: {function: shop.inverses}, undo: none}
`)
	r.Exec(`CREATE TABLE shop.seen (word text);
		CREATE FUNCTION shop.nothing(word text) RETURNS void LANGUAGE sql AS 'INSERT INTO shop.seen VALUES (word)';
		CREATE FUNCTION shop.numbers(most int) RETURNS TABLE (n int, m int) LANGUAGE sql AS
			$$ INSERT INTO shop.seen VALUES ('numbers' || most); SELECT n, n FROM generate_series(1, most) n $$;
		CREATE FUNCTION shop.inverses() RETURNS SETOF int LANGUAGE sql STABLE AS 'SELECT 1 / n FROM generate_series(-1, 0) n'`)
	r.send(1, "begun")
	r.expect("1 numbers0 numbers3", "SELECT word FROM shop.seen ORDER BY word")
	r.expect("nothing:process.answered no_row:process.answered three_rows:process.answered inlined:process.refused",
		"SELECT concat(data ->> 'step', ':', type) FROM lanternist.events WHERE data ? 'attempt' ORDER BY version")
}
