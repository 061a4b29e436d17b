package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/testing/devstack"
)

func TestInitAndCheckAgreeOnSecretsOfTenants(t *testing.T) {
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
	cfg, err := config.Load(file)
	if err != nil {
		t.Fatal(err)
	}
	if got := cfg.Source.ExcludeColumns; !slices.Equal(got, []string{"t_*.users.password"}) {
		t.Errorf("excluded: %v", got)
	}
	db.Exec(`ALTER TABLE t_b.users ADD totp_secret text`)
	code, stdout, _ := lanternist("check", "--config", file)
	if code != exitOK || !strings.Contains(stdout, "t_*.users.totp_secret") || strings.Contains(stdout, "users.password") {
		t.Errorf("exit code %d:\n%s", code, stdout)
	}
}
