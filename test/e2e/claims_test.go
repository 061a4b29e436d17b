package e2e

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/livetest"
	"github.com/lanternist/lanternist/test/testplan"
)

const (
	// The two crews differ only beyond the precision of a double.
	crewSchema = `
CREATE TABLE sailors (id uuid PRIMARY KEY, role text, parts int DEFAULT 1);
CREATE TABLE berths (crew bigint, sailor uuid, active bool DEFAULT true, PRIMARY KEY (crew, sailor));
CREATE TABLE chores (id int PRIMARY KEY, crew bigint, kind text DEFAULT 'any', title text DEFAULT 'public');
INSERT INTO chores VALUES (1, 9007199254740993), (2, 9007199254740992);`
	sailorID   = "A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11"
	joinCrew   = "INSERT INTO berths VALUES (9007199254740993, '" + sailorID + "')"
	hireSailor = "INSERT INTO sailors VALUES ('" + sailorID + "', 'hand');" + joinCrew

	sailorView = `view: sailor
from: sailors
cache: {}
fields:
  role:
  share: {cel: 1 / row.parts}
  crews: {many: berths, on: {sailor: id}, value: crew}
  berths: {many: berths, on: {sailor: id}, fields: [crew, active]}
`
	choreView = `view: chore
from: chores
fields: {id: , crew: , kind: , title: }
cache: {lookups: [kind]}
postgres:
access:
  - {rule: hand, when: "user.role == 'hand'", rows: {crew: user.crews}, fields: all, history: true}
  - {rule: guest, when: "user.role == 'guest'", rows: {crew: "user.berths.filter(b, b.active).map(b, b.crew)"}, fields: [id, kind]}
`
	noClaims = "the caller's claims cannot be read now"
)

var chorePaths = []string{"chore/1", "chore?kind=any", "chore/search"}

func newSailor() *claimant {
	return &claimant{key: access.NewKey(), claims: map[string]any{"id": sailorID}}
}

func (in *installation) takeClaimsFromSailors() {
	in.edit("claims: {", "claims_from: {view: sailor, claims: [role, crews, berths]}, claims: {")
}

// choresAfter commits statements. The first answer that reflects them must have a status and a text.
func (in *installation) choresAfter(sql string, c *claimant, status int, text string) {
	in.t.Helper()
	in.database.Exec(sql)
	a, err := in.withCredential(c.key).readAfter("/v1/views/chore/search", in.position(), nil)
	if err != nil || a.status != status || !strings.Contains(string(a.body), text) {
		in.t.Fatalf("after %s: got %d %s, %v; want %d and %q", sql, a.status, a.body, err, status, text)
	}
}

// followChores opens a live query, which must never get a secret title. await waits until it has some ids.
func (in *installation) followChores(c *claimant) (_ *livetest.Client, await func(ids ...string)) {
	t := in.t
	stream := livetest.New(livetest.Config{URL: in.base + "/v1/live/chore?wait=20s&after=" + in.position(), Credential: c.key, OnEvent: func(e *livetest.Event) {
		if strings.Contains(string(e.Data), "secret") {
			t.Errorf("a removed member got %s", e.Data)
		}
	}})
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := stream.Run(ctx); errors.Is(err, livetest.ErrProtocol) {
			t.Error(err)
		}
	})
	t.Cleanup(func() {
		cancel()
		running.Wait()
	})
	return stream, func(ids ...string) {
		t.Helper()
		devstack.Eventually(t, reachWithin, func() error {
			state := stream.State()
			if got := slices.Sorted(maps.Keys(state.Documents)); !state.Current || !slices.Equal(got, ids) {
				return errors.Join(fmt.Errorf("the stream has %q, want %q", got, ids), state.Err)
			}
			return nil
		})
	}
}

// changeCrews begins and ends without a sailor.
func (in *installation) changeCrews(c *claimant) {
	t := in.t
	in.awaitViewAnswers(c.key, http.StatusNotFound, "there is no view", chorePaths...)
	in.choresAfter(hireSailor, c, http.StatusOK, `"total":1,`)
	in.awaitViewAnswers(c.key, http.StatusOK, "", append(chorePaths, "chore/1/history")...)
	check(t, in.viewAnswers(c.key, http.StatusNotFound, "no document", "chore/2"))
	for path, want := range map[string]string{"/v1/whoami": `"crews":[9007199254740993]`, "/v1/views": `"chore"`} {
		devstack.Eventually(t, reachWithin, func() error {
			a, err := in.withCredential(c.key).ask(http.MethodGet, path, nil)
			if err == nil && (!strings.Contains(string(a.body), want) || strings.Contains(string(a.body), "share")) {
				err = fmt.Errorf("%s: %d %s", path, a.status, a.body)
			}
			return err
		})
	}
	stream, await := in.followChores(c)
	await("1")
	in.choresAfter("DELETE FROM berths; UPDATE chores SET title = 'secret'", c, http.StatusOK, `"total":0,`)
	await()
	in.choresAfter("UPDATE chores SET title = 'public'; UPDATE sailors SET role = 'guest';"+joinCrew, c, http.StatusOK, `{"id":1,"kind":"any"}`)
	await("1")
	in.choresAfter("TRUNCATE berths", c, http.StatusOK, `"total":0,`)
	await()
	in.choresAfter("DELETE FROM sailors", c, http.StatusNotFound, "there is no view")
	devstack.Eventually(t, reachWithin, func() error {
		if state := stream.State(); !isProblem(state.Err, http.StatusNotFound) {
			return errors.Join(errors.New("the stream has not ended with 404"), state.Err)
		}
		return nil
	})
}

// migrateCrews changes claims without an event, and then pauses their view.
func (in *installation) migrateCrews(c *claimant) {
	in.choresAfter(hireSailor, c, http.StatusOK, `"total":1,`)
	in.database.Exec("ALTER TABLE sailors ALTER role TYPE text USING 'none'")
	token := in.position()
	devstack.Eventually(in.t, reachWithin, func() error {
		a, err := in.withCredential(c.key).readAfter("/v1/views/chore/1", token, nil)
		if a.status == http.StatusOK {
			in.t.Fatal("a token has passed the migration")
		} else if err == nil && a.status != http.StatusNotFound {
			err = fmt.Errorf("status %d: %s", a.status, a.body)
		}
		return err
	})
	in.database.Exec("UPDATE sailors SET role = 'hand'")
	in.awaitViewAnswers(c.key, http.StatusOK, "public", chorePaths...)
	in.choresAfter("ALTER TABLE sailors RENAME role TO rank", c, http.StatusServiceUnavailable, noClaims)
	in.awaitViewAnswers(c.key, http.StatusServiceUnavailable, noClaims, append(chorePaths, "unknown/1")...)
	in.database.Exec("ALTER TABLE sailors RENAME rank TO role")
	in.awaitViewAnswers(c.key, http.StatusOK, "public", chorePaths...)
}

func startCrews(t *testing.T, c *claimant, settings ...string) (*installation, *daemon) {
	in := installForClaimants(t, crewSchema, "public.*", c)
	in.environment = append(in.environment, "APP_SECRET="+access.NewKey())
	in.takeClaimsFromSailors()
	in.setInSource(settings...)
	in.put("sailor", sailorView)
	in.put("chore", choreView)
	d := in.start()
	d.ready()
	return in, d
}

func TestClaimsFromView(t *testing.T) {
	t.Parallel()
	c := newSailor()
	in, d := startCrews(t, c)
	in.changeCrews(c)
	in.edit("access:\n", "access:\n  issuers: {app: {issuer: app, audience: api, secret: \"${APP_SECRET}\", claims: {id: jwt.sub}, claims_from: {view: sailor, claims: [role]}}}\n")
	in.want(t, 0, "absent: view sailor has no document", "access", "explain", "chore", "--claims", `{"id":"nobody"}`, "--issuer", "app", "--expect", "forbidden")
	in.choresAfter(hireSailor+"; UPDATE sailors SET parts = 0", c, http.StatusOK, `"total":1,`) // the field that fails is no claim
	in.edit("claims: [role, crews, berths]", "claims: [share, role, crews, berths]")
	in.want(t, 0, "", "apply")
	in.awaitViewAnswers(c.key, http.StatusServiceUnavailable, noClaims, chorePaths...)
	in.edit("claims: [share, ", "claims: [")
	in.want(t, 0, "", "apply")
	in.choresAfter("UPDATE sailors SET parts = 1", c, http.StatusOK, `"total":1,`)
	in.want(t, 0, "of view sailor: [9007199254740993]", "access", "explain", "chore", "--key", "c0", "--id", "1", "--expect", "visible")
	in.want(t, 0, "add them with --issuer app", "access", "explain", "sailor", "--claims", "{}", "--id", sailorID, "--expect", "forbidden")
	in.put("chore", strings.Replace(choreView, "user.crews", "user.berths", 1))
	in.want(t, 0, "user.berths, which is a list of objects", "check")
	in.want(t, 0, "user.berths, which is a list of objects", "apply")
	in.put("chore", choreView)
	in.want(t, 0, "user.crews", "apply")

	in.drop("sailor")
	in.want(t, 2, `claims_from.view: no file declares a view "sailor"`, "apply")
	in.put("sailor", strings.Replace(sailorView, "crews:", "crew:", 1))
	in.want(t, 2, `no top-level field "crews"; did you mean "crew"?`, "check")

	in.put("sailor", strings.Replace(sailorView, "value: crew", "value: crew, where: row.active", 1))
	in.want(t, 0, "get 503 until it is built", "apply", "--wait")
	in.choresAfter("UPDATE berths SET active = false", c, http.StatusOK, `"total":0,`)
	in.want(t, 1, "the field crews, which that generation lacks or defines differently, so its callers would get 503", "rebuild", "--rollback", "sailor")
	in.want(t, 0, "live now", "rebuild", "--rollback", "--allow-access-change", "sailor")
	check(t, in.viewAnswers(c.key, http.StatusServiceUnavailable, noClaims, chorePaths...))
	in.awaitStatusCheck(1, "view sailor get 503: its live generation lacks the field crews")
	in.want(t, 0, "CLAIMS ", "status")
	in.repairClaims(c, sailorView)
	d.stop()
}

func (in *installation) awaitStatusCheck(code int, text string) {
	in.t.Helper()
	devstack.Eventually(in.t, reachWithin, func() error {
		if got, _, stderr := in.run("status", "--check"); got != code || !strings.Contains(stderr, text) {
			return fmt.Errorf("status --check exited with %d, want %d and %q: %s", got, code, text, stderr)
		}
		return nil
	})
}

// repairClaims applies a view that ends the 503 of a caller. The plan must not warn of one.
func (in *installation) repairClaims(c *claimant, view string) {
	in.t.Helper()
	in.put("sailor", view)
	if code, stdout, stderr := in.run("apply", "--wait"); code != 0 || strings.Contains(stdout+stderr, "get 503") {
		in.t.Errorf("apply exited with %d:\n%s%s", code, stdout, stderr)
	}
	in.awaitViewAnswers(c.key, http.StatusOK, "public", chorePaths...)
	in.awaitStatusCheck(0, "")
}

const droppedClaim = "shows the dropped column public.berths.active"

// awaitDroppedClaim waits until the view continues without the column. Its callers must still be refused then.
func (in *installation) awaitDroppedClaim(c *claimant) {
	in.t.Helper()
	in.awaitStatusCheck(1, droppedClaim)
	check(in.t, in.viewAnswers(c.key, http.StatusServiceUnavailable, noClaims, chorePaths...))
}

func TestClaimsOfDroppedColumn(t *testing.T) {
	t.Parallel()
	c, saved := newSailor(), filepath.Join(t.TempDir(), "before.json")
	in, d := startCrews(t, c)
	in.choresAfter(hireSailor, c, http.StatusOK, `"total":1,`)
	in.want(t, 0, "", "check", "--schema-only", "--save", saved)
	in.database.Exec("ALTER TABLE berths DROP active")
	in.want(t, 2, droppedClaim, "check", "--schema-only", "--before", saved)
	in.awaitDroppedClaim(c)
	d.stop()
	d = in.start()
	d.ready()
	in.awaitDroppedClaim(c)
	in.want(t, 2, droppedClaim, "apply")
	in.repairClaims(c, strings.Replace(sailorView, "[crew, active]", "[crew]", 1))
	d.stop()
}

func TestClaimsAfterMigrations(t *testing.T) {
	t.Parallel()
	c := newSailor()
	in, d := startCrews(t, c, evolve) // a renamed claim pauses its view
	in.migrateCrews(c)
	d.Kill()
	in.database.Exec("DELETE FROM berths")
	d = in.start()
	d.ready()
	in.awaitViewAnswers(c.key, http.StatusOK, `"total":0,`, "chore/search")
	d.stop()
}

// TestClaimsOfTenants adds claims_from and its view to a running daemon. A new schema then takes a tenant's name.
func TestClaimsOfTenants(t *testing.T) {
	t.Parallel()
	first, second := tenantCaller("tenant_1"), tenantCaller("tenant_2")
	in := installForClaimants(t, createTenant(1)+";"+createTenant(2)+";"+crewSchema, `"tenant_*.orders", public.chores`, first, second)
	in.put("chore", "view: chore\nfrom: chores\nfields: [id]\npostgres:\naccess: [{rule: own, rows: {id: user.total}, fields: all}]\n")
	d := in.start()
	d.ready()
	in.put("bill", ruledTenantView)
	in.edit("claims: {", `claims_from: {view: bill, id: "user.tenant + ':1'", claims: [total]}, claims: {`)
	in.want(t, 0, "claims_from.view", "apply", "--wait")
	in.awaitViewAnswers(first.key, http.StatusOK, `{"id":1}`, "chore/search")
	in.awaitViewAnswers(second.key, http.StatusOK, `{"id":2}`, "chore/search")
	in.choresAfter("UPDATE tenant_1.orders SET total = 2", first, http.StatusOK, `{"id":2}`)
	in.database.Exec(replaceTenant)
	in.awaitViewAnswers(second.key, http.StatusOK, `"total":0,`, "chore/search")
	in.awaitViewAnswers(first.key, http.StatusOK, `{"id":2}`, "chore/search")
	d.stop()
}

// TestClusterClaims runs one of the two views on the follower, reads through both nodes, and kills the leader.
func TestClusterClaims(t *testing.T) {
	testplan.Subject(t, "views/access")
	t.Parallel()
	for _, placed := range []string{"chore", "sailor"} {
		t.Run(placed, func(t *testing.T) {
			t.Parallel()
			user := newSailor()
			c := startCrewCluster(t, user, placed, evolve) // a renamed claim pauses its view
			a, b := c.nodes[0], c.nodes[1]
			a.changeCrews(user)
			b.changeCrews(user)
			b.migrateCrews(user)
			_, await := b.followChores(user)
			await("1")
			a.kill()
			c.database.Exec("DELETE FROM berths; UPDATE chores SET title = 'secret'")
			await()
		})
	}
}

// startCrewCluster starts two nodes, and runs a view on the second one, which follows.
func startCrewCluster(t *testing.T, user *claimant, placed string, settings ...string) *testCluster {
	c := installCluster(t, clusterOptions{
		tables: []string{"public.*"}, views: map[string][]byte{"sailor": []byte(sailorView), "chore": []byte(choreView)},
		section: "views: {" + placed + ": b}", more: claimantsSection(t, user), environment: []string{"TOKEN=" + invoicesToken},
	})
	c.database.Exec(crewSchema)
	for _, n := range c.nodes {
		n.credential = invoicesToken
		n.edit("http: {", `http: {token: "${TOKEN}", `)
		n.takeClaimsFromSailors()
		n.setInSource(settings...)
	}
	a, b := c.nodes[0], c.nodes[1]
	c.start()
	c.stepDownTo(a)
	c.runsOn(placed, b)
	return c
}

func TestClusterClaimsOfDroppedColumn(t *testing.T) {
	t.Parallel()
	user := newSailor()
	c := startCrewCluster(t, user, "chore")
	b := c.nodes[1]
	b.choresAfter(hireSailor, user, http.StatusOK, `"total":1,`)
	c.database.Exec("ALTER TABLE berths DROP active")
	b.awaitStatusCheck(1, droppedClaim)
	b.choresAfter("UPDATE chores SET title = 'secret'", user, http.StatusServiceUnavailable, noClaims)
	b.awaitDroppedClaim(user)
}
