package ingest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestShapeOfFormat1CausesNoLoad(t *testing.T) {
	const stored = `{"definition":{"oid":16385,"namespace":"public","name":"t"},"kind":"p","file":0,"attributes":"9a",` +
		`"published":16400,"options":"insert update delete truncate root","partitions":{"16390":16391}}`
	was, err := decodeShape([]byte(stored))
	if err != nil || !was.Sends() || was.Partitions[16390] != 16391 {
		t.Fatalf("got %+v, %v", was, err)
	}
	now := *was
	now.Attachments = map[uint32]uint32{16390: 740}
	if found, err := cdc.FindRewrite(t.Context(), nil, was, &now); found.Why != "" || err != nil {
		t.Errorf("the table counts as changed: %q, %v", found.Why, err)
	}
	if _, err := decodeShape([]byte(`{"format":4}`)); err == nil {
		t.Error("a newer format is accepted")
	}
}

func TestShapeOfFormat2(t *testing.T) {
	was, err := decodeShape([]byte(`{"format":2,"definition":{"oid":16385,"namespace":"public","name":"t"},"kind":"p","attributes":"9a",` +
		`"published":16400,"options":"insert update delete truncate root","partitions":{"16390":16390},"attachments":{"16390":740}}`))
	if err != nil {
		t.Fatal(err)
	}
	now, w := *was, &watcher{}
	now.Written, now.OptionsWritten, now.PartitionColumn = map[int16]uint32{1: 739}, 741, 1
	now.Bounds = map[uint32]string{16390: "FOR VALUES FROM (1) TO (9)"}
	if task, err := w.missed(t.Context(), was, &now); task.Why != "" || err != nil {
		t.Errorf("the table counts as changed: %q, %v", task.Why, err)
	}
	now.Partitions, now.Attachments, now.Bounds = nil, nil, nil
	if task, err := w.missed(t.Context(), was, &now); task.Why == "" || task.Scope != nil || err != nil {
		t.Errorf("a dropped partition without stored bounds: %+v, %v", task, err)
	}
}

func TestPartitionsThatAreNotSent(t *testing.T) {
	db := devstack.Postgres(t)
	db.Exec(`CREATE TABLE t (id int PRIMARY KEY) PARTITION BY RANGE (id)`)
	d := newDeployment(t, db, "public.t")
	await, end := d.watch(db)
	defer end()

	const fix = "ALTER TABLE public.t1 SET LOGGED;"
	db.Exec(`CREATE UNLOGGED TABLE t1 PARTITION OF t DEFAULT`, `INSERT INTO t VALUES (1)`)
	await("public.t", func(s TableState) bool { return strings.Contains(s.Problem, fix) })
	report, err := cdc.Preflight(t.Context(), d.cfg)
	d.must(err)
	if found := fmt.Sprint(report.Problems); !strings.Contains(found, "public.t1 is unlogged") {
		t.Errorf("the partition is not named: %s", found)
	}
	db.Exec(fix)
	await("public.t", func(s TableState) bool { return s.Problem == "" })
	devstack.Eventually(t, time.Minute, func() error { return d.differs(db, "public.t") })

	db.Exec(`ALTER PUBLICATION ` + db.Name() + ` SET (publish_via_partition_root = false)`)
	await("public.t", func(s TableState) bool { return strings.Contains(s.Problem, "publish_via_partition_root = true") })
}
