package e2e

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	lanternist "github.com/lanternist/lanternist/client"
)

// installQueue returns an installation with the table jobs and the queue work. It needs only Postgres.
func installQueue(t *testing.T, consumer, more string) (*installation, *lanternist.Client) {
	in := install(t, options{search: "unused", cache: "unused", views: map[string][]byte{"job": []byte("view: job\nfrom: jobs\nfields: {id: }\npostgres:\n")}})
	in.write("lanternist.yaml", fmt.Appendf(nil, `source: {url: "${DATABASE_URL}", slot: %[1]s, publication: %[1]s, tables: [public.jobs]}
http: {listen: %[2]q}
postgres: {url: "${DATABASE_URL}"}
views: [views/*.yaml]
events: {consumers: {work: %[3]s}}
%[4]s`, in.slot, strings.TrimPrefix(in.base, "http://"), consumer, more))
	in.database.Exec("CREATE TABLE jobs (id int PRIMARY KEY, owner int, note text)")
	c, err := lanternist.New(lanternist.Config{URL: in.base, HTTP: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}})
	if err != nil {
		t.Fatal(err)
	}
	return in, c
}

// pullJob waits for one message, which must be that of a job.
func pullJob(t *testing.T, q *lanternist.Queue, id int) lanternist.Message {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	for {
		messages, err := q.Pull(ctx, lanternist.PullOptions{Limit: 1, Wait: 20 * time.Second})
		if err != nil {
			t.Fatalf("job %d: %v", id, err)
		}
		if len(messages) == 0 {
			continue
		}
		if got := messages[0].Event.Subject; got != fmt.Sprint("public.jobs/", id) {
			t.Fatalf("pulled %s, want job %d", got, id)
		}
		return messages[0]
	}
}

// TestQueue follows a few jobs through a kill, a dead letter, an erasure, a redrive and a replay.
func TestQueue(t *testing.T) {
	t.Parallel()
	in, c := installQueue(t,
		`{types: {jobs.created: }, when: data.after.id != 3, pattern: {detail: {after: {owner: [1, 2]}}}, queue: {key: data.after.owner, lease: 1h, attempts: 2}}`,
		`privacy: {keys: {dir: data/keys, key: "${MASTER_KEY}"}, subjects: {owner: {public.jobs: {id: owner, columns: [note]}}}}`)
	in.environment = append(in.environment, "MASTER_KEY="+base64.StdEncoding.EncodeToString([]byte("a key that is only for this test")))
	ctx, q := t.Context(), c.Queue("work")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	d := in.start()
	d.ready()
	in.database.Exec("INSERT INTO jobs VALUES (1, 1, 'private'), (2, 1, 'private'), (3, 2, ''), (4, 9, ''), (5, 2, 'kept')")
	first := pullJob(t, q, 1)
	d.Kill()
	in.start().ready()
	must(q.Ack(ctx, pullJob(t, q, 5))) // the key of jobs 1 and 2 is still leased
	must(q.Extend(ctx, time.Millisecond, first))
	again := pullJob(t, q, 1)
	if late, ok := errors.AsType[*lanternist.LeaseError](q.Ack(ctx, first)); !ok || late.Refused[0].Code != "expired" || again.Attempt != 2 {
		t.Fatalf("a late ack: %v; attempt %d", late, again.Attempt)
	}
	must(q.Nack(ctx, 0, "no address", again))
	if got, err := q.Pull(ctx, lanternist.PullOptions{Wait: 50 * time.Millisecond}); err != nil || len(got) > 0 {
		t.Fatalf("pulled %v behind a dead letter: %v", got, err)
	}
	in.want(t, 0, "no address", "deadletters", "list", "--projector", "queue.work")
	in.want(t, 0, "queue.work", "status")
	must(in.shows("/v1/queues", `"held":2`))
	if want := `lanternist_queue_messages{queue="work",state="held"} 2`; !strings.Contains(in.metrics(), want) {
		t.Errorf("the metrics lack %s", want)
	}
	in.database.Exec("DELETE FROM jobs WHERE owner = 1")
	in.want(t, 0, "", "erase", "owner", "1")
	in.want(t, 0, "", "deadletters", "redrive", "--projector", "queue.work")
	for _, id := range []int{1, 2} {
		m := pullJob(t, q, id)
		if !strings.Contains(string(first.Event.Data), "private") || strings.Contains(string(m.Event.Data), "private") {
			t.Errorf("%s before the erasure, %s after it", first.Event.Data, m.Event.Data)
		}
		must(q.Ack(ctx, m))
	}
	in.want(t, 0, "", "replay", "queue.work", "--from", first.Event.Offset)
	if m := pullJob(t, q, 1); m.Event.ID != first.Event.ID {
		t.Errorf("the id is %s after a replay, and was %s", m.Event.ID, first.Event.ID)
	}
	refusesBadPulls(t, c)
}

func refusesBadPulls(t *testing.T, c *lanternist.Client) {
	if _, err := c.Queue("works").Pull(t.Context(), lanternist.PullOptions{}); !errors.Is(err, lanternist.ErrNotFound) {
		t.Errorf("an unknown queue: %v", err)
	}
	for place, o := range map[string]lanternist.PullOptions{"query.limit": {Limit: 1001}, "query.lease": {Lease: -time.Second}, "query.wait": {Wait: time.Hour}} {
		if _, err := c.Queue("work").Pull(t.Context(), o); err == nil || !strings.Contains(err.Error(), place) {
			t.Errorf("%+v: error %v, want one about %s", o, err, place)
		}
	}
}
