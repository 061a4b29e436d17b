package e2e

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/testplan"
)

const tenantView = `view: all_orders
schemas: {like: "tenant_*", field: tenant}
from: orders
fields: {id: , total: , country: {one: public.countries, on: {id: country_id}, value: name}}
search:
cache: {lookups: [tenant]}
postgres:
`

func createTenant(n int) string {
	return fmt.Sprintf(`CREATE SCHEMA tenant_%[1]d; CREATE TABLE tenant_%[1]d.orders (id int PRIMARY KEY, total int, country_id int);
		INSERT INTO tenant_%[1]d.orders VALUES (1, %[1]d, 1), (2, 0, NULL)`, n)
}

// compareTenants compares the documents in all sinks with the orders of the tenants from first to last.
func (d *daemon) compareTenants(first, last int) {
	d.in.t.Helper()
	var branches []string
	for n := first; n <= last; n++ {
		branches = append(branches, fmt.Sprintf(`SELECT 'tenant_%[1]d:' || id, jsonb_build_object('tenant', 'tenant_%[1]d', 'id', id, 'total', total,
			'country', (SELECT name FROM countries c WHERE c.id = o.country_id)) FROM tenant_%[1]d.orders o`, n))
	}
	d.reach()
	compared := d.in.compare(func(string) string { return strings.Join(branches, " UNION ALL ") })
	if held := len(d.in.searchDocuments("all_orders")); len(d.in.postgresDocuments("all_orders")) != held || compared < held {
		d.in.t.Errorf("Postgres has %d documents, Elasticsearch %d", len(d.in.postgresDocuments("all_orders")), held)
	}
}

// changeAndReadTenants changes an order of one tenant after another, and reads it with its token, until ctx ends.
func (in *installation) changeAndReadTenants(ctx context.Context, tenantCount int) error {
	conn := in.database.Conn(in.t.Context())
	defer conn.Close(in.t.Context())
	for n := 0; ctx.Err() == nil || n == 0; n++ {
		tenant := fmt.Sprint("tenant_", 1+n%tenantCount)
		if _, err := conn.Exec(in.t.Context(), "UPDATE "+tenant+".orders SET total = $1 WHERE id = 2", n); err != nil {
			return err
		}
		token := in.position()
		for path, query := range map[string]url.Values{"/" + tenant + ":2": nil, "": {"tenant": {tenant}}, "/search": {"filter": {"tenant:" + tenant}}} {
			a, err := in.readAfter("/v1/views/all_orders"+path, token, query)
			if err != nil || a.status != http.StatusOK || !strings.Contains(string(a.body), fmt.Sprintf(`"id":2,"total":%d,`, n)) {
				return errors.Join(err, fmt.Errorf("%s%v after total %d: status %d: %s", path, query, n, a.status, a.body))
			}
		}
	}
	return nil
}

// TestTenants adds a tenant under traffic, truncates the table of one, and drops one.
func TestTenants(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	testTenants(t, 4)
}

// TestFaultManyTenants is TestTenants with many tenants.
func TestFaultManyTenants(t *testing.T) {
	testplan.Subject(t, "faults/schema")
	faults.Cause(t, faults.Fault{
		ID: "many-tenants-change", Area: "Schema",
		Fault:   "Of 200 tenants, one is added under traffic, one truncates a table, and one is dropped",
		Promise: "The documents of all tenants stay right.",
		Answer:  "`lanternist apply`",
	})
	testTenants(t, testplan.Size(40, 200))
}

func testTenants(t *testing.T, tenantCount int) {
	t.Parallel()
	database := devstack.Postgres(t)
	// Compiling the query of compareTenants takes many seconds, and DROP DATABASE in other tests waits for it.
	database.Exec("ALTER DATABASE " + database.Name() + " SET jit = off")
	setup := []string{"CREATE TABLE countries (id int PRIMARY KEY, name text); INSERT INTO countries VALUES (1, 'Peru')"}
	for n := 1; n <= tenantCount; n++ {
		setup = append(setup, createTenant(n))
	}
	database.Exec(strings.Join(setup, ";\n"))
	in := install(t, options{
		database: database, tables: []string{"public.countries", `"tenant_*.orders"`},
		views: map[string][]byte{"all_orders": []byte(tenantView)}, more: "postgres: {url: \"${DATABASE_URL}\"}\n",
	})
	in.setInSource(evolve) // tenants need apply; TestFollowTenants has those that do not
	d := in.start()
	d.ready()
	d.compareTenants(1, tenantCount)

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	reading := make(chan error, 1)
	go func() { reading <- in.changeAndReadTenants(ctx, tenantCount) }()
	database.Exec(createTenant(tenantCount + 1))
	in.want(t, 0, fmt.Sprint("schema tenant_", tenantCount+1), "apply", "--wait")
	stop()
	if err := <-reading; err != nil {
		t.Error(err)
	}
	d.compareTenants(1, tenantCount+1)

	database.Exec("TRUNCATE tenant_2.orders", "UPDATE countries SET name = 'Chile'")
	d.compareTenants(1, tenantCount+1)

	// The start finds a new tenant, too. The live generation is followed until its successor is built.
	d.stop()
	database.Exec(createTenant(tenantCount + 2))
	d = in.start()
	d.ready()
	in.want(t, 0, "", "apply", "--wait")
	d.compareTenants(1, tenantCount+2)

	database.Exec("DROP SCHEMA tenant_1 CASCADE")
	in.awaitState("all_orders", "paused", "tenant_1.orders no longer exists")
	in.want(t, 0, "", "apply", "--wait")
	d.compareTenants(2, tenantCount+2)

	// The daemon has not yet noticed this drop.
	database.Exec("DROP SCHEMA tenant_2 CASCADE")
	in.want(t, 0, "", "apply", "--wait")
	d.compareTenants(3, tenantCount+2)
	in.want(t, 0, "", "verify", "all_orders")
	d.nothingParked()
	d.stop()
}
