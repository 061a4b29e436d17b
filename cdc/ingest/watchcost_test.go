package ingest

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/test/devstack"
)

// shapeReads counts the reads of stored shapes.
type shapeReads struct {
	control.Store
	count atomic.Int64
}

func (s *shapeReads) Get(ctx context.Context, key string) ([]byte, bool, error) {
	if strings.HasPrefix(key, keyShape) {
		s.count.Add(1)
	}
	return s.Store.Get(ctx, key)
}

// With the state in the source, each read is a query there.
func TestWatchReadsStoredShapesOnce(t *testing.T) {
	db := devstack.Postgres(t)
	db.Exec(`CREATE TABLE t (id int PRIMARY KEY)`)
	d := newDeployment(t, db, "public.t")
	d.open()
	defer d.close()
	reads := &shapeReads{Store: d.control}
	d.pump.control = reads
	tables := d.openTables()
	d.catalog = nil
	defer d.begin()()
	d.must(tables.Start(t.Context()))
	d.equal(db, tables)
	reads.count.Store(0)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	checks := 0
	err := tables.Watch(ctx, WatchConfig{Every: time.Millisecond, Changed: func([]TableState) {
		if checks++; checks == 10 {
			cancel()
		}
	}})
	if checks < 10 || reads.count.Load() > 1 {
		t.Errorf("%d reads in %d checks: %v", reads.count.Load(), checks, err)
	}
}
