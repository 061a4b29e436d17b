package cdc

import (
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/devstack"
)

// The check follows each range of each table, so a scan of the catalog would make a load quadratic.
func TestIntactScansNoCatalog(t *testing.T) {
	db, ctx := devstack.Postgres(t), t.Context()
	db.Exec(`CREATE TABLE t (id int PRIMARY KEY)`)
	conn := db.Conn(ctx)
	if _, err := conn.Exec(ctx, `BEGIN`); err != nil {
		t.Fatal(err)
	}
	var schema row.Schema
	scans := func() (n int) {
		if err := conn.QueryRow(ctx, `SELECT 't'::regclass::oid, pg_stat_get_xact_numscans('pg_class'::regclass)`).Scan(&schema.OID, &n); err != nil {
			t.Fatal(err)
		}
		return n
	}
	before := scans()
	if err := intact(ctx, conn, &schema); err != nil {
		t.Fatal(err)
	}
	if n := scans() - before; n != 0 {
		t.Errorf("%d scans of pg_class", n)
	}
}
