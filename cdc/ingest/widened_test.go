package ingest

import (
	"context"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
)

// A column is added and written after the load has got the table's definition. Loaded rows replace those of the stream,
// so they must have the column.
func TestColumnAddedDuringALoad(t *testing.T) {
	db := devstack.Postgres(t)
	db.Exec("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t SELECT generate_series(1, 10)")
	d := newDeployment(t, db, "t")
	d.open()
	defer d.close()
	db.Exec("ALTER TABLE t ADD n int", "UPDATE t SET n = id")
	d.loader.Add(d.catalog...)
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- d.move(ctx) }()
	defer func() {
		stop()
		<-ended
	}()
	d.reach(db)
	var err error
	if d.catalog, err = LoadCatalog(ctx, d.cfg, d.schemas, d.cfg.Tables); err != nil {
		t.Fatal(err)
	}
	d.compare()
}
