package cdc_test

import (
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

func (s *source) signReader() *cdc.SignReader {
	s.t.Helper()
	r, err := cdc.OpenSignReader(s.t.Context(), s.cfg)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(r.Close)
	return r
}

func (s *source) readSigns(r *cdc.SignReader, signs ...*cdc.Sign) *cdc.Signs {
	s.t.Helper()
	now, err := r.Read(s.t.Context(), signs)
	if err != nil {
		s.t.Fatal(err)
	}
	return now
}

// signOf returns the sign that a watch has for a table now.
func (s *source) signOf(w *cdc.ShapeWatch, table string) *cdc.Sign {
	s.t.Helper()
	var oid uint32
	err := s.conn.QueryRow(s.t.Context(), `SELECT oid FROM pg_class WHERE relname = $1`, table).Scan(&oid)
	for read := true; read && err == nil; { // until only a change makes it read again
		_, read, err = w.Load(s.t.Context(), s.conn, s.cfg, []uint32{oid})
	}
	if err != nil {
		s.t.Fatal(err)
	}
	signs, _ := w.Signs()
	return signs[oid]
}

func TestSigns(t *testing.T) {
	t.Parallel()
	s := newSource(t, devstack.Postgres(t), `CREATE SCHEMA s; CREATE TYPE mood AS ENUM ('a');
		CREATE TABLE s.t (id int PRIMARY KEY, n int NOT NULL, m mood[]); CREATE TABLE other (id int PRIMARY KEY);
		CREATE TABLE p (id int PRIMARY KEY) PARTITION BY RANGE (id);
		CREATE TABLE middle PARTITION OF p DEFAULT PARTITION BY RANGE (id); CREATE TABLE leaf PARTITION OF middle DEFAULT;
		CREATE PUBLICATION lanternist FOR TABLE s.t, p`)
	r := s.signReader()
	var watch cdc.ShapeWatch
	for _, c := range []struct {
		table, sql string
		changes    bool
	}{
		{"t", "INSERT INTO s.t VALUES (1, 1)", false},
		{"t", "VACUUM (FREEZE, ANALYZE) s.t", false},
		{"t", "ALTER TABLE other ADD x int; ALTER PUBLICATION lanternist ADD TABLE other", false},
		{"t", "ALTER TABLE s.t ALTER n TYPE int USING n * 2", true},
		{"t", "ALTER TABLE s.t ADD x int", true},
		{"t", "ALTER TABLE s.t RENAME x TO y", true},
		{"t", "ALTER TABLE s.t DROP y", true},
		{"t", "ALTER TABLE s.t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (n)", true},
		{"t", "ALTER TYPE mood RENAME VALUE 'a' TO 'b'", true},
		{"t", "ALTER PUBLICATION lanternist DROP TABLE s.t; ALTER PUBLICATION lanternist ADD TABLE s.t", true},
		{"t", "ALTER PUBLICATION lanternist SET (publish = 'insert')", true},
		{"t", "ALTER PUBLICATION lanternist SET (publish = ''); ALTER PUBLICATION lanternist SET (publish = 'insert')", true},
		{"t", "CREATE TYPE pair AS (a int); ALTER TABLE s.t ADD p pair[]", true},
		{"t", "ALTER TYPE pair ADD ATTRIBUTE b int", true},
		{"t", "ALTER SCHEMA s RENAME TO z", true},
		{"t", "ALTER TABLE z.t RENAME TO u", true},
		{"u", "DROP TABLE z.u", true},
		{"p", "TRUNCATE leaf", true},
		{"p", "ALTER TABLE middle DETACH PARTITION leaf", true},
		{"p", "ALTER TABLE middle ATTACH PARTITION leaf DEFAULT", true},
	} {
		sign := s.signOf(&watch, c.table)
		if !s.readSigns(r, sign).Unchanged(sign) {
			t.Errorf("the sign differs before: %s", c.sql)
		}
		s.Exec(c.sql)
		if changed := !s.readSigns(r, sign).Unchanged(sign); changed != c.changes {
			t.Errorf("%s: changed is %t", c.sql, changed)
		}
	}
}

// TestSignsDuringAMigration reads a sign while its table is locked. The position must not count as settled, because the
// migration's commit could already be in the log.
func TestSignsDuringAMigration(t *testing.T) {
	t.Parallel()
	s := newSource(t, devstack.Postgres(t), `CREATE TABLE t (id int PRIMARY KEY)`)
	r, sign := s.signReader(), s.signOf(&cdc.ShapeWatch{}, "t")
	var xid uint64
	err := pgx.BeginFunc(t.Context(), s.conn, func(tx pgx.Tx) error {
		if _, err := tx.Exec(t.Context(), `ALTER TABLE t ADD x int`); err != nil {
			return err
		}
		err := tx.QueryRow(t.Context(), `SELECT pg_current_xact_id()::text::bigint`).Scan(&xid)
		for range 2 {
			if now := s.readSigns(r, sign); !now.Unchanged(sign) || !now.Running(xid) || now.Settled != 0 {
				t.Errorf("during transaction %d: %+v", xid, now)
			}
			s.Exec(`SELECT pg_current_xact_id()`) // the snapshot then lists the migration
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if now := s.readSigns(r, sign); now.Unchanged(sign) || now.Running(xid) {
		t.Errorf("after transaction %d: %+v", xid, now)
	}
}

// BenchmarkSigns measures the look at the four tables of a view.
func BenchmarkSigns(b *testing.B) {
	s := newSource(b, devstack.Postgres(b), `CREATE PUBLICATION lanternist`)
	var signs []*cdc.Sign
	for _, name := range []string{"a", "b", "c", "d"} {
		s.Exec(`CREATE TABLE `+name+` (id int PRIMARY KEY, a int, b int, c int, d int, e int, f int)`, `ALTER PUBLICATION lanternist ADD TABLE `+name)
		signs = append(signs, s.signOf(&cdc.ShapeWatch{}, name))
	}
	r, fastest := s.signReader(), time.Hour
	for b.Loop() {
		began := time.Now()
		s.readSigns(r, signs...)
		fastest = min(fastest, time.Since(began))
	}
	b.ReportMetric(float64(fastest), "ns/fastest")
}
