package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// A webhook and a worker reject the notes that begin with "bad", and the first removal.
func TestLaterStateReplacesLetterOfDocument(t *testing.T) {
	testplan.Subject(t, "events/documents")
	t.Parallel()
	var mu sync.Mutex
	copies, rejectsRemovals := map[string]string{}, true
	accepts := func(consumer string, text []byte) bool {
		var data struct{ Document *struct{ Note string } }
		mu.Lock()
		defer mu.Unlock()
		switch err := json.Unmarshal(text, &data); {
		case err != nil, data.Document == nil && rejectsRemovals, data.Document != nil && strings.HasPrefix(data.Document.Note, "bad"):
			return false
		case data.Document == nil:
			delete(copies, consumer)
		default:
			copies[consumer] = data.Document.Note
		}
		return true
	}
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); !accepts("hook", body) {
			w.WriteHeader(http.StatusUnprocessableEntity)
		}
	}))
	defer receiver.Close()
	const when = `view: job, when: "data.document.note != 'draft'"`
	in, c := installQueue(t, `{`+when+`, queue: {attempts: 1}}, hook: {`+when+`, to: {webhook: "`+receiver.URL+`", mode: binary}}`, "")
	in.put("job", "view: job\nfrom: jobs\nfields: {note: }\npostgres:\n")
	in.start().ready()
	var letters []struct{ ID, Class, View string }
	step := func(sql, want string, versions int) {
		t.Helper()
		earlier := fmt.Sprint(letters)
		in.database.Exec(sql)
		devstack.Eventually(t, readyWithin, func() error {
			q := c.Queue("work")
			messages, err := q.Pull(t.Context(), lanternist.PullOptions{Limit: 1})
			if len(messages) > 0 && accepts("work", messages[0].Event.Data) {
				err = q.Ack(t.Context(), messages...)
			} else if len(messages) > 0 {
				err = q.Nack(t.Context(), 0, "rejected", messages...)
			}
			_, list, _ := in.run("deadletters", "list", "--json", "--view", "job", "--document", "7")
			letters = nil
			check(t, json.Unmarshal([]byte(list), &letters))
			fresh := 0
			for _, l := range letters {
				if l.Class == "permanent" && l.View == "job" && !strings.Contains(earlier, l.ID) {
					fresh++
				}
			}
			mu.Lock()
			defer mu.Unlock()
			if got := fmt.Sprint(copies); got != want || len(letters) != versions || fresh != versions {
				return fmt.Errorf("after %s, the copies are %s, and the letters %s: %w", sql, got, list, err)
			}
			return nil
		})
	}
	step("INSERT INTO jobs VALUES (7, 1, 'bad')", "map[]", 2)
	in.want(t, 0, `"job.stored"`, "deadletters", "show", letters[1].ID)
	if _, out, errs := in.run("deadletters", "discard", "--view", "job", "--dry-run"); !strings.Contains(out+errs, "also name its projector") {
		t.Errorf("a discard of the view's letters: %s%s", out, errs)
	}
	in.want(t, 0, "relay.hook", "deadletters", "redrive", "--projector", "relay.hook", "--document", "7", "--dry-run")
	step("UPDATE jobs SET note = 'bad again'", "map[]", 2)
	step("UPDATE jobs SET note = 'good'", "map[hook:good work:good]", 0)
	step("DELETE FROM jobs", "map[hook:good work:good]", 2)
	mu.Lock()
	rejectsRemovals = false
	mu.Unlock()
	step("INSERT INTO jobs VALUES (7, 1, 'draft')", "map[]", 0) // without the letters, this would send nothing
}
