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

// parked returns the number of dead letters of a projector.
func (in *installation) parked(projector string) (n int) {
	for _, p := range in.status().Projectors {
		if p.Projector == projector {
			n += p.Parked
		}
	}
	return n
}

// A relay, a queue and a process wait at a rename. The relay late still has changes from before it when it is corrected.
func TestConsumersWaitAtARename(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	f := &jobFlow{t: t, got: map[string][]int64{}}
	var up atomic.Bool
	hooks := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/late" && !up.Load() {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		f.ServeHTTP(w, r)
	}))
	t.Cleanup(hooks.Close)
	s := installSagas(t, devstack.Postgres(t))
	s.Exec("CREATE TABLE jobs (id int PRIMARY KEY, size int, name text)")
	const filter = "types: [jobs.*], when: data.after.size > 5"
	s.edit("[lanternist.events]", "[lanternist.events, public.*]", "events: {", fmt.Sprintf(`events: {consumers: {
  hook: {%[1]s, to: {webhook: "%[2]s/hook", mode: structured}},
  late: {%[1]s, to: {webhook: "%[2]s/late", mode: structured}},
  work: {%[1]s, queue: {}}}, `, filter, hooks.URL))
	definition := `{process: p, start: jobs.created, key: {jobs.created: data.after.name, jobs.updated: data.after.name, next: data.id}, columns: {size: int},
  states: {first: {on: {next: {to: second}}}, second: {on: {jobs.updated: {when: data.after.size > 5, to: completed}}}}}`
	s.write("processes/p.yaml", []byte(definition))
	correct := func(old, now string) {
		definition = strings.ReplaceAll(definition, old, now)
		s.write("processes/p.yaml", []byte(definition))
		s.edit(old, now)
		s.want(t, 0, "Done", "apply", "--wait")
	}
	allWait := func(reason string) {
		t.Helper()
		for _, projector := range []string{"relay.hook", "queue.work", "process.p"} {
			devstack.Eventually(t, readyWithin, func() error {
				for _, p := range s.status().Projectors {
					if p.Projector == projector && p.State == "waiting" && strings.Contains(p.Error, reason) {
						return nil
					}
				}
				return fmt.Errorf("%s does not wait for %s: %+v", projector, reason, s.status().Projectors)
			})
		}
	}
	d := s.start()
	d.ready()

	s.Exec(`INSERT INTO jobs VALUES (1, 9, 'a'), (2, 1, 'b'); UPDATE jobs SET size = 8 WHERE id = 1;
		ALTER TABLE jobs RENAME size TO weight; INSERT INTO jobs VALUES (3, 9, 'c')`)
	allWait(`"size" of public.jobs, which is now "weight"`)
	f.reaches("hook", 1, 1)
	s.want(t, 0, "lanternist apply", "status")
	d.stop()
	d = s.start()
	d.ready()
	allWait(`is now "weight"`)
	correct("size", "weight")

	s.Exec(`ALTER TABLE jobs RENAME TO chores; INSERT INTO chores VALUES (4, 9, 'd'), (5, 1, NULL)`)
	allWait("write chores.created in place of jobs.created")
	correct("jobs.", "chores.")
	up.Store(true)
	go f.work(t.Context(), s.api(), "work") // it ends with the test
	for _, consumer := range []string{"hook", "late", "work"} {
		devstack.Eventually(t, readyWithin, func() error {
			f.mu.Lock()
			defer f.mu.Unlock()
			if got := slices.Compact(slices.Sorted(slices.Values(f.got[consumer]))); !slices.Equal(got, []int64{1, 3, 4}) {
				return fmt.Errorf("%s has got %v", consumer, got)
			}
			return nil
		})
	}
	s.returns(d, "4", "SELECT count(*) FROM lanternist.instances WHERE stream LIKE 'p-%'")

	// The instance has kept the update since before both renames.
	s.Exec(`SELECT lanternist.append('inputs', -1, '[{"type": "next", "data": {"id": "a"}}]')`)
	s.returns(d, "0", "SELECT count(*) FROM lanternist.instances WHERE stream = 'p-a'")

	// The last row has no key. It is a dead letter until the definition gives it one.
	devstack.Eventually(t, readyWithin, func() error {
		if n := s.parked("process.p"); n != 1 {
			return fmt.Errorf("the process has %d dead letters", n)
		}
		return nil
	})
	s.write("processes/p.yaml", []byte(strings.Replace(definition, "data.after.name", `"coalesce(data.after.name, 'none')"`, 1)))
	s.want(t, 0, "Done", "apply", "--wait")
	s.want(t, 0, "", "deadletters", "redrive", "--projector", "process.p")
	s.returns(d, "1", "SELECT count(*) FROM lanternist.instances WHERE stream = 'p-none'")
	if n := s.parked("process.p"); n != 0 {
		t.Errorf("the process has %d dead letters after the redrive", n)
	}
}
