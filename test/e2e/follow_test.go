package e2e

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/testplan"
)

// following is an installation whose only sink is Postgres, with one view v.
type following struct {
	*installation
	d *daemon
}

func startFollowing(t *testing.T, mode, setup, view string, tables ...string) *following {
	t.Helper()
	in := install(t, options{search: "none", cache: "none", tables: tables, more: "postgres: {url: \"${DATABASE_URL}\"}\n"})
	text := regexp.MustCompile(`(?m)^(elasticsearch|redis):.*\n`).ReplaceAllString(in.configuration(), "")
	in.configure(text, "  batch_bytes", "  schema_check: 200ms\n  schema_change: "+mode+"\n  batch_bytes")
	in.database.Exec(setup)
	in.put("v", view)
	f := &following{in, in.start()}
	f.d.ready()
	return f
}

// restart runs statements while the daemon is stopped.
func (f *following) restart(statements ...string) {
	f.t.Helper()
	f.d.stop()
	f.database.Exec(statements...)
	f.d = f.start()
	devstack.Eventually(f.t, readyWithin, func() error { return f.installation.shows("/v1/status", "projectors") }) // else a command could lock its folder
}

// shows waits until a read with a token has a text in its answer.
func (f *following) shows(id, want string) {
	f.t.Helper()
	token := f.position()
	devstack.Eventually(f.t, readyWithin, func() error {
		a, err := f.askSink("/v1/views/v/"+id, token, "1s")
		if err == nil && !strings.Contains(string(a.body), want) {
			err = fmt.Errorf("%s is %s, want %s", id, a.body, want)
		}
		return err
	})
}

// reports waits until the output of status has a text.
func (f *following) reports(want string) {
	f.t.Helper()
	devstack.Eventually(f.t, readyWithin, func() error {
		if _, out, errs := f.run("status"); !strings.Contains(out, want) {
			return fmt.Errorf("status lacks %q:\n%s%s", want, out, errs)
		}
		return nil
	})
}

func (f *following) wantGeneration(want int) {
	f.t.Helper()
	if got := f.status().generations()["v.postgres"]; got != want {
		f.t.Fatalf("generation %d is live, want %d", got, want)
	}
}

const (
	followedTables = `CREATE TABLE brands (id int PRIMARY KEY, name text); INSERT INTO brands VALUES (1, 'x');
		CREATE TABLE items (id int PRIMARY KEY, a int, b int, brand_id int); INSERT INTO items VALUES (1, 1, 2, 1);
		CREATE TABLE spare (id int PRIMARY KEY)`
	followedJoin = ", brand: {one: brands, on: {id: brand_id}, value: name}"
	followedView = "view: v\nfrom: items\nfields: {a: , b: " + followedJoin + "}\npostgres:\n"
)

func TestFollowMigrations(t *testing.T) {
	t.Parallel()
	for _, stopped := range []bool{false, true} {
		t.Run(fmt.Sprint("stopped=", stopped), func(t *testing.T) { testFollowMigrations(t, stopped) })
	}
}

func testFollowMigrations(t *testing.T, stopped bool) {
	f := startFollowing(t, "follow", followedTables, followedView, "public.brands", "public.items", "public.spare")
	migrate := func(sql, want string) {
		t.Helper()
		if stopped {
			f.restart(sql)
		} else {
			f.database.Exec(sql)
		}
		f.shows("1", want)
	}
	migrate(`ALTER TABLE items RENAME a TO c; ALTER TABLE items RENAME brand_id TO maker_id; ALTER TABLE brands RENAME TO makers;
		DROP TABLE spare; UPDATE items SET c = 3; UPDATE makers SET name = 'y'`, `{"a":3,"b":2,"brand":"y"}`)
	f.reports("write `a: {column: c}`")
	f.want(t, 0, "write public.makers in source.tables", "check")
	f.want(t, 0, "", "apply", "--wait")
	corrected := strings.Replace(followedView, "a: ,", "a: {column: c},", 1)
	f.put("v", corrected)
	if stopped {
		f.d.stop()
		f.want(t, 0, `is now "maker_id"`, "check")
		f.d = f.start()
		f.d.ready()
		f.want(t, 0, "", "apply", "--wait")
	} else {
		f.want(t, 0, "the documents stay as they are", "apply", "--wait")
	}
	migrate("UPDATE makers SET name = 'z'", `{"a":3,"b":2,"brand":"z"}`)
	migrate("ALTER TABLE items DROP b", `{"a":3,"b":null,"brand":"z"}`)
	f.reports("its field is null")
	migrate("ALTER TABLE items RENAME c TO b", `{"a":3,"b":3,"brand":"z"}`)
	migrate("ALTER TABLE items ADD c int DEFAULT 7", `{"a":7,"b":3,"brand":"z"}`)
	migrate("DROP TABLE makers; CREATE TABLE makers (id int PRIMARY KEY, name text); INSERT INTO makers VALUES (1, 'copy')", `"copy"`)
	migrate("CREATE TABLE brands (id int PRIMARY KEY, name text); INSERT INTO brands VALUES (1, 'new')", `"new"`)
	migrate(`ALTER TABLE items RENAME TO old; CREATE TABLE items (LIKE old INCLUDING ALL);
		INSERT INTO items (id, b, maker_id) VALUES (1, 5, 1)`, `{"a":7,"b":5,"brand":"new"}`)
	f.wantGeneration(1)
	f.want(t, 0, "", "verify", "v", "--against", "source")
	migrate("ALTER TABLE items ALTER b TYPE text", `"b":"5"`)
	migrate("UPDATE items SET c = 1; ALTER TABLE items DROP id, ADD PRIMARY KEY (c)", `{"a":1,"b":"5","brand":"new"}`)
	migrate("ALTER TABLE items DROP maker_id; UPDATE items SET b = '6'", `"status":50`)
	f.awaitState("v", "paused", "remove or replace it")
	f.put("v", strings.Replace(corrected, followedJoin, "", 1))
	f.want(t, 0, "", "apply", "--wait")
	f.shows("1", `{"a":1,"b":"6"}`)
	f.d.stop()
}

func TestCorrectedNameAfterAWiderType(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	f := startFollowing(t, "follow", strings.Replace(followedTables, "name text", "name varchar(1)", 1), followedView, "public.*")
	f.database.Exec("ALTER TABLE brands RENAME TO makers", "ALTER TABLE makers ALTER name TYPE varchar(9)", "UPDATE makers SET name = 'wider'")
	f.shows("1", "wider")
	f.put("v", strings.Replace(followedView, "one: brands", "one: makers", 1))
	f.restart("UPDATE makers SET name = 'later'")
	f.shows("1", "later")
	f.want(t, 0, "Done", "apply", "--wait")
	f.wantGeneration(1)
}

func TestFailedAckNamesWhatStillBlocks(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	f := startFollowing(t, "evolve", followedTables, followedView, "public.*")
	f.database.Exec("ALTER TABLE items ALTER a TYPE text, DROP b")
	f.awaitState("v", "paused", "no longer exists")
	if code, out, errs := f.run("schemas", "ack", "public.items"); code == 0 || !strings.Contains(errs, `"b"`) || strings.Contains(errs, "ack public.items") {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
	f.d.stop()
}

func startTenants(t *testing.T, mode string, count int) *following {
	t.Helper()
	setup := []string{"CREATE TABLE countries (id int PRIMARY KEY, name text); INSERT INTO countries VALUES (1, 'Peru')"}
	for n := 1; n <= count; n++ {
		setup = append(setup, createTenant(n))
	}
	view, _, _ := strings.Cut(strings.Replace(tenantView, "all_orders", "v", 1), "search:")
	return startFollowing(t, mode, strings.Join(setup, ";"), view+"postgres:\n", "public.countries", `"tenant_*.*"`)
}

const halfMadeTenant = "CREATE SCHEMA tenant_x; CREATE TABLE tenant_x.orders (id int PRIMARY KEY); INSERT INTO tenant_x.orders VALUES (1)"

func TestWaitingTenants(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	f := startTenants(t, "evolve", 1)
	f.restart(halfMadeTenant)
	f.shows("tenant_1:1", `"total":1`)
	f.reports(`column "total" is not in tenant_x.orders`)
	f.database.Exec(createTenant(2))
	f.reports("tenant_2")
	f.want(t, 0, "tenant tenant_x waits", "apply", "--wait")
	f.shows("tenant_2:1", `"total":2`)
	f.d.stop()
}

// readTenants reads one tenant after another with a new token until ctx ends. It repeats no request.
func (f *following) readTenants(ctx context.Context, count int) error {
	for n := 1; ctx.Err() == nil; n = n%count + 1 {
		a, err := f.ask(http.MethodGet, fmt.Sprintf("/v1/views/v/tenant_%d:1", n), url.Values{"after": {f.position()}, "wait": {"20s"}})
		if err != nil {
			return err
		}
		if !strings.Contains(string(a.body), fmt.Sprintf(`"total":%d,`, n)) {
			return fmt.Errorf("tenant %d: %s", n, a.body)
		}
	}
	return nil
}

// rowVersions returns a text that changes when a document of a numbered tenant is written.
func (f *following) rowVersions() (text string) {
	f.t.Helper()
	conn := f.database.Conn(f.t.Context())
	defer conn.Close(f.t.Context())
	var table string
	check(f.t, conn.QueryRow(f.t.Context(), `SELECT format('%I.%I', table_schema, table_name) FROM information_schema.view_table_usage
		WHERE view_schema = 'lanternist_views' AND view_name = 'v'`).Scan(&table))
	check(f.t, conn.QueryRow(f.t.Context(), `SELECT string_agg(xmin::text, ' ' ORDER BY xmin::text) FROM `+table+` d WHERE d::text ~ 'tenant_\d'`).Scan(&text))
	return table + text
}

// Adding, migrating and dropping a tenant fails no read of another, and writes none of its documents.
func TestFollowTenants(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	count := testplan.Size(5, 200)
	f := startTenants(t, "follow", count)
	before := f.rowVersions()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	reading := make(chan error, 1)
	go func() { reading <- f.readTenants(ctx, count) }()
	const alter = "ALTER TABLE tenant_x.orders "
	for _, step := range []struct{ sql, status, id, document string }{
		{sql: halfMadeTenant, status: `column "total" is not in tenant_x.orders`},
		{sql: alter + "ADD total int DEFAULT 4, ADD country_id int", id: "tenant_x:1", document: `"total":4`},
		{sql: alter + "RENAME total TO sum; UPDATE tenant_x.orders SET sum = 5", id: "tenant_x:1", document: `"total":5`},
		{sql: alter + "ALTER sum TYPE numeric", status: "numeric in branch tenant_x"},
		{sql: alter + "ALTER sum TYPE int USING sum * 10", id: "tenant_x:1", document: `"total":50`},
		{sql: alter + "DROP country_id; UPDATE tenant_x.orders SET sum = 6", status: "remove or replace it"},
		{sql: alter + "ADD country_id int DEFAULT 1", id: "tenant_x:1", document: `"total":6,"country":"Peru"`},
		{sql: "ALTER SCHEMA tenant_x RENAME TO tenant_y", id: "tenant_y:1", document: `"total":6`},
		{sql: "DROP SCHEMA tenant_y CASCADE"},
	} {
		if f.database.Exec(step.sql); step.id != "" {
			f.shows(step.id, step.document)
		}
		f.reports(step.status)
	}
	f.awaitDocuments(2 * count)
	stop()
	check(t, <-reading)

	f.restart(strings.ReplaceAll(createTenant(0), "tenant_0", "tenant_x"))
	f.shows("tenant_x:1", `"Peru"`)
	f.restart(alter + "DROP country_id; UPDATE tenant_x.orders SET total = 1")
	f.reports("remove or replace it")
	f.shows("tenant_1:1", `"Peru"`)
	f.restart("DROP SCHEMA tenant_x CASCADE")
	f.awaitDocuments(2 * count)
	if after := f.rowVersions(); after != before {
		t.Errorf("documents of other tenants were written: %s, before %s", after, before)
	}
	f.d.stop()
}

func TestTenantReturnsWithItsRenames(t *testing.T) {
	t.Parallel()
	f := startTenants(t, "follow", 2)
	f.database.Exec("ALTER TABLE tenant_2.orders RENAME total TO sum; ALTER TABLE tenant_2.orders RENAME TO sales; UPDATE tenant_2.sales SET sum = 5")
	f.shows("tenant_2:1", `"total":5`)
	f.database.Exec("DROP TABLE tenant_2.sales")
	f.awaitDocuments(2)
	f.database.Exec("CREATE TABLE tenant_2.sales (id int PRIMARY KEY, sum int, country_id int); INSERT INTO tenant_2.sales VALUES (1, 6, 1)")
	f.shows("tenant_2:1", `"total":6`)

	// A token waits for a new tenant that has the new names from the start.
	f.database.Exec("CREATE SCHEMA tenant_3; CREATE TABLE tenant_3.sales (LIKE tenant_2.sales INCLUDING ALL); INSERT INTO tenant_3.sales VALUES (1, 7, 1)")
	path := "/v1/views/v/tenant_3:1"
	f.d.reachIn(path, f.position())
	check(t, f.get(path, &struct{}{}))
	f.d.stop()
}

func (f *following) awaitDocuments(want int) {
	f.t.Helper()
	devstack.Eventually(f.t, readyWithin, func() error {
		if got := len(f.postgresDocuments("v")); got != want {
			return fmt.Errorf("%d documents, want %d", got, want)
		}
		return nil
	})
}

// A follower compiles the view with the leader's aliases, and the next leader continues with them.
func TestFaultClusterFollowsMigrations(t *testing.T) {
	testplan.Subject(t, "cluster/changes")
	t.Parallel()
	faults.Cause(t, faults.Fault{
		ID: "cluster-follows-migrations", Area: "Schema",
		Fault:   "A migration renames what a view on a follower uses, and the leader changes",
		Promise: "The view continues with the new names.",
		Answer:  "nothing: the nodes share the names",
	})
	c := installCluster(t, clusterOptions{section: "views: {v: b}",
		tables: []string{"public.brands", "public.items"}, views: map[string][]byte{"v": []byte(followedView + "cache:\n")},
	})
	c.database.Exec(followedTables)
	a, b := c.nodes[0], c.nodes[1]
	c.start()
	c.stepDownTo(a)
	c.runsOn("v", b)
	c.database.Exec("ALTER TABLE items RENAME a TO c; ALTER TABLE items DROP b; ALTER TABLE items RENAME TO goods; UPDATE goods SET c = 3")
	f := &following{installation: b.installation}
	f.shows("1", `{"a":3,"b":null,`)
	c.runsOn("v", b)
	a.kill()
	c.database.Exec("UPDATE goods SET c = 4")
	f.shows("1", `{"a":4,"b":null,`)
	f.shows("search", `{"a":4,"b":null,`)
	f.wantGeneration(1)
	b.stop()
}
