package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// receiver is a service that gets events by webhook.
type receiver struct {
	mu     sync.Mutex
	bodies []string
	down   bool
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	body, err := io.ReadAll(q.Body)
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case err != nil || r.down:
		w.WriteHeader(http.StatusServiceUnavailable)
	case strings.Contains(string(body), `"after":{"id":1,"text":"poison"}`):
		w.WriteHeader(http.StatusUnprocessableEntity)
	default:
		r.bodies = append(r.bodies, string(body))
	}
}

func (r *receiver) set(down bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.down = down
}

// has returns which of the texts are in the bodies, in order of arrival.
func (r *receiver) has(texts ...string) (found []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, body := range r.bodies {
		for _, text := range texts {
			if strings.Contains(body, text) && !slices.Contains(found, text) {
				found = append(found, text)
			}
		}
	}
	return found
}

// TestRelay sends selected events to a webhook, through an outage and a restart. A refused event holds back only its own
// row, until it is redriven.
func TestRelay(t *testing.T) {
	testplan.Subject(t, "events/relays")
	t.Parallel()
	var hook receiver
	server := httptest.NewServer(&hook)
	t.Cleanup(server.Close)
	in := install(t, options{
		tables: []string{"public.notes"}, views: map[string][]byte{"note": []byte("view: note\nfrom: notes\nfields: {id: , text: }\ncache:\n")},
		more: fmt.Sprintf("events:\n  consumers:\n    hook:\n      types: {notes.created: , notes.updated: }\n      when: data.after.id < 100\n      to: %s\n", server.URL),
	})
	in.database.Exec("CREATE TABLE notes (id int PRIMARY KEY, text text)")
	d := in.start()
	d.ready()
	arrived := func(want ...string) {
		t.Helper()
		devstack.Eventually(t, time.Minute, func() error {
			if got := hook.has(want...); len(got) != len(want) {
				return fmt.Errorf("%q has arrived, want %q", got, want)
			}
			return nil
		})
	}
	in.database.Exec("INSERT INTO notes VALUES (1, 'first'), (200, 'unselected'), (2, 'second')")
	arrived("first", "second")
	hook.set(true)
	in.database.Exec("INSERT INTO notes VALUES (3, 'during the outage')")
	d.stop()
	hook.set(false)
	d = in.start()
	d.ready()
	arrived("during the outage")

	in.database.Exec("UPDATE notes SET text = 'poison' WHERE id = 1", "UPDATE notes SET text = 'held back' WHERE id = 1", "UPDATE notes SET text = 'free' WHERE id = 2")
	arrived("free")
	devstack.Eventually(t, time.Minute, func() error {
		if code, stdout, stderr := in.run("deadletters", "list", "--projector", "relay.hook"); code != 0 || !strings.Contains(stdout, "waiting") {
			return fmt.Errorf("exit code %d: %s%s", code, stdout, stderr)
		}
		return nil
	})
	if got := hook.has("held back", "unselected"); got != nil {
		t.Errorf("%q has arrived", got)
	}
	if code, stdout, stderr := in.run("deadletters", "discard", "--projector", "relay.hook", "--class", "permanent", "--yes"); code != 0 {
		t.Fatalf("exit code %d: %s%s", code, stdout, stderr)
	}
	arrived("held back")
}
