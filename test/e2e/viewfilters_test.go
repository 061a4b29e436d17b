package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestChangedFilterSendsDifferences(t *testing.T) {
	testplan.Subject(t, "events/documents")
	t.Parallel()
	in, c := installQueue(t, `{view: job, when: "data.document.owner in [1, 2]", queue: {}}`, "")
	in.put("job", "view: job\nfrom: jobs\nfields: {owner: }\npostgres:\n")
	in.database.Exec("INSERT INTO jobs SELECT i, i FROM generate_series(1, 6) i")
	text, d, q := in.configuration(), in.start(), c.Queue("work")
	wantDocuments(t, q, `job.stored 1 {"owner":1}`, `job.stored 2 {"owner":2}`)
	in.configure(text, "[1, 2]", "[2, 3]")
	in.want(t, 0, "", "apply", "--wait")
	wantDocuments(t, q, `job.removed 1`, `job.stored 3 {"owner":3}`)
	in.database.Exec("DELETE FROM jobs WHERE id = 6")
	wantDocuments(t, q, `job.removed 6`) // nothing else came before it

	// Nothing is pulled between these changes.
	in.configure(text, "[1, 2]", "[4]")
	in.want(t, 0, "", "apply", "--wait")
	d.Kill()
	in.configure(text, "[1, 2]", "[4, 5]")
	in.start().ready()
	got := newDocumentCopy(t, "4")
	got.documents = map[string]string{"2": "", "3": ""}
	got.await(q, map[string]string{"4": `{"owner":4}`, "5": `{"owner":5}`})
}

// documentCopy follows a view.
type documentCopy struct {
	t         *testing.T
	guarded   string // the id of a document that must not be removed
	mu        sync.Mutex
	documents map[string]string
	versions  map[string]uint64
}

func newDocumentCopy(t *testing.T, guarded string) *documentCopy {
	return &documentCopy{t: t, guarded: guarded, documents: map[string]string{}, versions: map[string]uint64{}}
}

func (c *documentCopy) apply(text []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var data struct {
		ID       string
		Version  uint64 `json:",string"`
		Document json.RawMessage
	}
	if err := json.Unmarshal(text, &data); err != nil || data.Document == nil && data.ID == c.guarded {
		c.t.Errorf("got %s: %v", text, err)
	}
	if data.Version < c.versions[data.ID] {
		return
	}
	if c.versions[data.ID], c.documents[data.ID] = data.Version, string(data.Document); data.Document == nil {
		delete(c.documents, data.ID)
	}
}

// await waits until the copy has some documents. It pulls them from q unless that is nil.
func (c *documentCopy) await(q *lanternist.Queue, want map[string]string) {
	c.t.Helper()
	devstack.Eventually(c.t, readyWithin, func() error {
		if q != nil {
			messages, err := q.Pull(c.t.Context(), lanternist.PullOptions{Limit: 1000, Wait: 300 * time.Millisecond})
			check(c.t, err)
			for _, m := range messages {
				c.apply(m.Event.Data)
				check(c.t, q.Ack(c.t.Context(), m))
			}
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		if !maps.Equal(c.documents, want) {
			return fmt.Errorf("the copy is %v, want %v", c.documents, want)
		}
		return nil
	})
}

func TestFilterWaitsForItsDefinition(t *testing.T) {
	testplan.Subject(t, "events/documents")
	t.Parallel()
	hook, worker := newDocumentCopy(t, "1"), newDocumentCopy(t, "1")
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		hook.apply(body)
	}))
	defer receiver.Close()
	in, c := installQueue(t, `{view: job, when: "data.document.FIELD == 'paid'", queue: {}}, `+
		`hook: {view: job, pattern: {data: {document: {FIELD: [paid]}}}, to: {webhook: "`+receiver.URL+`", mode: binary}}, `+
		`other: {view: job, when: "data.document.owner >= 7", queue: {}}`, "")
	text, q := in.configuration(), c.Queue("work")
	write := func(field, column string) {
		in.put("job", fmt.Sprintf("view: job\nfrom: jobs\nfields: {owner: , %s: {column: %s}}\npostgres:\n", field, column))
		in.write("lanternist.yaml", []byte(strings.ReplaceAll(text, "FIELD", field)))
	}
	haveField := func(field string) {
		t.Helper()
		want := map[string]string{"1": `{"owner":1,"` + field + `":"paid"}`}
		worker.await(q, want)
		hook.await(nil, want)
	}
	// wait changes the document 1, and checks that only the consumer other gets it.
	owner := 70 // another one each time, because the view may skip the state between two equal ones
	wait := func(why string) {
		t.Helper()
		owner++
		in.database.Exec(fmt.Sprintf("UPDATE jobs SET owner = %d WHERE id = 1", owner))
		for got := ""; !strings.Contains(got, fmt.Sprint(`"owner":`, owner)); {
			for _, e := range takeEvents(t, c.Queue("other"), 1) {
				got += string(e.Data)
			}
		}
		devstack.Eventually(t, readyWithin, func() error {
			if _, status, _ := in.run("status"); strings.Count(status, why) != 2 {
				return fmt.Errorf("want %q twice:\n%s", why, status)
			}
			return nil
		})
		if messages, err := q.Pull(t.Context(), lanternist.PullOptions{Wait: 300 * time.Millisecond}); err != nil || len(messages) > 0 {
			t.Fatalf("a consumer that waits got %v: %v", messages, err)
		}
		in.database.Exec("UPDATE jobs SET owner = 1 WHERE id = 1")
	}
	in.database.Exec("INSERT INTO jobs VALUES (1, 1, 'paid'), (2, 1, 'open')")
	write("status", "note")
	d := in.start()
	d.ready()
	haveField("status")
	write("state", "note")
	in.want(t, 0, "", "apply", "--wait")
	haveField("state")

	in.want(t, 0, "Warning: queue.work: the consumer waits", "rebuild", "job", "--rollback")
	wait("the field state is missing")
	d.Kill()
	d = in.start()
	d.ready()
	wait("the field state is missing")
	write("status", "note")
	in.want(t, 0, "", "apply", "--wait")
	haveField("status")

	write("phase", "later")
	in.want(t, 2, "has 1 problem", "apply")
	in.want(t, 0, "", "apply", "--prepare", "--wait")
	in.database.Exec("ALTER TABLE jobs ADD later text DEFAULT 'open'; UPDATE jobs SET later = note")
	in.want(t, 0, "", "apply", "--wait")
	haveField("phase")

	in.database.Exec("ALTER TABLE jobs DROP later")
	wait("shows the dropped column public.jobs.later")
	write("phase", "note") // the filters stay
	in.database.Exec("UPDATE jobs SET note = 'paid'")
	in.want(t, 0, "", "apply", "--wait")
	both := map[string]string{"1": `{"owner":1,"phase":"paid"}`, "2": `{"owner":1,"phase":"paid"}`}
	worker.await(q, both)
	hook.await(nil, both)
}
