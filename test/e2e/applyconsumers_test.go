package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// jobFlow inserts the jobs 1, 2 and so on, and records which of them each consumer gets.
type jobFlow struct {
	t       *testing.T
	ignored []string     // subjects
	written atomic.Int64 // the last job that is committed
	mu      sync.Mutex
	got     map[string][]int64 // by consumer
}

func (f *jobFlow) note(consumer, subject string) {
	if slices.Contains(f.ignored, subject) {
		return
	}
	_, key, _ := strings.Cut(subject, "/")
	var id int64
	if _, err := fmt.Sscan(key, &id); err != nil {
		f.t.Errorf("%s has got the subject %q", consumer, subject)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.got[consumer] = append(f.got[consumer], id)
}

// ServeHTTP receives the events of the consumer that the path names.
func (f *jobFlow) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/refused" {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	var e struct{ Subject string }
	if body, err := io.ReadAll(r.Body); err == nil && json.Unmarshal(body, &e) == nil { // otherwise it was abandoned
		f.note(r.URL.Path[1:], e.Subject)
	}
}

func (f *jobFlow) write(ctx context.Context, in *installation) {
	conn := in.database.Conn(ctx)
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for ctx.Err() == nil {
		if _, err := conn.Exec(context.WithoutCancel(ctx), "INSERT INTO jobs VALUES ($1, 1, '')", f.written.Load()+1); err != nil {
			f.t.Error(err)
			return
		}
		f.written.Add(1)
		<-tick.C
	}
}

// work acknowledges the messages of a queue until a request fails.
func (f *jobFlow) work(ctx context.Context, c *lanternist.Client, queue string) error {
	for {
		messages, err := c.Queue(queue).Pull(ctx, lanternist.PullOptions{Limit: 100, Wait: 20 * time.Second})
		for _, m := range messages {
			f.note(queue, m.Event.Subject)
		}
		if err == nil && len(messages) > 0 {
			err = c.Queue(queue).Ack(ctx, messages...)
		}
		if err != nil {
			return err
		}
	}
}

// reaches waits until a consumer has a job, and returns all that it has. From the job first on, each must come after
// the one before it.
func (f *jobFlow) reaches(consumer string, first, last int64) (got []int64) {
	f.t.Helper()
	devstack.Eventually(f.t, readyWithin, func() error {
		f.mu.Lock()
		defer f.mu.Unlock()
		if got = slices.Clone(f.got[consumer]); !slices.Contains(got, last) {
			return fmt.Errorf("%s has %v, and not %d", consumer, got, last)
		}
		return nil
	})
	for _, id := range got {
		if id > first {
			f.t.Fatalf("%s has got %d before %d: %v", consumer, id, first, got)
		}
		first = max(first, id+1)
	}
	return got
}

// TestApplyConsumers adds, changes and removes a relay and a queue under traffic. Another relay must not notice it.
func TestApplyConsumers(t *testing.T) {
	testplan.Subject(t, "events/relays")
	t.Parallel()
	f := &jobFlow{t: t, got: map[string][]int64{}}
	hooks := httptest.NewServer(f)
	t.Cleanup(hooks.Close)
	in, c := installQueue(t, "{}", "")
	relay := func(name, types, more string) string {
		return fmt.Sprintf(`%s: {%s, to: {webhook: "%s/%[1]s", mode: structured, key: "'all'"%[4]s}}`, name, types, hooks.URL, more)
	}
	const jobs = "types: [jobs.*]"
	configure := func(tables string, consumers ...string) {
		in.write("lanternist.yaml", fmt.Appendf(nil, `source: {url: "${DATABASE_URL}", slot: %[1]s, publication: %[1]s, tables: [%[2]s]}
http: {listen: %[3]q}
events:
  consumers:
    %[4]s
`, in.slot, tables, strings.TrimPrefix(in.base, "http://"), strings.Join(append(consumers, relay("steady", jobs, "")), "\n    ")))
	}
	in.database.Exec("CREATE TABLE notes (id int PRIMARY KEY)", "INSERT INTO notes VALUES (1), (2)")
	configure("public.jobs")
	d := in.start()
	d.ready()
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	running.Go(func() { f.write(ctx, in) })
	soon := func() int64 { return f.written.Load() + 10 }
	f.reaches("steady", 1, soon())

	const both = "public.jobs, public.notes"
	notes := relay("notes", "types: [notes.*], from: existing", "")
	token := filepath.Join(t.TempDir(), "token")
	hook := func(secret string) string {
		if err := os.WriteFile(token, []byte(secret), 0o600); err != nil {
			t.Fatal(err)
		}
		return relay("hook", jobs, `, secret_headers: {token: "${file:`+token+`}"}`)
	}
	configure(both, hook("first-secret"), notes, `work: {`+jobs+`, queue: {key: "'all'"}}`)
	in.want(t, 0, "+ queue.work", "check")
	in.want(t, 0, "+ relay.hook", "apply")
	first := f.written.Load() + 2 // the next one may be committed already
	in.want(t, 0, "Done", "apply", "--wait")
	if t.Failed() {
		return
	}
	worked := make(chan error, 1)
	running.Go(func() { worked <- f.work(ctx, c, "work") })
	f.reaches("hook", first, soon())
	f.reaches("notes", 1, 2)
	in.database.Exec("INSERT INTO notes VALUES (3)")
	f.reaches("notes", 1, 3)

	configure(both, "hook: {when: 'data.', queue: {}}", "work: {types: {a.b: 2}}")
	if code, _, errs := in.run("apply"); code != 2 || !mentions(errs, "consumers.hook", "consumer work") {
		t.Errorf("apply of an invalid configuration exits with %d: %s", code, errs)
	}

	configure(both, hook("other-secret"), notes, `work: {`+jobs+`, queue: {key: "'all'", lease: 2m}}`,
		"idle: {queue: {}}", relay("refused", jobs, ""))
	code, out, errs := in.run("apply", "--wait")
	if code != 0 || !mentions(out, "~ relay.hook", "secret_headers.token: a hidden part has changed", "queue.lease: 2m") ||
		mentions(out, "-secret") || mentions(out, "steady") || mentions(out, "restart") {
		t.Errorf("apply exits with %d:\n%s%s", code, out, errs)
	}
	last := soon()
	f.reaches("hook", first, last)
	f.reaches("work", first, last)
	in.want(t, 0, "Nothing to do", "apply", "--wait")
	devstack.Eventually(t, readyWithin, func() error { return in.shows("/v1/deadletters", "relay.refused") })

	configure("public.jobs")
	in.want(t, 0, "lanternist deadletters discard --projector relay.refused", "apply", "--dry-run", "--delete-backlog", "relay.refused")
	in.want(t, 0, "unacknowledged messages", "apply", "--dry-run")
	in.want(t, 0, "- queue.idle", "check")
	d.signal(syscall.SIGHUP)
	if err := <-worked; !errors.Is(err, lanternist.ErrNotFound) {
		t.Errorf("the worker has ended with: %v", err)
	}
	in.want(t, 0, "Done", "apply", "--wait")
	in.want(t, 0, "relay.refused", "deadletters", "list")
	in.want(t, 0, "", "deadletters", "discard", "--projector", "relay.refused", "--yes")
	for _, gone := range []string{"relay.refused", "relay.hook", "relay.notes", "queue.work", "lanternist_queue_"} {
		if strings.Contains(in.metrics(), gone) {
			t.Errorf("the metrics still have %s", gone)
		}
	}
	last = soon()
	if got := f.reaches("steady", 1, last); got[last-1] != last {
		t.Errorf("the unchanged relay has repeated events: %v", got)
	}
	if s := in.status().Projectors; len(s) != 1 || int64(s[0].Documents) < last-10 {
		t.Errorf("the unchanged relay was replaced: %+v", s)
	}
}
