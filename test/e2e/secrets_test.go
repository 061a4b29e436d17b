package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// The values of columns begin with these marks. Early ones may be stored, because their columns are not withheld yet.
const earlyMark, secretMark = "EarlyValue", "SecretValue"

// secretSite has a relay whose receiver repeats each request in its refusal, a queue, and an event rule for whole rows.
type secretSite struct {
	*installation
	random  *rand.Rand
	columns []string // that get marked values
	writes  int

	mu   sync.Mutex
	sent strings.Builder
}

func (s *secretSite) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	s.mu.Lock()
	defer s.mu.Unlock()
	fmt.Fprintf(&s.sent, "%v %s\n", r.Header, body)
	if strings.Contains(string(body), "refused") {
		http.Error(w, string(body), http.StatusUnprocessableEntity)
	}
}

func (s *secretSite) received() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sent.String()
}

// change writes random rows with marked values, and waits until the relay has sent them.
func (s *secretSite) change(mark string) {
	s.t.Helper()
	for range 8 {
		s.writes++
		id, column := s.random.IntN(4), s.columns[s.random.IntN(len(s.columns))]
		if s.random.IntN(4) == 0 {
			s.database.Exec(fmt.Sprintf("DELETE FROM jobs WHERE id = %d", id))
		}
		s.database.Exec(fmt.Sprintf("INSERT INTO jobs (id, %s) VALUES (%d, '%s%d') ON CONFLICT (id) DO UPDATE SET %[1]s = excluded.%[1]s", column, id, mark, s.writes))
	}
	last := fmt.Sprintf("last-%d", s.writes)
	s.database.Exec(fmt.Sprintf("INSERT INTO jobs (id, note, %s) VALUES (%d, '%s'%s)",
		strings.Join(s.columns, ", "), 100+s.writes, last, strings.Repeat(", '"+mark+"'", len(s.columns))))
	devstack.Eventually(s.t, readyWithin, func() error {
		return ifElse(strings.Contains(s.received(), last), nil, fmt.Errorf("%s is not sent", last))
	})
}

// outputs returns what the routes, the queue and the dead letters show.
func (s *secretSite) outputs() string {
	s.t.Helper()
	var letters []struct{ ID string }
	_, list, _ := s.run("deadletters", "list", "--json")
	check(s.t, json.Unmarshal([]byte(list), &letters))
	paths := []string{"/v1/events", "/v1/status", "/v1/deployment", "/v1/deadletters", "/v1/views/job/-1", "/v1/views/job/-1/sources", "/v1/views/job/-1/history"}
	for _, l := range letters {
		paths = append(paths, "/v1/deadletters/"+l.ID)
	}
	var all strings.Builder
	for _, path := range paths {
		a, err := s.ask(http.MethodGet, path, ifElse(path == "/v1/events", url.Values{"limit": {"1000"}}, nil))
		if err != nil || a.status != http.StatusOK {
			s.t.Fatalf("%s: status %d: %s: %v", path, a.status, a.body, err)
		}
		all.Write(a.body)
	}
	_, exported, _ := s.run("events", "export")
	return list + exported + all.String()
}

func TestSecretsAndExcludedColumnsStayInTheSource(t *testing.T) {
	t.Parallel()
	seed := testplan.Seed(t)
	s := &secretSite{random: rand.New(rand.NewPCG(seed, 0)), columns: []string{"salary", "api_key"}}
	receiver := httptest.NewServer(s)
	defer receiver.Close()
	in, c := installQueue(t, `{queue: {key: event_id}}, hook: {to: {webhook: "`+receiver.URL+`"}}`, "")
	s.installation = in
	in.edit("source: {", "source: {exclude_columns: [], reviewed_columns: [public.jobs.api_key], ", "events: {", "events: {rules: [rules.yaml], ", "[public.jobs]", "[public.*]")
	in.write("rules.yaml", []byte("event: job.saved\non: {public.jobs: [insert, update]}\ndata: {job: after}\n"))
	in.database.Exec("ALTER TABLE jobs ADD salary text, ADD api_key text, ADD password_hash text DEFAULT 'Secret' || 'Value', REPLICA IDENTITY FULL",
		"CREATE TABLE logins (token text PRIMARY KEY); INSERT INTO logins VALUES ('"+secretMark+"')", "INSERT INTO jobs (id) VALUES (-1)")
	d := in.start()
	d.ready()
	in.database.Exec("INSERT INTO jobs (id, note, salary, api_key) VALUES (-2, 'refused', '" + earlyMark + "', '" + earlyMark + "')")
	s.change(earlyMark)
	devstack.Eventually(t, readyWithin, func() error { return ifElse(in.parked("relay.hook") > 0, nil, errors.New("no dead letter")) })
	if shown := s.outputs(); !strings.Contains(shown, `"api_key":"`+earlyMark) || !strings.Contains(shown, `"omitted":["password_hash"]`) {
		t.Fatalf("the events lack a reviewed column, or do not name the secret: %s", shown)
	}

	// Both columns are in journal, mirror, queue and dead letters when they are withheld.
	d.stop()
	in.edit("exclude_columns: []", "exclude_columns: [public.jobs.salary]", "[public.jobs.api_key]", "[]")
	sentBefore := len(s.received())
	in.database.Exec("INSERT INTO jobs (id, api_key) VALUES (-3, '" + secretMark + "')") // the start reads it at once
	d = in.start()
	d.ready()
	in.database.Exec("ALTER TABLE jobs ADD ssn text", "INSERT INTO logins VALUES ('"+secretMark+"2')")
	s.columns = append(s.columns, "password_hash", "ssn")
	s.change(secretMark)
	in.database.Exec("ALTER TABLE jobs RENAME password_hash TO legacy")
	s.columns[2] = "legacy"
	s.change(secretMark)
	in.want(t, 0, "are as configured", "apply")
	in.run("deadletters", "redrive", "--all")

	var shown string
	devstack.Eventually(t, readyWithin, func() error { // the letters are stripped after the column is released
		shown = s.outputs()
		return ifElse(strings.Contains(shown, earlyMark), fmt.Errorf("an early value is shown: %s", shown), nil)
	})
	messages, err := c.Queue("work").Pull(t.Context(), lanternist.PullOptions{Limit: 100, Wait: 20 * time.Second})
	if err != nil || len(messages) == 0 {
		t.Fatalf("pulled %d messages: %v", len(messages), err)
	}
	for _, m := range messages {
		shown += string(m.Event.Data)
	}
	if got := in.status().generations(); got["job.postgres"] != 1 {
		t.Errorf("the view was rebuilt: %v", got)
	}
	d.stop()
	_, dump, _ := in.run("journal", "dump", "--events", "--json")
	for place, text := range map[string]string{"routes and queue": shown, "relay": s.received()[sentBefore:], "log": d.Log(), "dump": dump} {
		if strings.Contains(text, earlyMark) || strings.Contains(text, secretMark) {
			t.Errorf("a marked value is in the %s: %s", place, text)
		}
	}
	if files := filesWith(t, in.dir, secretMark); len(files) > 0 {
		t.Errorf("a marked value is in %v", files)
	}
	in.edit("[public.*]", "[public.jobs, public.logins]")
	in.want(t, 2, "public.logins.token looks like a secret", "check")
}
