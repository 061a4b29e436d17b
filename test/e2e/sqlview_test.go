package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// The daemon, which writes through a pooler here, repairs what an application's tools do to the SQL view.
func TestSQLViewIsRepaired(t *testing.T) {
	testplan.Subject(t, "views/documents")
	t.Parallel()
	db := devstack.Postgres(t)
	db.Exec(`CREATE TABLE parcels (id int PRIMARY KEY, qty int)`, `INSERT INTO parcels VALUES (1, 2)`)
	const view = "view: parcels\nfrom: public.parcels\nfields: {id: , qty: %s}\npostgres: {}\n"
	in := install(t, options{
		database: db, tables: []string{"public.parcels"}, views: map[string][]byte{"parcels": fmt.Appendf(nil, view, "")},
		more: "postgres: {url: \"${POOLED_URL}\"}\n",
	})
	in.environment = append(in.environment, "POOLED_URL="+devstack.PgBouncer(t, db.URL(), "transaction"))
	conn := db.Conn(t.Context())
	shows := func(relation, want string) {
		t.Helper()
		devstack.Eventually(t, time.Minute, func() error {
			var got string
			if err := conn.QueryRow(t.Context(), "SELECT qty::text FROM "+relation).Scan(&got); err != nil || got != want {
				return errors.Join(fmt.Errorf("%s has %q, want %q", relation, got, want), err)
			}
			return nil
		})
	}
	d := in.start()
	d.ready()
	d.stop()
	db.Exec(`DROP VIEW lanternist_views.parcels`)
	in.start().ready()
	shows("lanternist_views.parcels", "2")

	db.Exec(`CREATE VIEW report AS SELECT qty FROM lanternist_views.parcels`,
		`TRUNCATE parcels, lanternist_views._generations, lanternist_views._writers, lanternist_views._parcels_1`, `INSERT INTO parcels VALUES (1, 3)`)
	shows("report", "3")
	if a, err := in.readAfter("/v1/views/parcels/1", in.position(), fromSink); err != nil || a.status != http.StatusOK {
		t.Fatalf("read after the truncation: %v, %d %s", err, a.status, a.body)
	}

	in.put("parcels", fmt.Sprintf(view, "{as: keyword}"))
	in.want(t, 0, "", "apply", "--wait")
	shows("report", "3")
	in.want(t, 0, "column qty_2 has all values", "status")

	in.put("parcels", "view: boxes\nfrom: public.parcels\nfields: [id]\npostgres: {}\n")
	in.want(t, 0, "may stay with its old rows: view public.report depends on", "apply", "--dry-run")
}
