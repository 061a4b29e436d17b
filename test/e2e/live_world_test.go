package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/livetest"
)

// taskQuery is a live query of tasks, and the same condition in SQL.
type taskQuery struct {
	view, id, parameters, where string
}

func taskByID(view string, id int) taskQuery {
	return taskQuery{view: view, id: fmt.Sprint(id), where: fmt.Sprint("id = ", id)}
}

func tasksByFilter(view, filter, where string) taskQuery {
	return taskQuery{view: view, parameters: "filter=" + url.QueryEscape(filter), where: where}
}

var (
	taskLookups = []taskQuery{
		{view: "task", parameters: "status=open", where: "status = 'open'"},
		{view: "task", parameters: "tenant=acme&status=held", where: "tenant = 'acme' AND status = 'held'"},
		{view: "task", parameters: "tenant=zenith&status=done", where: "tenant = 'zenith' AND status = 'done'"},
	}
	taskFilters = [][2]string{
		{"id:*", "true"},
		{"status:open,held", "status IN ('open', 'held')"},
		{"rank>=3 rank<8", "rank >= 3 AND rank < 8"},
		{"-status:done note:*", "status <> 'done' AND note IS NOT NULL"},
		{"note:no*", "note LIKE 'no%'"},
	}
)

// taskQueries returns random queries of each kind.
func taskQueries(r *rand.Rand) []taskQuery {
	first, second := oneOf(r, taskFilters...), oneOf(r, taskFilters...)
	return []taskQuery{
		taskByID("task", 1+r.IntN(taskCount)), taskByID("found", oneOf(r, 1+r.IntN(taskCount), 1+r.IntN(taskCount), 101)),
		oneOf(r, taskLookups...), tasksByFilter("task", first[0], first[1]), tasksByFilter("found", second[0], second[1]),
	}
}

// path returns the path of the live query.
func (q taskQuery) path() string {
	return strings.TrimSuffix("/v1/live/"+q.view+"/"+q.id, "/") + "?" + q.parameters
}

// subscriber is a caller's live query at a node.
type subscriber struct {
	taskQuery
	caller string
	at     *installation
	// ticketFrom is the node that issues its ticket. If it is nil, the subscriber sends its credential.
	ticketFrom *installation

	client *livetest.Client
	stop   func()
}

func (s *subscriber) String() string {
	return fmt.Sprintf("%s at %s%s (ticket: %t)", s.caller, s.at.base, s.path(), s.ticketFrom != nil)
}

// liveWorld has the subscribers of an installation of tasks, and judges what they get.
type liveWorld struct {
	*taskUsers
	t           *testing.T
	in          *installation
	conn        *pgx.Conn // of the judge
	states      taskStates
	subscribers []*subscriber
	tickets     []string
	extra       bool // the live definition of the view task has this field
	events      int  // puts and removes of stopped clients
}

func newLiveWorld(t *testing.T, users *taskUsers, in *installation) *liveWorld {
	w := &liveWorld{taskUsers: users, t: t, in: in}
	w.conn, _ = in.session()
	w.commit("SET jit = off")
	t.Cleanup(w.unsubscribe)
	return w
}

func (w *liveWorld) commit(statements ...string) {
	w.t.Helper()
	check(w.t, w.states.commit(w.t.Context(), w.conn, statements...))
}

// subscribe adds a subscriber.
func (w *liveWorld) subscribe(s *subscriber) *subscriber {
	w.t.Helper()
	w.open(s, "")
	w.subscribers = append(w.subscribers, s)
	return s
}

func (w *liveWorld) unsubscribe() {
	for _, s := range w.subscribers {
		s.stop()
	}
	w.subscribers = nil
}

// open gives a subscriber a new client. more has further parameters.
func (w *liveWorld) open(s *subscriber, more string) {
	w.t.Helper()
	if s.stop != nil {
		s.stop()
	}
	name := s.String()
	cfg := livetest.Config{URL: s.at.base + s.path() + more, Credential: w.credentials[s.caller]}
	if s.ticketFrom != nil {
		cfg.URL = s.ticketFrom.base + s.path() + more
		cfg = livetest.Config{URL: s.at.base + w.ticket(cfg)}
	}
	cfg.OnEvent = func(e *livetest.Event) {
		if err := w.permitted(s.caller, e); err != nil {
			w.t.Errorf("%s: %v: %s %s", name, err, e.Name, e.Data)
		}
	}
	ctx, cancel := context.WithCancel(w.t.Context())
	client, done := livetest.New(cfg), make(chan struct{})
	go func() {
		defer close(done)
		if err := client.Run(ctx); errors.Is(err, livetest.ErrProtocol) {
			w.t.Errorf("%s: %v", name, err)
		}
	}()
	s.client, s.stop = client, func() {
		cancel()
		<-done
		w.events += client.State().Puts + client.State().Removes
	}
}

// ticket returns the path of a ticket. It asks again while the node is not available.
func (w *liveWorld) ticket(cfg livetest.Config) (path string) {
	w.t.Helper()
	devstack.Eventually(w.t, readyWithin, func() (err error) {
		path, _, err = livetest.Ticket(w.t.Context(), cfg)
		if p, refused := errors.AsType[*livetest.Problem](err); refused && p.Status <= http.StatusInternalServerError {
			w.t.Fatalf("ticket for %s: %v", cfg.URL, err)
		}
		return err
	})
	parsed, err := url.Parse(path)
	check(w.t, err)
	w.tickets = append(w.tickets, parsed.Query().Get("ticket"))
	return path
}

// permitted returns an error for an event that a caller must not get.
func (w *liveWorld) permitted(caller string, e *livetest.Event) error {
	var put livetest.Document
	switch {
	case caller != "key" && (bytes.Contains(e.Data, []byte(foreignMarker)) || bytes.Contains(e.Data, []byte(`"101"`))):
		return errors.New("the event shows a foreign row")
	case !seesWholeTasks(caller) && bytes.Contains(e.Data, []byte(hiddenMarker)):
		return errors.New("the event shows a hidden field")
	case string(e.Name) == "put" && (json.Unmarshal(e.Data, &put) != nil || !w.states.has(caller, put.Body)):
		return errors.New("no transaction has left this document for the caller")
	}
	return nil
}

// truth returns the documents that a subscriber must have.
func (w *liveWorld) truth(s *subscriber) documents {
	w.t.Helper()
	extra := "{}"
	if w.extra && s.view == "task" && seesWholeTasks(s.caller) {
		extra = `{"extra": 1}`
	}
	rows, err := w.conn.Query(w.t.Context(), "SELECT id::text, (document || $2::jsonb)::text FROM visible WHERE caller = $1 AND "+s.where, s.caller, extra)
	check(w.t, err)
	var id, document string
	all := documents{}
	_, err = pgx.ForEachRow(rows, []any{&id, &document}, func() error {
		all[id] = []byte(document)
		return nil
	})
	check(w.t, err)
	return all
}

// isRefused reports whether a subscriber asks for a dead letter by its id, and has the right to learn of the failure.
func (w *liveWorld) isRefused(s *subscriber) (parked bool) {
	w.t.Helper()
	if s.id == "" || s.caller != "key" {
		return false
	}
	check(w.t, w.conn.QueryRow(w.t.Context(), "SELECT EXISTS (SELECT FROM tasks WHERE parts = 0 AND "+s.where+")").Scan(&parked))
	return parked
}

// settle waits until each subscriber has the documents of the judge and of an ordinary read. Nothing may write meanwhile.
func (w *liveWorld) settle(subscribers ...*subscriber) {
	w.t.Helper()
	token := w.in.position()
	for _, s := range subscribers {
		want, refused := w.truth(s), w.isRefused(s)
		if !refused {
			if err := sameDocuments(w.read(s, token), want); err != nil {
				w.t.Fatalf("%s: an ordinary read: %v", s, err)
			}
		}
		devstack.Eventually(w.t, reachWithin, func() error {
			state := s.client.State()
			switch {
			case state.Ended && s.ticketFrom != nil && isProblem(state.Err, http.StatusUnauthorized): // its node has ended
				w.open(s, "")
				return state.Err
			case state.Ended || slices.ContainsFunc(state.Problems, func(p livetest.Problem) bool { return p.Status == http.StatusInternalServerError }):
				w.t.Fatalf("%s: %v; its problems are %v", s, state.Err, state.Problems)
			case !state.Current && refused && isProblem(state.Err, http.StatusServiceUnavailable):
				return nil
			case !state.Current:
				return fmt.Errorf("%s has no stream: %w", s, state.Err)
			}
			if err := sameDocuments(bodiesOf(state), want); err != nil {
				return fmt.Errorf("%s at %s, after %s: %w", s, state.Position, token, err)
			}
			return nil
		})
	}
}

// readsOwnWrites checks that the first result of a new subscription with a token already has all commits.
func (w *liveWorld) readsOwnWrites(s *subscriber) {
	w.t.Helper()
	if w.isRefused(s) {
		return
	}
	w.open(s, "&after="+w.in.position())
	if err := sameDocuments(bodiesOf(firstResult(w.t, s.client)), w.truth(s)); err != nil {
		w.t.Fatalf("%s: the first result after a token: %v", s, err)
	}
}

// firstResult waits until a client has a result or has ended, and returns its state.
func firstResult(t *testing.T, c *livetest.Client) (state livetest.State) {
	t.Helper()
	devstack.Eventually(t, reachWithin, func() error {
		if state = c.State(); state.Batches == 0 && !state.Ended {
			return fmt.Errorf("the live query has no result: %w", state.Err)
		}
		return nil
	})
	return state
}

// read returns what the route without /live answers to the query of a subscriber.
func (w *liveWorld) read(s *subscriber, token string) documents {
	w.t.Helper()
	path := "/v1/views/" + s.view
	query, err := url.ParseQuery(s.parameters)
	check(w.t, err)
	switch {
	case s.id != "":
		path += "/" + s.id
	case query.Has("filter"):
		path += "/search"
		query.Set("size", "100")
		query.Set("single_page", "true")
	}
	a := w.answer(s.at, s.caller, path, token, query)
	switch {
	case s.id != "" && a.status == http.StatusNotFound:
		return documents{}
	case a.status != http.StatusOK:
		w.t.Fatalf("%s: %s: status %d: %s", s, path, a.status, a.body)
	case s.id != "":
		return documents{s.id: a.body}
	}
	var page struct{ Documents []livetest.Document }
	check(w.t, json.Unmarshal(a.body, &page))
	all := documents{}
	for _, d := range page.Documents {
		all[d.ID] = d.Body
	}
	return all
}

// answer returns a caller's answer that reflects a token. It asks again while the view is not available.
func (w *liveWorld) answer(at *installation, caller, path, token string, query url.Values) (a answer) {
	w.t.Helper()
	devstack.Eventually(w.t, reachWithin, func() (err error) {
		if a, err = at.withCredential(w.credentials[caller]).readAfter(path, token, query); err == nil && a.status > http.StatusInternalServerError {
			err = fmt.Errorf("%s of %s: status %d: %s", path, caller, a.status, a.body)
		}
		return err
	})
	return a
}

// keepsSecrets checks that no log has a credential or a ticket.
func (w *liveWorld) keepsSecrets(daemons ...*daemon) {
	w.t.Helper()
	for _, d := range daemons {
		text := d.Log()
		for _, secret := range slices.AppendSeq(slices.Clone(w.tickets), maps.Values(w.credentials)) {
			if strings.Contains(text, secret) {
				w.t.Errorf("the log has %q", secret)
			}
		}
	}
}

func isProblem(err error, status int) bool {
	p, ok := errors.AsType[*livetest.Problem](err)
	return ok && p.Status == status
}

func bodiesOf(state livetest.State) documents {
	all := documents{}
	for id, d := range state.Documents {
		all[id] = d.Body
	}
	return all
}

// sameDocuments returns an error for each document that differs, is missing or is not wanted.
func sameDocuments(got, want documents) error {
	var errs []error
	for id, document := range got {
		if want[id] == nil || !jsonscan.Same(document, want[id]) {
			errs = append(errs, fmt.Errorf("document %s is %s, want %q", id, document, want[id]))
		}
	}
	for id, document := range want {
		if got[id] == nil {
			errs = append(errs, fmt.Errorf("document %s is missing, want %s", id, document))
		}
	}
	return errors.Join(errs...)
}
