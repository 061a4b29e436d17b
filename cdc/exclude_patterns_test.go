package cdc_test

import (
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

func tenantWithUsers(name string) string {
	return fmt.Sprintf(`CREATE SCHEMA %[1]s; CREATE TYPE %[1]s.role AS ENUM ('x');
		CREATE TABLE %[1]s.users (id int PRIMARY KEY, role %[1]s.role, password text)`, name)
}

func excludingInTenants(t *testing.T, entry string, schema ...string) *source {
	t.Helper()
	s := newSource(t, devstack.Postgres(t), schema...)
	s.cfg.Tables, s.cfg.ExcludeColumns, s.cfg.Columns = []string{"*.*"}, []string{entry}, &cdc.ColumnMemory{}
	return s
}

func TestExcludedPatternCoversLaterTenants(t *testing.T) {
	s := excludingInTenants(t, "t_*.users.password", tenantWithUsers("t_a"), `CREATE TABLE users (id int PRIMARY KEY, password text)`,
		`CREATE PUBLICATION lanternist FOR ALL TABLES WITH (publish_via_partition_root = true)`)
	s.setup()
	s.captured()
	// Neither tenant is a copy, and the second one is gone before the stream is read.
	for _, tenant := range []string{"t_b", "t_c"} {
		s.Exec(`CREATE SCHEMA `+tenant, `CREATE TABLE `+tenant+`.users (id bigint PRIMARY KEY, password text)`,
			`INSERT INTO `+tenant+`.users VALUES (1, 'SECRET')`)
	}
	s.Exec(`DROP SCHEMA t_c CASCADE`, `INSERT INTO t_a.users VALUES (2, 'x', 'SECRET')`, `INSERT INTO users VALUES (3, 'open')`)
	if got, want := s.drain(&versionedRegistrar{}), "[I users {1}] [I users {1}] [I users {2,x}] [I users {3,open}]"; got != want {
		t.Errorf("streamed %s, want %s", got, want)
	}
	s.Exec(`ALTER TABLE t_a.users RENAME password TO hash`, `ALTER TABLE t_a.users RENAME TO people`, `ALTER SCHEMA t_b RENAME TO z`)
	s.expectColumns("users(id,password) people(id,role) users(id)")
	s.Exec(`CREATE SCHEMA t_d`, `CREATE TABLE t_d.people (id int PRIMARY KEY, hash text)`)
	s.expectColumns("users(id,password) people(id,role) people(id) users(id)")
	expectProblems(t, s.checkExclusions(), "exclude-renamed replace the entry by t_*.people.hash")
}

func TestExcludedPatternIsChecked(t *testing.T) {
	s := excludingInTenants(t, "", tenantWithUsers("t_a"), tenantWithUsers("t_b"), `ALTER TABLE t_b.users ADD pin text`)
	for entry, want := range map[string][]string{
		"t_*.users.password":        nil,
		"t_*.users.pin if exists":   nil,
		"t_*.users.pin":             {"exclude-partial t_a.users"},
		"t_*.users.pasword":         {`exclude-missing did you mean "password"`},
		"x_*.users.password":        {"exclude-missing no schema like x_*"},
		"t_*.users.id":              {"exclude-key t_a.users.id"},
		"t_a.users.pass* if exists": {"exclude-pattern only the schema"},
		"t_*.u*.password if exists": {"exclude-pattern only the schema"},
	} {
		s.cfg.ExcludeColumns = []string{entry}
		expectProblems(t, s.checkExclusions(), want...)
	}
}

func TestCopyWithTypesOfItsOwnSchema(t *testing.T) {
	s := excludingInTenants(t, "t_a.users.password", tenantWithUsers("t_a"), tenantWithUsers("t_b"))
	s.expectColumns("users(id,role) users(id,role)")
}
