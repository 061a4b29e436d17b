package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// claimantsSection returns an access section with a key for each caller, and without limits.
func claimantsSection(t *testing.T, callers ...*claimant) string {
	section := "access:\n  limits: {rate: 0, live: 0}\n  keys:\n"
	for i, c := range callers {
		claims, err := json.Marshal(c.claims)
		check(t, err)
		section += fmt.Sprintf("    c%d: {sha256: [%q], claims: %s}\n", i, hashOfKey(c.key), claims)
	}
	return section
}

// installForClaimants returns an installation with sinks in Redis and Postgres.
func installForClaimants(t *testing.T, schema, tables string, callers ...*claimant) *installation {
	in := install(t, options{search: "none", tables: []string{tables}, more: "postgres: {url: \"${DATABASE_URL}\"}\n" + claimantsSection(t, callers...)})
	in.edit("elasticsearch: {", "# elasticsearch: {", "http: {", `http: {token: "${API_TOKEN}", `)
	in.credential, in.environment = invoicesToken, append(in.environment, "API_TOKEN="+invoicesToken)
	in.database.Exec(schema)
	return in
}

// viewAnswers returns an error unless each path below /v1/views/ gets a status, and a body with a text.
func (in *installation) viewAnswers(key string, status int, text string, paths ...string) error {
	for _, path := range paths {
		a, err := in.withCredential(key).ask(http.MethodGet, "/v1/views/"+path, nil)
		if err != nil {
			return err
		}
		if a.status != status || !strings.Contains(string(a.body), text) {
			return fmt.Errorf("%s: got %d %s, want %d and %q", path, a.status, a.body, status, text)
		}
	}
	return nil
}

func (in *installation) awaitViewAnswers(key string, status int, text string, paths ...string) {
	in.t.Helper()
	devstack.Eventually(in.t, reachWithin, func() error { return in.viewAnswers(key, status, text, paths...) })
}

var projectPaths = []string{"project/9", "project?kind=any", "project/search"}

// projectMember returns a caller whose organization has project 9, and whose membership in it is not active.
func projectMember() *claimant {
	return &claimant{key: access.NewKey(), claims: map[string]any{"role": 2, "id": 1, "org": 1, "teams": []int{2}}}
}

func ruledBy(field, claim string, shape projectShape) string {
	return projectVersion{shape, []projectRule{{role: 1}, {rows: map[string]string{field: claim}}}}.yaml()
}

func TestRuleWaitsForItsDefinition(t *testing.T) {
	testplan.Subject(t, "views/access")
	t.Parallel()
	c := projectMember()
	in := installForClaimants(t, projectsSchema, "public.*", c)
	in.put("project", ruledBy("scope", "org", projectShape{}))
	d := in.start()
	d.ready()
	for _, step := range []struct {
		view   string
		status int
		text   string
	}{
		{ruledBy("scope", "org", projectShape{masked: true, onlyListed: true, onlyActive: true, failing: true}), 200, "9@example.com"},
		{ruledBy("scope", "teams", projectShape{byTeam: true, failing: true}), 503, "another definition"},
		{ruledBy("scope", "teams", projectShape{onlyListed: true, failing: true}), 503, "another definition"},
	} {
		in.put("project", step.view)
		in.want(t, 3, "", "apply", "--wait")
		check(t, in.viewAnswers(c.key, step.status, step.text, projectPaths...))
		d.stop()
		d = in.start()
		d.ready()
		in.awaitViewAnswers(c.key, step.status, step.text, projectPaths...)
		check(t, in.viewAnswers(in.credential, 200, "", projectPaths...))
	}
	d.stop()
}

func TestRollbackKeepsFixOfAccess(t *testing.T) {
	testplan.Subject(t, "views/access")
	t.Parallel()
	c := projectMember()
	in := installForClaimants(t, projectsSchema, "public.*", c)
	in.put("project", ruledBy("readers", "id", projectShape{}))
	d := in.start()
	d.ready()
	for _, step := range []struct {
		shape projectShape
		want  string
	}{
		{projectShape{masked: true}, "the field email"},
		{projectShape{masked: true, onlyListed: true}, "documents that the view now excludes"},
		{projectShape{masked: true, onlyListed: true, onlyActive: true}, "the field readers"},
	} {
		in.put("project", ruledBy("readers", "id", step.shape))
		in.want(t, 0, "", "apply", "--wait")
		in.want(t, 1, step.want, "rebuild", "--rollback", "project")
	}
	check(t, in.answersWith(http.StatusConflict, in.credential, "POST /v1/views/project/rollback"))
	in.want(t, 0, "live now", "rebuild", "--rollback", "--allow-access-change", "project")
	check(t, in.viewAnswers(c.key, 503, "another definition", projectPaths...))
	in.want(t, 0, "end users may get 503", "status")
	in.want(t, 0, "live now", "rebuild", "--rollback", "project")
	check(t, in.viewAnswers(c.key, 404, "", "project/9"))
	d.stop()
	in.want(t, 1, "--allow-access-change", "rebuild", "--rollback", "project")
}

func TestStaleViewRefusesEndUsers(t *testing.T) {
	testplan.Subject(t, "views/access")
	t.Parallel()
	c, staff := projectMember(), &claimant{key: access.NewKey(), claims: map[string]any{"role": 1}}
	in := installForClaimants(t, projectsSchema, "public.*", c, staff)
	in.put("project", ruledBy("readers", "id", projectShape{onlyListed: true}))
	in.put("idle", "view: idle\nfrom: projects\nfields: {org: }\ncache: {}\naccess: [{rule: own, rows: {org: user.org}, fields: all}]\n")
	d := in.start()
	d.ready()
	in.awaitViewAnswers(c.key, 200, "9@example.com", projectPaths...)
	in.edit("access:\n", "access:\n  max_staleness: 5s\n")
	in.want(t, 0, "max_staleness", "apply", "--wait")
	in.database.Exec("ALTER TABLE projects DROP listed")
	in.awaitState("project", "paused", "")
	in.database.Exec("DELETE FROM members")
	in.awaitViewAnswers(c.key, 503, "access.max_staleness", projectPaths...)
	in.awaitViewAnswers(c.key, 200, "", "idle/9")
	check(t, in.viewAnswers(staff.key, 200, "", projectPaths...))

	// A restart does not make the documents younger.
	for bound, status := range map[string]int{"1h": 503, "0s": 200} {
		d.stop()
		in.edit("max_staleness: ", "max_staleness: "+bound+" # ")
		d = in.start()
		in.awaitViewAnswers(staff.key, 200, "", projectPaths...)
		check(t, in.viewAnswers(c.key, status, "", projectPaths...))
	}
	d.stop()
}

const (
	ruledTenantView = `view: bill
schemas: {like: "tenant_*", field: tenant}
from: orders
fields: {id: , total: }
cache: {lookups: [id]}
postgres:
access: [{rule: own, rows: {tenant: user.tenant}, fields: [id, total], history: true}]
`
	replaceTenant = `ALTER SCHEMA tenant_2 RENAME TO tenant_9; CREATE SCHEMA tenant_2;
		CREATE TABLE tenant_2.orders (LIKE tenant_1.orders INCLUDING ALL); INSERT INTO tenant_2.orders VALUES (1, 77)`
)

func tenantCaller(schema string) *claimant {
	return &claimant{key: access.NewKey(), claims: map[string]any{"tenant": schema}}
}

func TestRenamedTenantIsNotServed(t *testing.T) {
	testplan.Subject(t, "views/access")
	t.Parallel()
	other, heir := tenantCaller("tenant_1"), tenantCaller("tenant_2")
	in := installForClaimants(t, createTenant(1)+";"+createTenant(2), `"tenant_*.orders"`, other, heir)
	in.setInSource(evolve) // a renamed tenant pauses the view
	in.edit("access:\n", "access:\n  max_staleness: 0s\n")
	in.put("bill", ruledTenantView)
	d := in.start()
	d.ready()
	withheld := func() {
		t.Helper()
		in.awaitViewAnswers(other.key, 200, `"total":1}`, "bill/tenant_1:1", "bill?id=1", "bill/search")
		check(t, in.viewAnswers(heir.key, 404, "", "bill/tenant_2:1", "bill/tenant_2:1/history"))
		check(t, in.viewAnswers(heir.key, 200, `"documents":[]`, "bill?id=1", "bill/search"))
		check(t, in.viewAnswers(in.credential, 404, "", "bill/tenant_2:1"))
		check(t, in.viewAnswers(in.credential, 200, `"documents":[]`, "bill/search?filter=tenant:tenant_2"))
	}
	in.database.Exec(replaceTenant)
	in.awaitState("bill", "paused", "")
	withheld()
	// With a changed file, the definition of the live generation is compiled with the new tables.
	for _, view := range []string{ruledTenantView, strings.Replace(ruledTenantView, "total: }", "total: , failing: {cel: 1 / (row.id - row.id)}}", 1)} {
		d.stop()
		in.put("bill", view)
		d = in.start()
		withheld()
	}
	in.put("bill", ruledTenantView)
	in.want(t, 0, "", "apply", "--wait")
	check(t, in.viewAnswers(heir.key, 200, `"total":77`, "bill/tenant_2:1", "bill?id=1", "bill/search"))
	d.stop()
}

// TestClusterAccessChanges reads through a follower, which answers from the sinks.
func TestClusterAccessChanges(t *testing.T) {
	testplan.Subject(t, "views/access")
	t.Parallel()
	member, other := projectMember(), tenantCaller("tenant_1")
	c := installCluster(t, clusterOptions{
		settings: []string{evolve}, // a renamed tenant pauses the view
		tables:   []string{"public.projects", "public.members", `"tenant_*.orders"`}, section: "views: {project: a, bill: a}",
		views: map[string][]byte{"project": []byte(ruledBy("scope", "org", projectShape{})), "bill": []byte(ruledTenantView)},
		more:  claimantsSection(t, member, other) + "  max_staleness: 5s\n", environment: []string{"TOKEN=" + invoicesToken},
	})
	c.database.Exec(projectsSchema, createTenant(1), createTenant(2))
	for _, n := range c.nodes {
		n.credential = invoicesToken
		n.edit("http: {", `http: {token: "${TOKEN}", `)
	}
	a, b := c.nodes[0], c.nodes[1]
	c.start()
	c.stepDownTo(a)
	b.awaitViewAnswers(member.key, 200, "9@example.com", projectPaths...)
	b.awaitViewAnswers(other.key, 200, "", "bill/tenant_1:1")

	// Each node takes the origins of its own file.
	a.edit("http: {", "http: {cors: [https://a.example], ")
	b.edit("http: {", "http: {cors: [https://b.example], ")
	a.want(t, 0, "http.cors", "apply")
	a.wantPage("https://a.example", true)
	b.wantPage("https://b.example", true)
	b.edit("https://b.example", "https://c.example")
	b.want(t, 0, "", "apply")
	b.wantPage("https://b.example", false)

	a.put("project", ruledBy("scope", "teams", projectShape{byTeam: true, failing: true}))
	a.want(t, 3, "", "apply", "--wait")
	b.awaitViewAnswers(member.key, 503, "another definition", projectPaths...)

	c.database.Exec(replaceTenant)
	b.awaitViewAnswers(invoicesToken, 404, "", "bill/tenant_2:1")
	c.database.Exec("DELETE FROM tenant_1.orders")
	b.awaitViewAnswers(other.key, 503, "access.max_staleness", "bill/tenant_1:1", "bill/search")
}
