package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// filteredJobs has the relays hook and late, and the queue work. They select the jobs whose size is over 5.
type filteredJobs struct {
	*sagas
	flow *jobFlow
	up   atomic.Bool // late accepts events
}

func installFilteredJobs(t *testing.T) *filteredJobs {
	j := &filteredJobs{sagas: installSagas(t, devstack.Postgres(t)), flow: &jobFlow{t: t, got: map[string][]int64{}}}
	j.flow.ignored = []string{"lanternist.gap"} // rows under an unseen name cause a comparison of the table
	hooks := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/late" && !j.up.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		j.flow.ServeHTTP(w, r)
	}))
	t.Cleanup(hooks.Close)
	j.Exec("CREATE TABLE jobs (id int PRIMARY KEY, size int, weight int)")
	j.edit("[lanternist.events]", "[lanternist.events, public.*]", "events: {", fmt.Sprintf(`events: {consumers: {
  hook: {%[1]s, to: {webhook: "%[2]s/hook", mode: structured}},
  late: {%[1]s, to: {webhook: "%[2]s/late", mode: structured}},
  work: {%[1]s, queue: {}}}, `, "types: [jobs.*], when: data.after.size > 5", hooks.URL))
	return j
}

// waits blocks until the relay hook and the queue wait for a reason.
func (j *filteredJobs) waits(reason string) {
	j.t.Helper()
	devstack.Eventually(j.t, readyWithin, func() error {
		for _, p := range j.status().Projectors {
			if (p.Projector == "relay.hook" || p.Projector == "queue.work") && (p.State != "waiting" || !strings.Contains(p.Error, reason)) {
				return fmt.Errorf("%s does not wait for %s: %+v", p.Projector, reason, p)
			}
		}
		return nil
	})
}

// allGet lets all consumers receive, and blocks until each has got exactly some jobs.
func (j *filteredJobs) allGet(ids ...int64) {
	j.t.Helper()
	j.up.Store(true)
	go j.flow.work(j.t.Context(), j.api(), "work") // it ends with the test
	for _, consumer := range []string{"hook", "late", "work"} {
		devstack.Eventually(j.t, readyWithin, func() error {
			j.flow.mu.Lock()
			defer j.flow.mu.Unlock()
			if got := slices.Compact(slices.Sorted(slices.Values(j.flow.got[consumer]))); !slices.Equal(got, ids) {
				return fmt.Errorf("%s has got %v, want %v", consumer, got, ids)
			}
			return nil
		})
	}
}

// Each change is selected by the column that the file meant when it was applied.
func TestConsumersAtASwapOfNames(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	const release = `INSERT INTO jobs VALUES (1, 9, 1), (2, 1, 9);
		ALTER TABLE jobs RENAME size TO x; ALTER TABLE jobs RENAME weight TO size; ALTER TABLE jobs RENAME x TO weight;
		INSERT INTO jobs VALUES (3, 9, 1), (4, 1, 9)`
	const swapped = `has swapped names with "weight"`
	t.Run("prepared", func(t *testing.T) {
		t.Parallel()
		j := installFilteredJobs(t)
		d := j.start()
		d.ready()
		j.edit("after.size", "after.weight")
		j.want(t, 0, "Prepared", "apply", "--prepare", "--wait")
		j.Exec(release)
		j.waits(swapped)
		d.stop()
		d = j.start()
		d.ready()
		j.waits(swapped)
		j.want(t, 0, "Done", "apply", "--wait")
		d.stop()
		j.start().ready()
		j.allGet(1, 3)
	})
	t.Run("while stopped", func(t *testing.T) {
		t.Parallel()
		j := installFilteredJobs(t)
		d := j.start()
		d.ready()
		d.stop()
		j.Exec(release)
		j.edit("after.size", "after.weight")
		j.start().ready()
		j.allGet(1, 3)
	})
	t.Run("the file stays", func(t *testing.T) {
		t.Parallel()
		j := installFilteredJobs(t)
		j.start().ready()
		j.Exec(release)
		j.waits(swapped)
		j.want(t, 0, "", "apply", "--wait")
		j.allGet(1, 4)
	})
}

// No check of the catalog sees the name under which the first rows are written.
func TestConsumersReadChangesBetweenTwoRenames(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	const renames = `ALTER TABLE jobs RENAME size TO x; INSERT INTO jobs VALUES (1, 9, 1), (2, 1, 9); ALTER TABLE jobs RENAME x TO `
	t.Run("in one transaction", func(t *testing.T) {
		t.Parallel()
		j := installFilteredJobs(t)
		j.start().ready()
		j.Exec(renames + "length")
		j.waits(`is now "length"`)
		j.edit("after.size", "after.length")
		j.want(t, 0, "Done", "apply", "--wait")
		j.allGet(1)
	})
	t.Run("back, while stopped", func(t *testing.T) {
		t.Parallel()
		j := installFilteredJobs(t)
		d := j.start()
		d.ready()
		d.stop()
		j.Exec(renames + "size")
		j.start().ready()
		j.allGet(1)
	})
}
