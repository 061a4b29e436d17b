package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/examples/shop"
)

// postgresDocuments reads a view as any application does, from the SQL view with its name.
func (in *installation) postgresDocuments(view string) documents {
	in.t.Helper()
	ctx := in.t.Context()
	conn := in.database.Conn(ctx)
	defer conn.Close(ctx)
	rows, err := conn.Query(ctx, "SELECT _id, document::text FROM lanternist_views."+view)
	if err != nil {
		in.t.Fatal(err)
	}
	defer rows.Close()
	all := documents{}
	for rows.Next() {
		var id, body string
		if err := rows.Scan(&id, &body); err != nil {
			in.t.Fatal(err)
		}
		all[id] = []byte(body)
	}
	if err := rows.Err(); err != nil {
		in.t.Fatal(err)
	}
	return all
}

// comparePostgres compares the documents of all views in Postgres with the truth. Nothing may write meanwhile.
func (in *installation) comparePostgres() {
	in.t.Helper()
	conn := in.database.Conn(in.t.Context())
	defer conn.Close(in.t.Context())
	sinks := map[string]map[string]shop.Documents{}
	for _, view := range in.views {
		sinks[view] = map[string]shop.Documents{"Postgres": in.postgresDocuments(view)}
	}
	var result shop.Comparison
	err := pgx.BeginFunc(in.t.Context(), conn, func(tx pgx.Tx) (err error) {
		result, err = shop.Compare(in.t.Context(), tx, sinks)
		return err
	})
	if err != nil || !result.Equal() || result.Compared == 0 {
		in.t.Errorf("%d documents compared, %v: %d different, %d missing, %d extra: %v", result.Compared, err, result.Different, result.Missing, result.Extra, result.Differences)
	}
}

// TestPostgresAlone has the views in the source's own database, without Elasticsearch and Redis. Then both are added
// while the daemon runs.
func TestPostgresAlone(t *testing.T) {
	t.Parallel()
	in := installShop(t, options{}, small)
	whole := in.configuration()
	var alone []string
	for line := range strings.Lines(whole) {
		if !strings.HasPrefix(line, "elasticsearch:") && !strings.HasPrefix(line, "redis:") {
			alone = append(alone, line)
		}
	}
	alone = append(alone, "postgres: {url: \"${DATABASE_URL}\"}\n")
	in.write("lanternist.yaml", []byte(strings.Join(alone, "")))
	in.want(t, 0, "", "check")
	d := in.start()
	d.ready()
	traffic := in.startTraffic(randomSource(t).Uint64(), busyRate())
	for round := range 20 { // an application reads what it wrote
		number := round%small.Orders + 1
		in.database.Exec(fmt.Sprintf("UPDATE orders SET note = 'written %d' WHERE id = %d", round, number))
		token := in.position()
		a, err := in.readAfter(fmt.Sprintf("/v1/views/order_summary/%d", number), token, nil)
		if err != nil || a.status != http.StatusOK && a.status != http.StatusNotFound {
			t.Fatalf("order %d: %v, %d %s", number, err, a.status, a.body)
		}
	}
	traffic.stop()
	d.reach()
	in.comparePostgres()

	search := func() (total int) {
		t.Helper()
		a, err := in.readAfter("/v1/views/order_summary/search", in.position(), url.Values{"filter": {"status:paid"}, "facets": {"status"}, "exact_total": {"true"}})
		var found struct{ Total int }
		if err != nil || a.status != http.StatusOK || json.Unmarshal(a.body, &found) != nil {
			t.Fatalf("search: %v, %d %s", err, a.status, a.body)
		}
		return found.Total
	}
	before := search()

	in.write("lanternist.yaml", []byte(whole+"postgres: {url: \"${DATABASE_URL}\"}\n"))
	const dropped = "the SQL view lanternist_views.order_summary will be dropped"
	for _, args := range [][]string{{"check"}, {"apply", "--dry-run"}} {
		if code, stdout, _ := in.run(args...); code != 0 || !mentions(stdout, dropped, "postgres: {}") || mentions(stdout, "need a restart") {
			t.Errorf("%v: exit code %d; want a warning and no restart:\n%s", args, code, stdout)
		}
	}
	in.want(t, 0, "", "apply", "--wait")
	if _, stdout, _ := in.run("check"); mentions(stdout, dropped) || mentions(stdout, "need a restart") {
		t.Errorf("check after apply:\n%s", stdout)
	}
	in.write("lanternist.yaml", []byte(strings.Replace(in.configuration(), in.searchPrefix, in.searchPrefix+"other-", 1)))
	in.want(t, 0, "! elasticsearch.prefix", "apply", "--dry-run")
	in.write("lanternist.yaml", []byte(whole+"postgres: {url: \"${DATABASE_URL}\"}\n"))
	d.reach()
	in.compare(shop.Truth)
	if after := search(); after != before || before == 0 {
		t.Errorf("%d paid orders in Elasticsearch, %d in Postgres", after, before)
	}
	if s := in.status(); len(s.Projectors) != 2*len(in.views) {
		t.Errorf("projectors: %v", s.generations())
	}
	d.nothingParked()
	d.stop()

	in.want(t, 0, "Nothing of this deployment is left", "remove", "--yes")
	conn := in.database.Conn(t.Context())
	defer conn.Close(t.Context())
	var left bool
	if err := conn.QueryRow(t.Context(), "SELECT EXISTS (SELECT FROM pg_namespace WHERE nspname = 'lanternist_views')").Scan(&left); err != nil || left {
		t.Errorf("the schema with the views is left: %t, %v", left, err)
	}
}
