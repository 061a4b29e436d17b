package e2e

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/livetest"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestInboxRemoval removes a member of a large organization. That writes one user and no task, refuses the member's
// reads with the commit's token, and empties their open window.
func TestInboxRemoval(t *testing.T) {
	t.Parallel()
	tasks := testplan.Size(12_000, 100_000)
	in := readInboxGuide(t).install(options{search: "none", cache: "none"})
	in.database.Exec("DELETE FROM tasks", fmt.Sprintf(`INSERT INTO tasks
		SELECT i, 1, 'manager', 'Task', 'open', to_timestamp(i) FROM generate_series(1, %d) i`, tasks))
	d := in.start()
	d.ready()
	conn, _ := in.session()
	value := func(sql string) (text string) {
		check(t, conn.QueryRow(t.Context(), sql).Scan(&text))
		return text
	}
	const versions = "SELECT format('%s documents, versions %s', count(*), sum(_version)) FROM lanternist_views.tasks"
	member, admin := in.withCredential(inboxJWT(t, "designer")), in.withCredential(inboxJWT(t, "manager"))
	window := livetest.Follow(t, livetest.Config{URL: in.base + "/v1/live/tasks?sort=-created&limit=50", Credential: member.credential})
	if s := firstResult(t, window); len(s.Documents) != 50 || s.Order[0] != fmt.Sprint(tasks) {
		t.Fatalf("the window has %v, want the latest 50 tasks: %v", s.Order, s.Err)
	}
	member.wantTasks(in.position(), http.StatusOK, tasks)
	stored, written := value(versions), in.writtenDocuments()

	token := value("DELETE FROM members WHERE org_id = 1 AND user_id = 'designer' RETURNING 'xid:' || pg_current_xact_id()")
	member.wantTasks(token, http.StatusNotFound, 0)
	admin.wantTasks(token, http.StatusOK, tasks)
	devstack.Eventually(t, reachWithin, func() error {
		if s := window.State(); len(s.Documents) > 0 || !s.Current || s.Streams != 1 {
			return fmt.Errorf("stream %d has %v, want the first stream open and empty: %w", s.Streams, s.Order, s.Err)
		}
		if now := in.writtenDocuments(); now["users"] != written["users"]+1 || now["tasks"] != written["tasks"] {
			return fmt.Errorf("the views have written %v documents, and %v before; want one more user", now, written)
		}
		return nil
	})
	if now := value(versions); now != stored {
		t.Errorf("the sink has %s, and had %s", now, stored)
	}
	d.stop()
}

// wantTasks checks the status of task 1 and the total of a search, each with a token.
func (in *installation) wantTasks(token string, status, total int) {
	in.t.Helper()
	task, err := in.readAfter("/v1/views/tasks/1", token, nil)
	check(in.t, err)
	found, err := in.readAfter("/v1/views/tasks/search", token, url.Values{"size": {"0"}, "exact_total": {"true"}})
	check(in.t, err)
	if task.status != status || !strings.Contains(string(found.body), fmt.Sprintf(`"total":%d,`, total)) {
		in.t.Fatalf("want status %d and %d tasks after %s:\n%s\n%s", status, total, token, task.body, found.body)
	}
}

// writtenDocuments returns how many documents each view has written.
func (in *installation) writtenDocuments() map[string]uint64 {
	written := map[string]uint64{}
	for _, p := range in.status().Projectors {
		view, _, _ := strings.Cut(p.Projector, ".")
		written[view] += p.Documents
	}
	return written
}
