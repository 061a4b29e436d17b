package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// jobProcess books a job with an SQL step, collects its letters until it is closed, and reports them to a service.
// The arguments are its name, its start, and the name of its last step.
const jobProcess = `process: %[1]s
start: %[2]s
key: data.id
columns: {trail: text}
on:
  job.grown: {set: {trail: "state.trail + data.letter"}}
steps:
  - book:
      sql: {function: public.book, with: {process: "'%[1]s'", id: key}}
      until: {job.closed: }
      undo: none
  - %[3]s:
      http: {service: partner, post: "'/%[1]s/%[3]s'", body: {id: key, trail: state.trail}}
      undo: none
`

// jobs is an installation whose processes change while jobs begin, grow and close.
type jobs struct {
	*sagas
	daemon *daemon

	round  atomic.Int64 // the last job that has begun
	guests atomic.Bool  // jobs also begin for the process guest

	mu      sync.Mutex
	reports map[string][]string // by process and job: the path and the trail of each request
}

// ServeHTTP is the service.
func (j *jobs) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var body struct{ ID, Trail string }
	if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	job := strings.Split(r.URL.Path, "/")[2] + "-" + body.ID
	j.reports[job] = append(j.reports[job], r.URL.Path+" "+body.Trail)
}

// flow begins a job in each round until stop is called. Each job gets its other events in the next four rounds.
func (j *jobs) flow() (stop func()) {
	ctx, cancel := context.WithCancel(j.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		tick := time.NewTicker(40 * time.Millisecond)
		defer tick.Stop()
		for n := int64(1); n <= j.round.Load()+4 && j.t.Context().Err() == nil; n++ {
			if <-tick.C; ctx.Err() == nil {
				j.round.Store(n)
			}
			_, err := j.Pool.Exec(context.WithoutCancel(ctx), `SELECT lanternist.append('job-' || $1::bigint - age, -1,
				jsonb_build_array(jsonb_build_object('type', type, 'data', jsonb_build_object('id', $1 - age, 'trail', '>', 'letter', letter))))
				FROM (VALUES (0, 'job.begun', ''), (0, 'guest.begun', ''), (1, 'job.grown', 'a'), (2, 'job.grown', 'b'), (3, 'job.grown', 'c'),
					(4, 'job.closed', '')) e (age, type, letter)
				WHERE $1 - age BETWEEN 1 AND $2 AND (type <> 'guest.begun' OR $3)`, n, j.round.Load(), j.guests.Load())
			if err != nil {
				j.t.Error(err)
				return
			}
		}
	})
	stop = func() {
		cancel()
		running.Wait()
	}
	j.t.Cleanup(stop)
	return stop
}

// says runs a command, and returns its output, which must have all texts.
func (j *jobs) says(succeeds bool, command string, texts ...string) string {
	j.t.Helper()
	code, stdout, stderr := j.run(strings.Fields(command)...)
	for _, text := range append(texts, "") {
		if output := stdout + stderr; (code == 0) != succeeds || !strings.Contains(output, text) || strings.Contains(output, "restart") {
			j.t.Fatalf("%s exits with %d, want %q and no restart:\n%s", command, code, text, output)
		}
	}
	return stdout
}

// reported waits until a process has reported a job that begins from now on, and returns the job and the report.
func (j *jobs) reported(process string) (job int64, report string) {
	j.t.Helper()
	job = j.round.Load() + 2
	devstack.Eventually(j.t, readyWithin, func() error {
		j.daemon.alive()
		j.mu.Lock()
		defer j.mu.Unlock()
		if report = strings.Join(j.reports[fmt.Sprint(process, "-", job)], ", "); report == "" {
			return fmt.Errorf("%s has not reported job %d", process, job)
		}
		return nil
	})
	return job, report
}

// Under traffic, apply adds the first processes, changes one with its table and its service, and adds and removes
// another. Every job is booked once and reported once, with its letters in order.
func TestApplyChangesProcesses(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	j := &jobs{sagas: installSagas(t, devstack.Postgres(t)), reports: map[string][]string{}}
	partner := httptest.NewServer(j)
	defer partner.Close()
	j.Exec(`CREATE TABLE booked (stream text);
		CREATE FUNCTION book(process text, id text) RETURNS void LANGUAGE sql AS $$ INSERT INTO booked VALUES (process || '-' || id) $$`)
	remove := func(files ...string) {
		for _, file := range files {
			if err := os.Remove(filepath.Join(j.dir, file)); err != nil {
				t.Fatal(err)
			}
		}
	}
	configure := func(events, more string) {
		j.write("lanternist.yaml", fmt.Appendf(nil, `source: {url: "${DATABASE_URL}", slot: %[1]s, publication: %[1]s, tables: [lanternist.events]}
postgres: {url: "${DATABASE_URL}"}
http: {listen: %[2]q}
views: [views/*.yaml]
events: {store: {url: "${DATABASE_URL}", connections: 2}%[3]s}
%[4]s`, j.slot, strings.TrimPrefix(j.base, "http://"), events, more))
	}
	withService := func(path, timeout string) {
		configure(", processes: [processes/*.yaml]", fmt.Sprintf("processes: {services: {partner: {url: %q, timeout: %s}}}\n", partner.URL+path, timeout))
	}
	define := func(name, start, step string) string { return fmt.Sprintf(jobProcess, name, start, step) }
	view := func(name, fields string) {
		j.write("views/"+name+".yaml", fmt.Appendf(nil, "view: %[1]s\nfrom: folds.%[1]s\nfields: {%s}\npostgres:\n", name, fields))
	}
	shows := func(name string, job int64, text string) {
		t.Helper()
		devstack.Eventually(t, readyWithin, func() error {
			j.daemon.alive()
			return j.shows(fmt.Sprintf("/v1/views/%s/%[1]s-%d", name, job), text)
		})
	}
	remove("processes/examples.yaml", "views/weeks.yaml")
	j.write("views/log.yaml", []byte("view: log\nfrom: lanternist.events\nfields: {type: }\npostgres:\n"))
	configure("", "")
	j.daemon = j.start()
	j.daemon.ready()

	withService("/old", "1m")
	j.write("processes/steady.yaml", []byte(define("steady", "job.begun", "report")))
	j.write("processes/moving.yaml", []byte(define("moving", "job.begun", "report")))
	view("moving", "trail: , status: ")
	j.says(true, "apply", "process.steady", "process.moving", "service.partner")
	stop := j.flow()
	early, _ := j.reported("moving")
	shows("moving", early, `{"trail":">abc","status":"completed"}`)

	j.write("processes/guest.yaml", []byte(define("guest", "guest.begun", "report")))
	view("guest", "trail: ")
	j.says(true, "apply --dry-run", "process.guest")
	j.says(true, "apply", "process.guest") // its start events follow at once
	j.guests.Store(true)
	guest, _ := j.reported("guest")
	shows("guest", guest, ">abc")

	j.write("processes/moving.yaml", []byte(strings.ReplaceAll(define("moving", "job.begun", "report"), "- book:", "- enter:")))
	j.says(false, "apply", `moving has no state or step "book" any more, which would strand`)
	changed := strings.Replace(define("moving", "job.begun", "tell"), "{trail: text}", "{trail: text, letter: text}", 1) + "moved: {report: tell}\n"
	j.write("processes/moving.yaml", []byte(changed))
	view("moving", "trail: , letter: ")
	withService("/new", "2m")
	j.says(true, "check", "process.moving", "service.partner")
	if output := j.says(true, "apply --wait", "process.moving", "service.partner", "fold.moving"); strings.Contains(output, "steady") {
		t.Errorf("apply names a process that has not changed:\n%s", output)
	}
	late, report := j.reported("moving")
	if report != "/new/moving/tell >abc" {
		t.Errorf("the changed process reports %q", report)
	}
	shows("moving", early, `{"trail":">abc","letter":null}`)
	shows("moving", late, `{"trail":">abc","letter":""}`)

	remove("processes/guest.yaml")
	j.says(false, "apply", "guest is not configured any more, which would strand", "folds.guest")
	j.says(false, "check", "guest is not configured any more, which would strand")
	j.write("processes/guest.yaml", []byte(define("guest", "guest.never", "report"))) // drains it while its start events continue
	j.says(true, "apply --wait", "process.guest")
	j.returns(j.daemon, "0", "SELECT count(*) FROM lanternist.instances WHERE starts_with(stream, 'guest-')")
	remove("processes/guest.yaml")
	remove("views/guest.yaml")
	j.says(true, "apply --wait", "process.guest", "removed")
	for _, path := range []string{"/metrics", "/v1/status", "/v1/processes"} {
		a, err := j.ask(http.MethodGet, path, nil)
		body := strings.ReplaceAll(string(a.body), "guest.postgres", "") // the finished build of its view stays among the jobs
		if err != nil || strings.Contains(body, "guest") || !strings.Contains(body, "steady") {
			t.Errorf("%s has the removed process, or lacks another: %v\n%s", path, err, a.body)
		}
	}
	j.reported("steady")
	stop()

	const started = `SELECT p || '-' || (data ->> 'id') FROM lanternist.events
		JOIN (VALUES ('job.begun', 'steady'), ('job.begun', 'moving'), ('guest.begun', 'guest')) s (type, p) USING (type)
		WHERE p <> 'guest' OR (data ->> 'id')::bigint <= (SELECT max(split_part(stream, '-', 2)::bigint) FROM booked WHERE starts_with(stream, 'guest-'))
		ORDER BY 1`
	j.returns(j.daemon, j.Text(started), "SELECT stream FROM booked ORDER BY 1")
	j.returns(j.daemon, "", "SELECT stream FROM lanternist.instances")
	j.daemon.stop()
	for job := range strings.FieldsSeq(j.Text(started)) {
		if got := j.reports[job]; len(got) != 1 || !strings.HasSuffix(got[0], " >abc") {
			t.Errorf("%s has reported %q, want once >abc", job, got)
		}
	}
}
