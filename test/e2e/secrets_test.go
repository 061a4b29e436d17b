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
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// The values of columns begin with these marks. Early ones may be stored, because their columns are not withheld yet.
// Used ones are stored for a view, a condition or privacy, and are never sent. Late ones are sent until an apply.
const earlyMark, secretMark, usedMark, lateMark = "EarlyValue", "SecretValue", "UsedValue", "LateValue"

// secretSite has a relay whose receiver repeats each request in its refusal, a queue, an event rule for whole rows,
// and an audit index.
type secretSite struct {
	*installation
	random  *rand.Rand
	search  *devstack.SearchCluster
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
	if strings.Contains(string(body), "refused") && r.URL.Path != "/copy" {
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
	s.database.Exec(fmt.Sprintf("INSERT INTO jobs (id, note, totp_secret, iban, %s) VALUES (%d, '%s', '%[4]s', '%[4]s'%s)",
		strings.Join(s.columns, ", "), 100+s.writes, last, usedMark, strings.Repeat(", '"+mark+"'", len(s.columns))))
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
	preview, err := http.Post(s.base+"/v1/preview", "application/json", strings.NewReader(`{"yaml": "{view: p, from: jobs, fields: [totp_secret], postgres: {}}"}`))
	check(s.t, err)
	defer preview.Body.Close()
	if body, _ := io.ReadAll(preview.Body); preview.StatusCode == http.StatusOK && !strings.Contains(string(body), "totp_secret looks like a secret") {
		s.t.Errorf("the preview of a secret is %s", body)
	}
	_, exported, _ := s.run("events", "export")
	return list + exported + all.String() + s.audited()
}

// audited returns the events that the API reads from the audit index.
func (s *secretSite) audited() (events string) {
	s.t.Helper()
	devstack.Eventually(s.t, readyWithin, func() error {
		code, out, problem := s.run("events", "export", "--audit")
		events = out
		return ifElse(code == 0, nil, errors.New(problem))
	})
	return events
}

// indexed returns the documents of all indices: the audit index, and the live and kept generations.
func (s *secretSite) indexed() string {
	s.t.Helper()
	var body []byte
	for _, request := range []string{"_refresh?", "_search?size=5000&"} {
		answer, err := http.Get(s.search.URL() + "/" + s.search.Prefix() + "*/" + request + "expand_wildcards=open,hidden")
		check(s.t, err)
		body, _ = io.ReadAll(answer.Body)
		if answer.Body.Close(); answer.StatusCode/100 == 4 && answer.StatusCode != http.StatusNotFound { // an index may be retired meanwhile
			s.t.Fatalf("%s: %s", request, body)
		}
	}
	return string(body)
}

// awaitGone waits until no output and no index has a mark, and returns them all.
func (s *secretSite) awaitGone(mark string) (shown string) {
	s.t.Helper()
	if events := s.audited(); strings.Contains(events, `"salary":"`) {
		s.t.Errorf("the API shows an excluded column of the audit index: %s", events)
	}
	devstack.Eventually(s.t, readyWithin, func() error {
		shown = s.outputs() + s.indexed()
		return ifElse(strings.Contains(shown, mark) || !strings.Contains(shown, `"_source"`), fmt.Errorf("%s is shown: %s", mark, shown), nil)
	})
	return shown
}

const secretRules = `
event: job.saved
on: {public.jobs: [insert, update]}
data: {job: after}
---
event: job.secured
on: {public.jobs: [insert]}
when: after.totp_secret != null
data: {id: after.id, has_iban: has(after.iban), pay: after.salary}
`

func TestSecretsAndExcludedColumnsStayInTheSource(t *testing.T) {
	testplan.Subject(t, "views/access")
	t.Parallel()
	seed := testplan.Seed(t)
	s := &secretSite{random: rand.New(rand.NewPCG(seed, 0)), search: devstack.Elasticsearch(t), columns: []string{"salary", "api_key"}}
	receiver := httptest.NewServer(s)
	defer receiver.Close()
	copied := &secretSite{}
	copier := httptest.NewServer(copied)
	defer copier.Close()
	in, c := installQueue(t, `{queue: {key: event_id}}, copy: {from: existing, to: {webhook: "`+copier.URL+`/copy"}}, hook: {to: {webhook: "`+receiver.URL+`"}}`,
		fmt.Sprintf("elasticsearch: {url: %q, prefix: %s}\n", s.search.URL(), s.search.Prefix())+
			"privacy: {keys: {key: '${file:master.key}'}, subjects: {worker: {public.jobs: {id: id, columns: [iban]}}}}\n")
	s.installation = in
	in.write("master.key", []byte(strings.Repeat("ab", 32)))
	in.edit("source: {", "source: {schema_check: 250ms, exclude_columns: [], reviewed_columns: [public.jobs.api_key, public.jobs.otp], ",
		"events: {", "events: {audit: {}, rules: [rules.yaml], ", "[public.jobs]", "[public.*]")
	in.write("rules.yaml", []byte(secretRules))
	in.write("views/job.yaml", []byte("view: job\nfrom: jobs\nfields: {id: , secured: {cel: row.totp_secret != null && row.otp != null}}\npostgres:\n"))
	writePay := func(fields string) {
		in.write("views/pay.yaml", []byte("view: pay\nfrom: jobs\nfields: ["+fields+"]\nsearch: {}\n"))
	}
	writePay("id, salary, bonus")
	in.database.Exec("ALTER TABLE jobs ADD salary text, ADD api_key text, ADD password_hash text DEFAULT 'Secret' || 'Value', REPLICA IDENTITY FULL",
		"CREATE TABLE logins (token text PRIMARY KEY); INSERT INTO logins VALUES ('"+secretMark+"')", "ALTER TABLE jobs ADD totp_secret text, ADD iban text, ADD otp text, ADD bonus text",
		"INSERT INTO jobs (id, totp_secret, iban, otp) VALUES (-1, '"+usedMark+"', '"+usedMark+"', '')")
	d := in.start()
	d.ready()
	in.database.Exec("INSERT INTO jobs (id, note, salary, api_key) VALUES (-2, 'refused', '" + earlyMark + "', '" + earlyMark + "')")
	s.change(earlyMark)
	devstack.Eventually(t, readyWithin, func() error { return ifElse(in.parked("relay.hook") > 0, nil, errors.New("no dead letter")) })
	if shown := s.outputs(); !strings.Contains(shown, `"api_key":"`+earlyMark) || !strings.Contains(shown, `"omitted":["password_hash","totp_secret","iban"]`) ||
		!strings.Contains(shown, `"secured":true`) || !strings.Contains(shown, `"has_iban":true,"pay":"`+earlyMark) || strings.Contains(shown, usedMark) {
		t.Fatalf("a reviewed column is not sent, or a secret is sent, not named or not usable: %s", shown)
	}
	devstack.Eventually(t, readyWithin, func() error {
		indexed := s.indexed()
		return ifElse(strings.Contains(indexed, `"pay":"`+earlyMark) && strings.Contains(indexed, `pay-g1"`), nil, fmt.Errorf("the events are not indexed: %s", indexed))
	})

	devstack.Eventually(t, readyWithin, func() error {
		return ifElse(strings.Contains(copied.received(), "jobs.existing"), nil, errors.New("no existing row is sent"))
	})

	// Both columns are in journal, mirror, queue and dead letters when they are withheld.
	d.stop()
	in.edit("exclude_columns: []", "exclude_columns: [public.jobs.salary]", "[public.jobs.api_key, ", "[")
	in.write("rules.yaml", []byte(strings.Replace(secretRules, ", pay: after.salary", "", 1)))
	writePay("id, bonus")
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

	shown, sent := s.awaitGone(earlyMark), s.received()[sentBefore:]

	// An apply ends the review of a column that a view uses. Another one excludes a column.
	for _, step := range [][]string{{"otp", "[public.jobs.otp]", "[]"}, {"bonus", "jobs.salary]", "jobs.salary, public.jobs.bonus]"}} {
		column, edits := step[0], step[1:]
		s.writes++
		in.database.Exec(fmt.Sprintf("INSERT INTO jobs (id, note, %s) VALUES (%d, 'refused', '%s')", column, 100+s.writes, lateMark))
		devstack.Eventually(t, readyWithin, func() error {
			return ifElse(strings.Contains(s.indexed(), `"`+column+`":"`+lateMark) && strings.Contains(s.received(), `"`+column+`":"`+lateMark), nil, errors.New("it is not sent"))
		})
		if in.edit(edits...); column == "bonus" {
			writePay("id")
		}
		in.want(t, 0, "", "apply", "--wait")
		shown += s.awaitGone(lateMark)
	}
	messages, err := c.Queue("work").Pull(t.Context(), lanternist.PullOptions{Limit: 100, Wait: 20 * time.Second})
	if err != nil || len(messages) == 0 {
		t.Fatalf("pulled %d messages: %v", len(messages), err)
	}
	for _, m := range messages {
		shown += string(m.Event.Data)
	}
	devstack.Eventually(t, readyWithin, func() error {
		return ifElse(strings.Contains(copied.received(), "last-24"), nil, errors.New("the copy is behind"))
	})
	awaitLog(t, d, `"generation retired" projector=pay.search generation=2`)
	if got := in.status().generations(); got["job.postgres"] != 1 {
		t.Errorf("the view was rebuilt: %v", got)
	}
	d.stop()
	_, dump, _ := in.run("journal", "dump", "--events", "--json")
	for place, text := range map[string]string{"routes, queues and indices": shown, "relay": sent, "log": d.Log(), "dump": dump} {
		if regexp.MustCompile(earlyMark + "|" + secretMark + "|" + usedMark + "|" + lateMark).MatchString(text) {
			t.Errorf("a marked value is in the %s: %s", place, text)
		}
	}
	if all := s.received() + copied.received(); strings.Contains(all, usedMark) {
		t.Errorf("the relays have sent a secret that is only used: %s", all)
	}
	if files := filesWith(t, in.dir, secretMark); len(files) > 0 {
		t.Errorf("a marked value is in %v", files)
	}
	in.write("rules.yaml", []byte(strings.Replace(secretRules, "after.salary", "after.totp_secret", 1)))
	in.want(t, 2, "data.pay: column totp_secret looks like a secret", "check")
	in.edit("work: {", "work: {when: data.after.iban != null, ")
	in.want(t, 2, "column public.jobs.iban looks like a secret", "check")
	in.edit("[public.*]", "[public.jobs, public.logins]")
	in.want(t, 2, "public.logins.token looks like a secret", "check")
}
