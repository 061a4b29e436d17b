package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// takeEvents pulls and acknowledges at least n messages.
func takeEvents(t *testing.T, q *lanternist.Queue, n int) (events []lanternist.Event) {
	t.Helper()
	for len(events) < n {
		devstack.Eventually(t, readyWithin, func() error {
			messages, err := q.Pull(t.Context(), lanternist.PullOptions{Limit: 1000, Lease: time.Hour, Wait: time.Second})
			if len(messages) == 0 {
				return fmt.Errorf("%d of %d messages have arrived: %w", len(events), n, err)
			}
			for _, m := range messages {
				events = append(events, m.Event)
			}
			return q.Ack(t.Context(), messages...)
		})
	}
	return events
}

// wantDocuments checks the next messages, each as its type, id and document.
func wantDocuments(t *testing.T, q *lanternist.Queue, want ...string) {
	t.Helper()
	var got []string
	for _, e := range takeEvents(t, q, len(want)) {
		var data struct {
			ID       string
			Document json.RawMessage
		}
		check(t, json.Unmarshal(e.Data, &data))
		got = append(got, strings.TrimSpace(fmt.Sprintf("%s %s %s", e.Type, data.ID, string(data.Document))))
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Fatalf("got %q, want %q", got, want)
	}
}

func (in *installation) awaitQuery(sql string) {
	in.t.Helper()
	conn := in.database.Conn(in.t.Context())
	defer conn.Close(in.t.Context())
	in.awaitTrue(conn, sql)
}

func TestLifeOfViewConsumer(t *testing.T) {
	t.Parallel()
	const consumer = `{view: job, when: "data.document.note != 'draft'", queue: {}}`
	in, c := installQueue(t, consumer, "")
	in.put("job", "view: job\nfrom: jobs\nfields: {note: }\npostgres:\n")
	in.database.Exec("INSERT INTO jobs VALUES (1, 1, 'a'), (2, 1, 'b'), (3, 1, 'draft')")
	text, q := in.configuration(), c.Queue("work")
	for wrong, want := range map[string]string{
		`{view: jobs, queue: {}}`:                              "there is no view jobs",
		`{view: job, from: now, queue: {}}`:                    "remove from",
		`{view: job, queue: {key: data.document.note}}`:        "use data.id",
		`{view: job, when: data.document.not == 1, queue: {}}`: "reads data.document.not,",
	} {
		in.configure(text, consumer, wrong)
		if code, out, errs := in.run("check"); code == 0 || !strings.Contains(out+errs, want) {
			t.Errorf("%s: check exits with %d, want %q:\n%s%s", wrong, code, want, out, errs)
		}
	}
	in.write("lanternist.yaml", []byte(text))
	d := in.start()
	wantDocuments(t, q, `job.stored 1 {"note":"a"}`, `job.stored 2 {"note":"b"}`)
	in.database.Exec("UPDATE jobs SET owner = 2", "UPDATE jobs SET note = CASE id WHEN 1 THEN 'draft' ELSE 'c' END WHERE id <> 2")
	wantDocuments(t, q, `job.removed 1`, `job.stored 3 {"note":"c"}`)
	in.want(t, 0, "are as configured", "apply")
	if _, events, _ := in.run("events", "export"); strings.Contains(events, "ledger") || !strings.Contains(events, "jobs.updated") {
		t.Errorf("want only the events of jobs:\n%s", events)
	}

	in.configure(text, "work: "+consumer, "")
	d.stop()
	d = in.start()
	d.ready()
	in.database.Exec("DELETE FROM jobs WHERE id = 2")
	in.write("lanternist.yaml", []byte(text))
	in.want(t, 0, "", "apply", "--wait")
	wantDocuments(t, q, `job.removed 2`)

	in.configure(text, "work: "+consumer, "")
	in.want(t, 0, "", "apply", "--wait", "--delete-backlog", "queue.work")
	in.awaitQuery("SELECT to_regclass('lanternist_views._job_lanternist_ledger') IS NULL")
	in.write("lanternist.yaml", []byte(text))
	in.want(t, 0, "", "apply", "--wait")
	wantDocuments(t, q, `job.stored 3 {"note":"c"}`)
	d.stop()
	in.want(t, 0, "", "remove", "--yes")
	in.awaitQuery("SELECT to_regnamespace('lanternist_views') IS NULL")
}

// A restart can end the review of a column that a consumer's view shows. No apply refuses that.
func TestViewConsumerGetsNoSecret(t *testing.T) {
	t.Parallel()
	in, c := installQueue(t, `{view: job, queue: {}}`, "")
	in.edit("source: {", "source: {reviewed_columns: [public.jobs.api_key], ")
	in.put("job", "view: job\nfrom: jobs\nfields: [note, api_key]\npostgres:\n")
	in.database.Exec("ALTER TABLE jobs ADD api_key text", "INSERT INTO jobs VALUES (1, 1, 'a', 'reviewed')")
	d, q := in.start(), c.Queue("work")
	wantDocuments(t, q, `job.stored 1 {"note":"a","api_key":"reviewed"}`)

	d.stop()
	in.edit("[public.jobs.api_key]", "[]")
	in.start().ready()
	in.database.Exec("UPDATE jobs SET note = 'b', api_key = 'secret'")
	in.awaitQuery("SELECT EXISTS (SELECT FROM lanternist_views.job WHERE note = 'b')")
	if messages, err := q.Pull(t.Context(), lanternist.PullOptions{Wait: time.Second}); len(messages) > 0 || err != nil {
		t.Errorf("the consumer gets %v: %v", messages, err)
	}
	if _, status, _ := in.run("status"); !strings.Contains(status, "public.jobs.api_key looks like a secret") {
		t.Errorf("the status does not name the secret:\n%s", status)
	}

	in.put("job", "view: job\nfrom: jobs\nfields: [note]\npostgres:\n")
	in.want(t, 0, "", "apply", "--wait")
	wantDocuments(t, q, `job.stored 1 {"note":"b"}`)
}

func TestChangedViewSendsDifferences(t *testing.T) {
	testplan.Subject(t, "events/documents")
	const documents, view = 100_000, "view: job\nfrom: jobs\nfields: {text: {column: %s}}\npostgres:\n"
	in, c := installQueue(t, `{view: job, queue: {}}`, "")
	in.put("job", fmt.Sprintf(view, "note"))
	in.database.Exec("ALTER TABLE jobs ADD title text",
		fmt.Sprintf("INSERT INTO jobs SELECT i, 0, 'a', CASE i %% 1000 WHEN 0 THEN 'b' ELSE 'a' END FROM generate_series(1, %d) i", documents))
	in.start().ready()
	q := c.Queue("work")
	for i, step := range []struct {
		command []string
		want    int
	}{{nil, documents}, {[]string{"apply", "--wait"}, 100}, {[]string{"rebuild", "job", "--rollback"}, 100}} {
		if step.command != nil {
			in.put("job", fmt.Sprintf(view, "title"))
			in.want(t, 0, "", step.command...)
		}
		if got := len(takeEvents(t, q, step.want)); got != step.want {
			t.Fatalf("%v has sent %d documents, want %d", step.command, got, step.want)
		}
		in.awaitQuery("SELECT obj_description('lanternist_views._job_lanternist_ledger'::regclass) LIKE '%compared%'")
		in.database.Exec(fmt.Sprint("DELETE FROM jobs WHERE id = ", i+1))
		wantDocuments(t, q, fmt.Sprint("job.removed ", i+1)) // nothing else came before it
	}
}

// The receiver rejects the document and quotes it, and a queue has it, too.
func TestErasureOfSentDocuments(t *testing.T) {
	testplan.Subject(t, "events/documents")
	t.Parallel()
	const personal = "Zq8vKx2Lw9Rt"
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		http.Error(w, string(body), http.StatusUnprocessableEntity)
	}))
	defer receiver.Close()
	in, c := installQueue(t, `{view: job, queue: {attempts: 1}}, hook: {view: job, to: "`+receiver.URL+`"}`,
		"privacy: {keys: {key: '${file:master.key}'}, subjects: {user: {public.jobs: {id: owner, columns: [note]}}}}")
	in.write("master.key", []byte(strings.Repeat("ab", 32)))
	in.put("job", "view: job\nfrom: jobs\nfields: {note: }\npostgres:\n")
	in.database.Exec("INSERT INTO jobs VALUES (1, 7, '" + personal + "')")
	d, q := in.start(), c.Queue("work")
	wantDocuments(t, q, `job.stored 1 {"note":"`+personal+`"}`)
	in.database.Exec("INSERT INTO jobs VALUES (2, 7, '" + personal + "')")
	devstack.Eventually(t, readyWithin, func() error {
		messages, err := q.Pull(t.Context(), lanternist.PullOptions{})
		if len(messages) > 0 {
			err = q.Nack(t.Context(), 0, string(messages[0].Event.Data), messages...)
		}
		if _, letters, _ := in.run("deadletters", "list", "--json"); strings.Count(letters, personal) < 3 {
			return fmt.Errorf("want three letters: %s: %w", letters, err)
		}
		return nil
	})
	in.database.Exec("UPDATE jobs SET note = NULL")
	in.awaitQuery("SELECT count(note) = 0 FROM lanternist_views.job")
	in.want(t, 0, "", "erase", "user", "7")
	if _, letters, _ := in.run("deadletters", "list", "--json"); strings.Contains(letters, personal) {
		t.Errorf("dead letters have the data: %s", letters)
	}
	wantDocuments(t, q, `job.stored 1 {"note":null}`, `job.stored 2 {"note":null}`)
	d.stop()
	if files := filesWith(t, in.dir+"/data", personal); len(files) > 0 {
		t.Errorf("%v have the data", files)
	}
	if log := d.Log(); strings.Contains(log, personal) || !strings.Contains(log, "422 Unprocessable Entity") {
		t.Errorf("want the status of the answer in the log, without its text:\n%s", log)
	}
}

// streamCopy is a webhook that wants the events of each stream in order. It rejects one until it is corrected.
type streamCopy struct {
	t        *testing.T
	mu       sync.Mutex
	last     map[string]int
	rejected int // version of account-0
}

func (s *streamCopy) apply(stream string, data []byte) (accepted bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var version int
	if err := json.Unmarshal(data, &version); err != nil || version != s.last[stream]+1 {
		s.t.Errorf("%s: %s follows %d", stream, data, s.last[stream])
	}
	if stream == "account-0" && version == s.rejected {
		return false
	}
	s.last[stream] = version
	return true
}

func (s *streamCopy) await(stream string, version int) {
	s.t.Helper()
	devstack.Eventually(s.t, readyWithin, func() error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.last[stream] != version {
			return fmt.Errorf("%s has version %d, want %d", stream, s.last[stream], version)
		}
		return nil
	})
}

func TestWholeHistoryOfEventStore(t *testing.T) {
	t.Parallel()
	hook := &streamCopy{t: t, last: map[string]int{}, rejected: 3}
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); !hook.apply(r.Header.Get("ce-subject"), body) {
			w.WriteHeader(http.StatusUnprocessableEntity)
		}
	}))
	defer receiver.Close()
	in, c := installQueue(t, `{from: beginning, queue: {}}`, "")
	in.configure(in.configuration(), "public.jobs", "public.jobs, lanternist.events")
	conn := in.database.Conn(t.Context())
	defer conn.Close(t.Context())
	_, err := migrations.Apply(t.Context(), conn)
	check(t, err)
	const streams, appendAll = 35, `INSERT INTO lanternist.events (stream, version, event_id, type, data, recorded_at)
		SELECT 'account-' || s, v, gen_random_uuid(), 'paid', to_jsonb(v), '2020-02-03 04:05:06Z' FROM generate_series(0, 34) s, generate_series(%d, %d) v ORDER BY v`
	in.database.Exec(fmt.Sprintf(appendAll, 1, 30))
	d := in.start()
	events := takeEvents(t, c.Queue("work"), 1)
	in.database.Exec(fmt.Sprintf(appendAll, 31, 32))
	worker := &streamCopy{t: t, last: map[string]int{}}
	for _, e := range append(events, takeEvents(t, c.Queue("work"), 32*streams-len(events))...) {
		worker.apply(e.Subject, e.Data)
	}
	if e := events[0]; e.Type != "paid" || e.Time.Year() != 2020 {
		t.Errorf("the first event is %+v", e)
	}

	text := in.configuration()
	in.configure(text, "work:", `hook: {from: beginning, types: [paid], to: {webhook: "`+receiver.URL+`", mode: binary}}, work:`)
	in.want(t, 0, "", "apply", "--wait")
	for s := 1; s < streams; s++ {
		hook.await(fmt.Sprint("account-", s), 32)
	}
	hook.mu.Lock()
	hook.rejected = 0
	hook.mu.Unlock()
	in.want(t, 0, "", "deadletters", "redrive", "--projector", "relay.hook")
	hook.await("account-0", 32)

	// After this recovery the journal has all events, but the old ones last.
	d.stop()
	in.awaitTrue(conn, "SELECT NOT active FROM pg_replication_slots WHERE slot_name = $1", in.slot)
	in.database.Exec("SELECT pg_drop_replication_slot('" + in.slot + "')")
	check(t, os.RemoveAll(in.dir+"/data/mirror"))
	in.write("lanternist.yaml", []byte(text))
	awaitLog(t, in.start(), "recovery ended")
	in.configure(text, "work:", "late:")
	in.want(t, 0, "", "apply", "--wait")
	clear(worker.last)
	for _, e := range takeEvents(t, c.Queue("late"), 2*32*streams) {
		if e.Type == "paid" && worker.last[e.Subject] < 32 {
			worker.apply(e.Subject, e.Data)
		}
	}
}
