package cdc_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/devstack"
)

// versionedRegistrar is a registrar that also returns the earlier definitions, as the registry does.
type versionedRegistrar struct{ registrar }

func (r *versionedRegistrar) Versions(oid uint32) []*row.Schema {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.given), func(s *row.Schema) bool { return s.OID != oid })
}

// captured returns the definitions that the source's configuration captures.
func (s *source) captured() []*row.Schema {
	s.t.Helper()
	tables, err := cdc.LoadCaptured(s.t.Context(), s.conn, s.cfg, s.cfg.Tables)
	if err != nil {
		s.t.Fatalf("LoadCaptured: %v", err)
	}
	return tables
}

// restart replaces the source's memory by one that is read from its stored form.
func (s *source) restart() {
	s.t.Helper()
	var stored []byte
	err := s.cfg.Columns.SaveWith(s.t.Context(), func(_ context.Context, state []byte) error { stored = state; return nil })
	if err == nil && stored != nil { // else it has not changed since the last restart
		s.cfg.Columns, err = cdc.ReadColumnMemory(stored)
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// drain reads all that the slot has, and returns the changes.
func (s *source) drain(schemas cdc.SchemaRegistrar) string {
	s.t.Helper()
	reader, err := cdc.NewReader(s.cfg, schemas, testLog(s.t))
	if err != nil {
		s.t.Fatal(err)
	}
	s.Exec(`SELECT pg_logical_emit_message(true, 'end', '')`)
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	var changes []string
	ended := false
	err = reader.Run(ctx, cdc.Start{}, func(_ context.Context, d *cdc.Delivery) error {
		for _, tx := range d.Transactions {
			if ended = tx.Changes[0].Prefix == "end"; ended {
				return errStop
			}
			changes = append(changes, say(tx))
		}
		return nil
	})
	if !ended {
		s.t.Fatalf("after %v: %v", changes, err)
	}
	return strings.Join(changes, " ")
}

const users = `CREATE TABLE users (id int PRIMARY KEY, nick text, password text, bio text)`

// Each migration happens while no reader runs, so the stream is behind the catalog.
func TestExcludedColumnIsNeitherStreamedNorCopied(t *testing.T) {
	const insert = `INSERT INTO users VALUES (1, 'a', 'SECRET', 'b')`
	const partitioned = users + ` PARTITION BY RANGE (id); CREATE TABLE low PARTITION OF users FOR VALUES FROM (0) TO (10)`
	for _, c := range []struct {
		name, create string
		migration    []string
		entries      []string // after the migration, if they change
		stream, copy string
	}{
		{name: "whole old rows and TOAST", create: users + `; ALTER TABLE users REPLICA IDENTITY FULL, ALTER password SET STORAGE EXTERNAL`,
			migration: []string{`INSERT INTO users VALUES (1, 'a', repeat('SECRET', 2000), 'b')`, `UPDATE users SET nick = 'c'`, `DELETE FROM users`},
			stream:    "[I users {1,a,b}] [U users {1,a,b}-> {1,c,b}] [D users {1,c,b}->]"},
		{name: "renamed twice", migration: []string{`ALTER TABLE users RENAME password TO x`, insert, `ALTER TABLE users RENAME x TO y`, `UPDATE users SET bio = 'c'`},
			stream: "[I users {1,a,b}] [U users {1,a,c}]", copy: "users{1,a,c}"},
		{name: "renamed and dropped", migration: []string{`ALTER TABLE users RENAME password TO x`, insert, `ALTER TABLE users DROP x`, `UPDATE users SET bio = 'c'`},
			stream: "[I users {1,a,b}] [U users {1,a,c}]", copy: "users{1,a,c}"},
		{name: "under the name of a dropped column", migration: []string{`ALTER TABLE users DROP nick`, `ALTER TABLE users RENAME password TO nick`,
			`INSERT INTO users VALUES (1, 'SECRET', 'b')`, `ALTER TABLE users RENAME nick TO y`}, stream: "[I users {1,b}]", copy: "users{1,b}"},
		{name: "under the name of a later column", migration: []string{`ALTER TABLE users RENAME password TO x`, insert, `ALTER TABLE users RENAME x TO y`, `ALTER TABLE users ADD x text`},
			stream: "[I users {1,a,b}]", copy: "users{1,a,b,NULL}"},
		{name: "replaced", migration: []string{`ALTER TABLE users RENAME password TO old`, `ALTER TABLE users ADD password text DEFAULT 'SECRET'`, insert},
			stream: "[I users {1,a,b}]", copy: "users{1,a,b}"},
		{name: "other columns change", migration: []string{insert, `ALTER TABLE users ADD age int`, `UPDATE users SET age = 3`, `ALTER TABLE users RENAME age TO years`, `ALTER TABLE users DROP nick`},
			stream: "[I users {1,a,b}] [U users {1,a,b,3}]", copy: "users{1,b,3}"},
		{name: "table renamed", migration: []string{`ALTER TABLE users RENAME TO people`, `ALTER TABLE people RENAME password TO x`, `INSERT INTO people VALUES (1, 'a', 'SECRET', 'b')`},
			stream: "[I people {1,a,b}]", copy: "people{1,a,b}"},
		{name: "table replaced by a copy", migration: []string{`CREATE TABLE next (LIKE users INCLUDING ALL)`, `INSERT INTO next VALUES (1, 'a', 'SECRET', 'b')`, `DROP TABLE users`, `ALTER TABLE next RENAME TO users`},
			stream: "[I next {1,a,b}]", copy: "users{1,a,b}"},
		{name: "partition detached", create: partitioned, migration: []string{insert, `ALTER TABLE users DETACH PARTITION low`, `UPDATE low SET bio = 'c'`},
			stream: "[I users {1,a,b}] [U low {1,a,c}]", copy: "low{1,a,c}"},
		{name: "attached", migration: []string{`CREATE TABLE everyone (LIKE users INCLUDING ALL) PARTITION BY RANGE (id)`, `ALTER TABLE everyone ATTACH PARTITION users DEFAULT`, insert},
			stream: "[I everyone {1,a,b}]", copy: "everyone{1,a,b}"},
		{name: "dropped with its entry", migration: []string{insert, `ALTER TABLE users DROP password`}, entries: []string{},
			stream: "[I users {1,a,b}]", copy: "users{1,a,b}"},
		{name: "renamed with its entry", migration: []string{insert, `ALTER TABLE users RENAME password TO x`}, entries: []string{"public.users.x"},
			stream: "[I users {1,a,b}]", copy: "users{1,a,b}"},
		{name: "entry removed", migration: []string{insert}, entries: []string{}, stream: "[I users {1,a,SECRET,b}]", copy: "users{1,a,SECRET,b}"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			if c.create == "" {
				c.create = users
			}
			s := newSource(t, devstack.Postgres(t), c.create, `CREATE PUBLICATION lanternist FOR ALL TABLES WITH (publish_via_partition_root = true)`)
			s.cfg.ExcludeColumns, s.cfg.Columns = []string{"public.users.password"}, &cdc.ColumnMemory{}
			s.setup()
			schemas := &versionedRegistrar{}
			if _, err := schemas.Register(t.Context(), s.captured()[0]); err != nil {
				t.Fatal(err)
			}
			s.Exec(c.migration...)
			if s.restart(); c.entries != nil {
				s.cfg.ExcludeColumns = c.entries
			}
			if got := s.drain(schemas); got != c.stream {
				t.Errorf("streamed %s, want %s", got, c.stream)
			}
			copied, session := "", s.session()
			for _, table := range s.captured() {
				for _, r := range copyAll(t, session, table, []cdc.Range{{}}) {
					copied += table.Name + sayRow(r)
				}
			}
			if copied != c.copy {
				t.Errorf("copied %s, want %s", copied, c.copy)
			}
		})
	}
}

func TestExcludedColumnThatBecomesPartOfTheKey(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), users)
	s.cfg.ExcludeColumns = []string{"public.users.password"}
	s.setup()
	s.Exec(`ALTER TABLE users DROP CONSTRAINT users_pkey, ADD PRIMARY KEY (id, password)`, `INSERT INTO users VALUES (1, 'a', 'SECRET', 'b')`)
	st := s.follow(cdc.Start{})
	all := st.transactions(1)
	expect(t, all, "[I users {1,a,b}]")
	if key := all[0].Changes[0].Schema.Key; len(key) > 0 {
		t.Errorf("columns %v are taken for the key", key)
	}
	report, err := cdc.PreflightTables(t.Context(), s.cfg, s.cfg.Tables)
	if err != nil {
		t.Fatal(err)
	}
	expectProblems(t, report, "exclude-key no primary key without the columns of source.exclude_columns (password)")
}

func TestCheckExclusions(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), users, `CREATE SCHEMA other; CREATE TABLE other.tokens (token text PRIMARY KEY); CREATE VIEW names AS SELECT nick FROM users`)
	check := func(ok bool, want ...string) {
		t.Helper()
		report, err := cdc.CheckExclusions(t.Context(), s.cfg)
		if err != nil {
			t.Fatal(err)
		}
		if expectProblems(t, report, want...); report.OK() != ok {
			t.Errorf("%v: OK is %v", s.cfg.ExcludeColumns, !ok)
		}
	}
	s.cfg.ExcludeColumns = []string{"public.users.pasword", "public.user.password", "public.users.id", "public.names.nick"}
	check(false, `exclude-missing (did you mean "password"?)`, `exclude-missing (did you mean "public.users"?)`, "exclude-key public.users.id", "exclude-missing not a table")

	s.cfg.ExcludeColumns = []string{"public.users.password", "public.users.bio", "public.users.totp if exists", "other.tokens.token"}
	s.cfg.Columns = &cdc.ColumnMemory{}
	check(true)
	s.captured()
	s.Exec(`ALTER TABLE users DROP bio`, `ALTER TABLE users RENAME password TO hash`, `ALTER TABLE users ADD totp text`)
	check(true, "exclude-renamed is now public.users.hash", "exclude-dropped public.users.bio")
	if got := s.captured()[0]; len(got.Columns) != 2 {
		t.Errorf("captured: %s", describeSchema(got))
	}
}

// The stored form must stay readable.
func TestColumnMemoryOfFormat1(t *testing.T) {
	const stored = `{"format":1,"excluded":{"public.users.password":[{"table":7,"number":3,"names":["password","hash"]}]},` +
		`"lists":{"8":{"table":"public.t","numbers":[1],"names":["id"]}}}`
	memory, err := cdc.ReadColumnMemory([]byte(stored))
	if err != nil {
		t.Fatal(err)
	}
	err = memory.SaveWith(t.Context(), func(_ context.Context, state []byte) error {
		t.Errorf("it is written again as %s", state)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := cdc.ReadColumnMemory([]byte(`{"format":2}`)); err == nil {
		t.Error("a newer format is read")
	}
}
