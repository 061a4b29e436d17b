package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
)

func TestSecretsOfTenantsNeedNoEntry(t *testing.T) {
	if testing.Short() {
		t.Skip("needs real services; run without -short")
	}
	db := devstack.Postgres(t)
	t.Setenv("DATABASE_URL", db.URL())
	db.Exec(`CREATE SCHEMA t_a; CREATE TABLE t_a.users (id int PRIMARY KEY, password text);
		CREATE SCHEMA t_b; CREATE TABLE t_b.users (LIKE t_a.users INCLUDING ALL)`)
	file := filepath.Join(t.TempDir(), "lanternist.yaml")
	if code, _, stderr := lanternist("init", "--dir", filepath.Dir(file), "--tables", "t_*.*"); code != exitOK {
		t.Fatal(stderr)
	}
	db.Exec(`ALTER TABLE t_b.users ADD totp_secret text`)
	code, stdout, _ := lanternist("check", "--config", file)
	if code != exitOK || strings.Contains(stdout, "totp_secret") || strings.Contains(stdout, "users.password") {
		t.Errorf("exit code %d:\n%s", code, stdout)
	}
}
