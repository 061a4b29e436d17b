package pgstate

import (
	"bytes"
	"errors"
	"fmt"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/journaltest"
)

// TestLog runs the suite with tables of about ten entries. All logs of a test have the same term, so that a second
// writer is refused without the help of the fence.
func TestLog(t *testing.T) {
	t.Parallel()
	url := devstack.Postgres(t).URL()
	var homes sync.Map
	journaltest.Run(t, func(t *testing.T, home string) (journal.Log, error) {
		if _, ok := homes.Load(home); !ok {
			s := open(t, url, newSchema())
			take(t, s)
			homes.Store(home, s)
		}
		s, _ := homes.Load(home)
		l := s.(*State).newLog(func() cluster.Duty { return cluster.Duty{Name: cluster.Source, Term: 1} })
		l.segmentBytes = 16 << 10
		return l, nil
	})
}

func tables(t *testing.T, db *devstack.Database) (n int) {
	t.Helper()
	check(t, db.Conn(t.Context()).QueryRow(t.Context(), `SELECT count(*) FROM pg_tables WHERE tablename ~ '^journal_'`).Scan(&n))
	return n
}

func TestTrimDropsTables(t *testing.T) {
	t.Parallel()
	ctx, db := t.Context(), devstack.Postgres(t)
	s := open(t, db.URL(), `Odd "name" @#`)
	l, reader := s.newLog(take(t, s)), s.newLog(cluster.ReadOnly)
	l.segmentBytes = 1
	fill(t, l, 1, 5)
	if _, err := reader.Read(ctx, 1); err != nil {
		t.Fatal(err)
	}

	dump := db.Conn(ctx)
	_, err := dump.Exec(ctx, s.sql.in(`BEGIN; SELECT FROM @.journal_2`))
	check(t, err)
	check(t, l.Trim(ctx, 4))
	if first, last, err := reader.Bounds(ctx); first != 4 || last != 5 || err != nil || tables(t, db) != 4 {
		t.Fatalf("while a table is locked: bounds %d-%d, %v, %d tables", first, last, err, tables(t, db))
	}
	_, err = dump.Exec(ctx, `COMMIT`)
	check(t, err)
	check(t, l.Trim(ctx, 4))
	if _, err := reader.Read(ctx, 2); !errors.Is(err, journal.ErrNotFound) || tables(t, db) != 2 {
		t.Fatalf("after the next trim: %v, %d tables", err, tables(t, db))
	}

	check(t, l.Clear(ctx))
	fill(t, l, 2, 2)
	if first, last, err := reader.Bounds(ctx); first != 2 || last != 2 || err != nil {
		t.Fatalf("after Clear: bounds %d-%d, %v", first, last, err)
	}
	if size, err := reader.Size(ctx); size == 0 || err != nil {
		t.Fatalf("size %d, %v", size, err)
	}
	check(t, s.Remove(ctx))
	if _, err := Open(ctx, Config{URL: db.URL(), Schema: s.schema, Existing: true}, quiet); !errors.Is(err, ErrNoState) || tables(t, db) != 0 {
		t.Fatalf("after Remove: %v, %d tables", err, tables(t, db))
	}
}

func TestManyEntries(t *testing.T) {
	t.Parallel()
	ctx, db := t.Context(), devstack.Postgres(t)
	s := open(t, db.URL(), "")
	l := s.newLog(take(t, s))
	var entries [][]byte
	for i := range uint64(1500) {
		entries = append(entries, journaltest.Entry(i))
	}
	entries[3] = bytes.Repeat([]byte("compressible"), 50_000)
	entries[20] = make([]byte, pieceBytes+1)
	check(t, l.AppendMany(ctx, 7, entries))
	for i := 0; i < len(entries); {
		some, err := l.ReadMany(ctx, uint64(7+i))
		check(t, err)
		for _, entry := range some {
			if !bytes.Equal(entry, entries[i]) {
				t.Fatalf("entry %d differs", 7+i)
			}
			i++
		}
	}
	var method string
	check(t, db.Conn(ctx).QueryRow(ctx, `SELECT pg_column_compression(entry) FROM lanternist_state.journal_7 WHERE sequence = 10`).Scan(&method))
	if method != "lz4" {
		t.Errorf("compressed with %s", method)
	}
}

func TestLostRows(t *testing.T) {
	t.Parallel()
	ctx, db := t.Context(), devstack.Postgres(t)
	s := open(t, db.URL(), "")
	l := s.newLog(take(t, s))
	fill(t, l, 1, 5)
	db.Exec(`DELETE FROM lanternist_state.journal_1 WHERE sequence IN (2, 5)`)
	if _, err := l.Read(ctx, 2); !errors.Is(err, journal.ErrCorrupt) {
		t.Errorf("read of a missing entry: %v", err)
	}
	if err := l.Append(ctx, 6, []byte("after a hole")); !errors.Is(err, journal.ErrBehind) {
		t.Errorf("append after a lost commit: %v", err)
	}
}

func TestListInPages(t *testing.T) {
	t.Parallel()
	s := open(t, devstack.Postgres(t).URL(), "")
	kv := controlOf(s, take(t, s))
	ops := make([]control.Op, 2*pageKeys)
	for i := range ops {
		ops[i] = control.Op{Key: fmt.Sprintf("k/%05d", i), Value: []byte{byte(i)}}
	}
	ops[5].Value, ops[len(ops)-2].Value = make([]byte, pageBytes), make([]byte, pageBytes)
	check(t, control.Apply(t.Context(), kv, ops...))
	values, keys := 0, 0
	check(t, kv.List(t.Context(), "k/", func(key string, value []byte) error {
		if key != ops[values].Key || !bytes.Equal(value, ops[values].Value) {
			t.Fatalf("entry %d is %s", values, key)
		}
		values++
		return nil
	}))
	check(t, control.ListKeys(t.Context(), kv, "", func(string) error { keys++; return nil }))
	if values != len(ops) || keys != len(ops) {
		t.Errorf("listed %d values and %d keys of %d", values, keys, len(ops))
	}
}

func BenchmarkAppend(b *testing.B) {
	s := open(b, devstack.Postgres(b).URL(), "")
	l, entry := s.newLog(take(b, s)), make([]byte, 450)
	for sequence := uint64(1); b.Loop(); sequence++ {
		check(b, l.Append(b.Context(), sequence, entry))
	}
}
