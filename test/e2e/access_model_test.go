package e2e

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/livetest"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestAccessModel changes generated definitions and rules while callers with generated claims read. SQL decides what
// each version grants. During a change, a caller sees only values that one of its versions grants. After it, the caller
// sees exactly what the new version grants, and a caller with an emptied or removed claim sees no more.
//
// Each step runs twice, or repeatedly for LANTERNIST_ACCESS_FOR. LANTERNIST_SEED repeats the steps.
func TestAccessModel(t *testing.T) {
	testplan.Subject(t, "views/access")
	t.Parallel()
	length, err := time.ParseDuration(cmp.Or(os.Getenv("LANTERNIST_ACCESS_FOR"), "0s"))
	check(t, err)
	m := newAccessModel(t)
	steps := []func(){
		func() { m.change(m.file.changed(m.r), false) },
		func() { m.change(m.file.changed(m.r), true) },
		func() {
			next := m.file.changed(m.r)
			next.failing = true
			m.change(next, false)
		},
		m.rollBack,
	}
	steps[0]()
	for round, began := 0, time.Now(); round < 2 || time.Since(began) < length; round++ {
		for _, i := range m.r.Perm(len(steps)) {
			if t.Failed() {
				return
			}
			steps[i]()
		}
	}
	m.daemon.stop()
}

// claimant is a caller with claims.
type claimant struct {
	key    string
	claims map[string]any
	whole  *claimant // the same caller before a claim was emptied or removed; may be nil
}

// seenValues is a set of values of documents, each with its id and field.
type seenValues map[string]bool

func (s seenValues) add(id string, document map[string]any) {
	for field, value := range document {
		s[fmt.Sprintf("%s.%s=%v", id, field, value)] = true
	}
}

func (s seenValues) beyond(other seenValues) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s)), func(value string) bool { return other[value] })
}

type accessModel struct {
	*installation
	r       *rand.Rand
	daemon  *daemon
	judge   *pgx.Conn
	callers []*claimant

	file           projectVersion
	live, previous projectShape
	last           map[projectShape]projectVersion // the last version with each definition
}

func newAccessModel(t *testing.T) *accessModel {
	m := &accessModel{r: randomSource(t)}
	for role := 1; role <= 3; role++ {
		whole := &claimant{key: access.NewKey(), claims: map[string]any{
			"role": role, "id": 1 + m.r.IntN(3), "org": 1 + m.r.IntN(3), "teams": []int{1 + m.r.IntN(3), 1 + m.r.IntN(3)},
		}}
		m.callers = append(m.callers, whole)
		for _, claim := range []string{"id", "org", "teams"} {
			less := &claimant{key: access.NewKey(), claims: maps.Clone(whole.claims), whole: whole}
			if less.claims[claim] = []int{}; m.r.IntN(2) == 0 {
				delete(less.claims, claim)
			}
			m.callers = append(m.callers, less)
		}
	}
	m.installation = installForClaimants(t, projectsSchema, "public.projects, public.members", m.callers...)
	m.judge = m.database.Conn(t.Context())
	t.Cleanup(func() { m.judge.Close(context.Background()) })
	m.file = m.file.changed(m.r)
	m.live, m.last = m.file.projectShape, map[projectShape]projectVersion{m.file.projectShape: m.file}
	m.put("project", m.file.yaml())
	m.daemon = m.start()
	m.daemon.ready()
	m.checkExact()
	return m
}

// change makes a version the view's file, and applies it. It restarts the daemon if apply refuses the file.
func (m *accessModel) change(next projectVersion, restart bool) {
	m.t.Logf("change, with a restart: %v\n%s", restart, next.yaml())
	m.put("project", next.yaml())
	code, _, _ := m.run("apply", "--dry-run")
	m.during([]projectVersion{m.last[m.live], m.file, next}, func() {
		if restart || code == 2 {
			m.daemon.stop()
			m.daemon = m.start()
			m.daemon.ready()
		}
		m.want(m.t, map[bool]int{true: 3}[next.failing], "", "apply", "--wait")
	})
	m.file, m.last[next.projectShape] = next, next
	if !next.failing && next.projectShape != m.live {
		m.live, m.previous = next.projectShape, m.live
	}
	m.checkSettled()
}

func (m *accessModel) rollBack() {
	m.t.Logf("roll back to %+v", m.previous)
	code := 0
	m.during([]projectVersion{m.last[m.live], m.file}, func() { code, _, _ = m.run("rebuild", "--rollback", "project") })
	if code != 0 {
		m.during([]projectVersion{m.last[m.live], m.file, m.last[m.previous]}, func() {
			m.want(m.t, 0, "live now", "rebuild", "--rollback", "--allow-access-change", "project")
		})
	}
	m.live, m.previous = m.previous, m.live
	m.checkSettled()
}

func (m *accessModel) checkSettled() {
	if m.live == m.file.projectShape {
		m.checkExact()
	} else {
		m.during([]projectVersion{m.last[m.live], m.file}, func() {})
	}
}

// granted returns what any of some versions grants to a caller.
func (m *accessModel) granted(c *claimant, versions ...projectVersion) seenValues {
	all := seenValues{}
	for _, v := range versions {
		rows, err := m.judge.Query(m.t.Context(), v.sql(), c.claims)
		check(m.t, err)
		var id string
		var document map[string]any
		_, err = pgx.ForEachRow(rows, []any{&id, &document}, func() error {
			all.add(id, document)
			document = nil
			return nil
		})
		check(m.t, err)
	}
	return all
}

// during reads as all callers while work runs, and once after it. Reads may fail, but show only what a version grants.
func (m *accessModel) during(versions []projectVersion, work func()) {
	allowed := map[*claimant]seenValues{}
	for _, c := range m.callers {
		allowed[c] = m.granted(c, versions...)
	}
	readAs := func(c *claimant) {
		for _, request := range projectReads {
			got, _ := m.seenBy(c, request)
			if more := got.beyond(allowed[c]); len(more) > 0 && !m.t.Failed() {
				m.t.Errorf("%s shows %v to %v, which no version grants", request, more, c.claims)
			}
		}
	}
	ctx, stop := context.WithCancel(m.t.Context())
	var reading sync.WaitGroup
	defer reading.Wait()
	defer stop()
	reading.Go(func() {
		for i, pace := 0, time.Tick(10*time.Millisecond); ctx.Err() == nil; i++ {
			readAs(m.callers[i%len(m.callers)])
			<-pace
		}
	})
	work()
	stop()
	for _, c := range m.callers {
		readAs(c)
	}
}

// checkExact checks that each read shows what the file grants.
func (m *accessModel) checkExact() {
	seen := map[*claimant]seenValues{}
	for _, c := range m.callers {
		want := m.granted(c, m.file)
		for _, request := range projectReads {
			devstack.Eventually(m.t, reachWithin, func() (err error) {
				seen[c], err = m.seenBy(c, request)
				return err
			})
			if more := seen[c].beyond(seen[c.whole]); c.whole != nil && len(more) > 0 {
				m.t.Fatalf("%s shows %v to %v, but not to %v", request, more, c.claims, c.whole.claims)
			}
			if !maps.Equal(seen[c], want) {
				m.t.Fatalf("%s for %v adds %v, and lacks %v", request, c.claims, seen[c].beyond(want), want.beyond(seen[c]))
			}
		}
	}
}

// projectReads are the requests that return all documents of a caller. Redis answers the first two.
var projectReads = []string{
	"POST /v1/views/project/sync", "GET /v1/views/project?kind=any&limit=7", "GET /v1/views/project/search?sort=id&size=7", "GET /v1/live/project",
}

// seenBy returns the values on all pages of a request. With an error, it returns those of the earlier pages.
func (m *accessModel) seenBy(c *claimant, request string) (seenValues, error) {
	got := seenValues{}
	cursor, err := m.readPage(c, request, got)
	for cursor != "" && err == nil {
		cursor, err = m.readPage(c, request+"&cursor="+cursor, got)
	}
	return got, err
}

func (m *accessModel) readPage(c *claimant, request string, got seenValues) (cursor string, _ error) {
	const ids = `{"token":"0/1","ids":["1","2","3","4","5","6","7","8","9","10","11","12","13","14","15","16","17","18"]}`
	method, path, _ := strings.Cut(request, " ")
	req, err := http.NewRequestWithContext(m.t.Context(), method, m.base+path, strings.NewReader(ifElse(method == http.MethodPost, ids, "")))
	if err != nil {
		return "", err
	}
	req.Header = http.Header{"Authorization": {"Bearer " + c.key}, "Content-Type": {"application/json"}}
	res, err := client.Do(req)
	if err != nil {
		return "", err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s for %v: status %d", request, c.claims, res.StatusCode)
	}
	if strings.Contains(path, "/live/") {
		return "", got.addFirstResult(livetest.NewReader(res.Body))
	}
	var page struct {
		Documents []seenDocument
		Cursor    string
	}
	err = json.NewDecoder(res.Body).Decode(&page)
	for _, d := range page.Documents {
		got.add(d.ID, d.Document)
	}
	return page.Cursor, err
}

type seenDocument struct {
	ID       string
	Document map[string]any
}

func (s seenValues) addFirstResult(events *livetest.Reader) error {
	for {
		e, err := events.Next()
		if err != nil || string(e.Name) == "current" {
			return err
		}
		if string(e.Name) == "put" {
			var d seenDocument
			if err := json.Unmarshal(e.Data, &d); err != nil {
				return err
			}
			s.add(d.ID, d.Document)
		}
	}
}
