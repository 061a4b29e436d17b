package e2e

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestInboxModel changes the members, teams, shares and tasks of the guide's application. After each step, every
// user's reads, searches, facets and open live queries must equal what Postgres' row-level security gives that user.
//
// A run lasts until it has covered each case. LANTERNIST_SEED repeats it.
func TestInboxModel(t *testing.T) {
	testplan.Subject(t, "views/access")
	t.Parallel()
	for name, c := range map[string]struct {
		options
		cached bool
	}{
		"postgres":                {options{search: "none", cache: "none"}, true},
		"elasticsearch":           {options{cache: "none"}, false},
		"redis and elasticsearch": {options{}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			runInboxModel(t, c.options, c.cached)
		})
	}
}

// TestInboxModelInACluster is TestInboxModel for three nodes.
func TestInboxModelInACluster(t *testing.T) {
	testplan.Subject(t, "views/access")
	t.Parallel()
	c := modelOfInboxGuide(t, true).installCluster()
	a, b := c.nodes[0], c.nodes[1]
	c.start()
	m := newInboxModel(t, true, a.installation, b.installation, c.nodes[2].installation)
	// The leader holds the claims, then the tasks, and then neither.
	for _, leader := range []*node{b, a, c.nodes[2]} {
		c.stepDownTo(leader)
		c.runsOn("tasks", a)
		c.runsOn("users", b)
		m.run()
	}
}

// TestInboxModelOnOtherReleases is TestInboxModel for the other search engines.
func TestInboxModelOnOtherReleases(t *testing.T) {
	testplan.Subject(t, "search/engines")
	for _, release := range []string{"elasticsearch-9", "opensearch-2", "opensearch-3"} {
		t.Run(release, func(t *testing.T) {
			stack := devstack.PrivateStack(t, servers.Options{Elasticsearch: &servers.ElasticsearchOptions{Release: release}})
			runInboxModel(t, options{search: stack.Elasticsearch(), cache: "none"}, false)
		})
	}
}

func runInboxModel(t *testing.T, o options, cached bool) {
	in := modelOfInboxGuide(t, cached).install(o)
	d := in.start()
	d.ready()
	newInboxModel(t, cached, in).run()
	d.stop()
}

// modelOfInboxGuide adds the policy, guests and more rows to the guide. Unless its views are cached, the search engine
// also holds the claims and answers reads by id, and there is no lookup.
func modelOfInboxGuide(t *testing.T, cached bool) inboxGuide {
	g := readInboxGuide(t)
	g.files["schema.sql"] += inboxRows + inboxPolicy
	g.edit("lanternist.yaml", "claims: [", "claims: [guest, ")
	g.edit("views/users.yaml", "cache: {}", "  guest:\n"+ifElse(cached, "cache: {}", "search: {}"))
	g.edit("views/tasks.yaml", "- rule: member\n", "- rule: member\n    when: '!user.guest'\n")
	g.files["views/tasks.yaml"] += "  - {rule: none, rows: {id: '[]'}, fields: all}\n" // for a deleted user
	g.edit("views/tasks.yaml", "access:\n", "access:\n"+inboxGuestRule)
	g.edit("views/tasks.yaml", "postgres: {indexes: [[org, created]]}", "search: {}"+ifElse(cached, "\ncache: {lookups: [[org, status]]}", ""))
	return g
}

// inboxModel changes the database, and compares the answers of all nodes with those of the judge.
type inboxModel struct {
	inboxJudge
	r       *rand.Rand
	exec    func(...string)
	nodes   []*installation
	cached  bool
	kinds   []string // keys of inboxChanges
	follows []*inboxFollow
	covered map[string]int // how often each case has occurred
	secrets sync.Map       // user → a text that no event of that user may have now
}

func newInboxModel(t *testing.T, cached bool, nodes ...*installation) *inboxModel {
	conn, exec := nodes[0].session()
	m := &inboxModel{inboxJudge: inboxJudge{t, conn}, r: randomSource(t), exec: exec, nodes: nodes, cached: cached}
	m.kinds = slices.Sorted(maps.Keys(inboxChanges(m.r)))
	m.addFollows()
	return m
}

// run takes steps until each case has occurred often enough.
func (m *inboxModel) run() {
	const maxRounds = 500
	m.covered = map[string]int{}
	disconnect := m.connect()
	defer func() { disconnect() }()
	m.compare()
	for round := 0; len(m.missingCases()) > 0; round++ {
		missing := m.missingCases()
		if round == maxRounds {
			m.t.Fatalf("%d rounds have not covered %q", round, missing)
		}
		for _, i := range m.r.Perm(len(missing)) {
			kind, effect, isChange := strings.Cut(missing[i], ": ")
			// Some changes need their opposite first: only an admin can lose that role.
			if grants := effect == "grants"; isChange && !m.changeAccess(kind, grants) && m.changeAccess(kind, !grants) {
				m.changeAccess(kind, grants)
			}
		}
		m.removeAndWrite()
		m.commit(inboxChanges(m.r)["edit"])
		m.compare()
		m.burst()
		if round%2 == 0 {
			disconnect()
			m.burst()
			disconnect = m.connect()
		}
		m.compare()
	}
	m.t.Logf("covered: %v", m.covered)
}

// missingCases returns the cases that have not yet occurred often enough.
func (m *inboxModel) missingCases() []string {
	cases := []string{
		"visible id", "refused id", "words found", "facet with several values", "window refilled", "window reordered",
		"window emptied", "tie at the end of a window", "new start on a single stream", "new start on a shared connection",
		"write with a removal",
	}
	if m.cached {
		cases = append(cases, "lookup found")
	}
	for _, kind := range m.kinds {
		if kind != "edit" {
			cases = append(cases, kind+": grants", kind+": revokes")
		}
	}
	return slices.DeleteFunc(cases, func(name string) bool { return m.covered[name] >= testplan.Size(1, 5) })
}

// changeAccess commits a change of one kind by which a user gains or loses a task, and compares the results. It reports
// whether it found such a change.
func (m *inboxModel) changeAccess(kind string, grants bool) bool {
	before := map[string]inboxTasks{}
	for _, user := range inboxUsers {
		before[user] = m.tasks(user, "true", "id")
	}
	for range 40 {
		statement := inboxChanges(m.r)[kind]
		m.exec("BEGIN", statement)
		found := slices.ContainsFunc(inboxUsers, func(user string) bool {
			after := m.tasks(user, "true", "id")
			return grants && after.hasMoreThan(before[user]) || !grants && before[user].hasMoreThan(after)
		})
		m.exec("ROLLBACK")
		if found {
			m.commit(statement)
			m.compare()
			m.covered[kind+ifElse(grants, ": grants", ": revokes")]++
			return true
		}
	}
	return false
}

// removeAndWrite removes a user from all organizations, and changes all tasks in the same transaction. No live query of
// that user may get these changes, however briefly. The user then joins again.
func (m *inboxModel) removeAndWrite() {
	user, secret := oneOf(m.r, inboxUsers...), fmt.Sprint(m.r.Uint64())
	m.cover("write with a removal", len(m.tasks(user, "true", "id")) > 0)
	m.secrets.Store(user, secret)
	m.commit(fmt.Sprintf("DELETE FROM members WHERE user_id = '%s'; UPDATE tasks SET title = left(title, 4) || ' %s'", user, secret))
	m.compare()
	m.secrets.Delete(user)
	m.commit(fmt.Sprintf("INSERT INTO members SELECT o.id, u.id, 'member' FROM organizations o, users u WHERE u.id = '%s'", user))
}

// burst commits several transactions with changes of any kind, without waiting for the daemon.
func (m *inboxModel) burst() {
	for range 6 {
		statements := make([]string, 1+m.r.IntN(3))
		for i := range statements {
			statements[i] = inboxChanges(m.r)[oneOf(m.r, m.kinds...)]
		}
		m.commit(strings.Join(statements, "; "))
	}
}

func (m *inboxModel) commit(sql string) {
	m.t.Log(sql)
	m.exec(sql)
}

// compare checks all reads and live queries. Either may come first: a read must wait for its token by itself, and a
// live query must follow without a read.
func (m *inboxModel) compare() {
	var token string
	check(m.t, m.conn.QueryRow(m.t.Context(), "SELECT pg_current_wal_flush_lsn()::text").Scan(&token))
	checks := []func(string){m.compareReads, m.compareFollows}
	for _, i := range m.r.Perm(len(checks)) {
		checks[i](token)
	}
}

// cover counts a case if it has occurred.
func (m *inboxModel) cover(name string, occurred bool) {
	if occurred {
		m.covered[name]++
	}
}
