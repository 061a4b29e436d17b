package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/testing/devstack"
)

// TestInit runs init on databases like those of applications. It checks which tables are captured or left out, and what
// init prints about them.
func TestInit(t *testing.T) {
	if testing.Short() {
		t.Skip("needs real services; run without -short")
	}
	db := devstack.Postgres(t)
	t.Setenv("DATABASE_URL", db.URL())
	t.Setenv("REDIS_URL", "redis://:hunter2@localhost:1")
	if _, err := db.Conn(t.Context()).Exec(t.Context(), `
		CREATE TABLE users (id int PRIMARY KEY, email text, encrypted_password text, reset_password_token text, otp_secret text, "twoFactorSecret" text, passenger_id int);
		CREATE TABLE "weird.name" (id int PRIMARY KEY, "GenreId" int REFERENCES users, access_token text);
		CREATE TABLE schema_migrations (version text PRIMARY KEY);
		CREATE TABLE log (at timestamptz);
		CREATE TABLE deferred (id int PRIMARY KEY DEFERRABLE);
		CREATE TABLE from_extension (id int PRIMARY KEY);
		ALTER EXTENSION plpgsql ADD TABLE from_extension`); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	code, stdout, stderr := lanternist("init", "--dir", dir, "--elasticsearch", "http://localhost:9200")
	if code != exitOK {
		t.Fatalf("exit code %d\n%s", code, stderr)
	}
	for _, want := range []string{
		"public.schema_migrations: it belongs to a migration tool",
		"public.from_extension: it belongs to the extension plpgsql",
		"public.log: it has no primary key",
		"public.deferred: ",
		"public.users: encrypted_password, reset_password_token, otp_secret, twoFactorSecret\n",
		"public.weird.name: access_token\n",
		"remove the # before it",
	} {
		if !strings.Contains(stdout, want) {
			t.Errorf("the output has no %q:\n%s", want, stdout)
		}
	}
	cfg, err := config.Load(filepath.Join(dir, "lanternist.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	name := strings.TrimPrefix(cfg.Source.Slot, "lanternist_")
	if !strings.Contains(db.URL(), "/"+name) || cfg.Elasticsearch.Prefix != name+"-" || cfg.Redis.URL.Reveal() != "redis://:hunter2@localhost:1" {
		t.Errorf("slot %s, prefix %s, Redis %s", cfg.Source.Slot, cfg.Elasticsearch.Prefix, cfg.Redis.URL)
	}
	excluded := []string{
		"public.users.encrypted_password", "public.users.reset_password_token", "public.users.otp_secret", "public.users.twoFactorSecret",
		`public."weird.name".access_token`,
	}
	if !slices.Equal(cfg.Source.ExcludeColumns, excluded) {
		t.Errorf("excluded are %q, want %q", cfg.Source.ExcludeColumns, excluded)
	}
	text, err := os.ReadFile(filepath.Join(dir, "lanternist.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(text), "hunter2") {
		t.Errorf("the configuration has the password of Redis:\n%s", text)
	}
	if code, stdout, _ := lanternist("check", "--config", filepath.Join(dir, "lanternist.yaml")); strings.Contains(stdout, "source: ") || strings.Contains(stdout, "views: ") {
		t.Errorf("check refuses what init wrote: exit code %d\n%s", code, stdout)
	}
	if code, _, stderr := lanternist("init", "--dir", t.TempDir(), "--redis", "redis://:s3cret@localhost"); code != exitBadInput || !strings.Contains(stderr, "REDIS_URL") || strings.Contains(stderr, "s3cret") {
		t.Errorf("a password on the command line: exit code %d\n%s", code, stderr)
	}
	if code, stdout, stderr := lanternist("init", "--dir", t.TempDir(), "--tables", "public.*,public.schema_migrations"); code != exitOK || !strings.Contains(stdout, "schema_migrations.yaml") {
		t.Errorf("a table that is named is left out: exit code %d\n%s%s", code, stdout, stderr)
	}
}

func TestInitRefusesAPooler(t *testing.T) {
	db := devstack.Postgres(t)
	db.Exec("CREATE TABLE t (id int PRIMARY KEY)")
	pooled, dir := devstack.PgBouncer(t, db.URL(), "transaction"), t.TempDir()
	if code, _, stderr := lanternist("init", "--url", pooled, "--dir", dir); code != exitBadInput || !strings.Contains(stderr, "pooler") {
		t.Errorf("exit code %d\n%s", code, stderr)
	}
	if files, err := os.ReadDir(dir); err != nil || len(files) > 0 {
		t.Errorf("init has written %v: %v", files, err)
	}
	application, err := pgx.Connect(t.Context(), pooled)
	if err != nil {
		t.Fatal(err)
	}
	defer application.Close(t.Context())
	var left int
	err = application.QueryRow(t.Context(), `SELECT (SELECT count(*) FROM t) + (SELECT count(*) FROM pg_prepared_statements) +
		(SELECT count(*) FROM pg_settings WHERE source = 'session')`, pgx.QueryExecModeSimpleProtocol).Scan(&left)
	if err != nil || left > 0 {
		t.Errorf("the application's connection has %d settings and prepared statements: %v", left, err)
	}
}

func TestInitExplainsANamedTableWithoutAView(t *testing.T) {
	db := devstack.Postgres(t)
	t.Setenv("DATABASE_URL", db.URL())
	db.Exec(`CREATE TABLE customers (id int PRIMARY KEY, name text);
		CREATE TABLE orders (id int PRIMARY KEY, customer_id int REFERENCES customers);
		CREATE TABLE addresses (id int PRIMARY KEY, customer_id int REFERENCES customers, street text, email text)`)
	dir := t.TempDir()
	got := runInit(t, dir, "--tables", "orders,customers,addresses")
	for _, want := range []string{"public.orders: a list in the view customers\n", "public.addresses: a commented-out list in the view customers\n"} {
		if !strings.Contains(got.stdout, want) || len(got.views) != 1 {
			t.Errorf("%d views; want one, and %q:\n%s", len(got.views), want, got.stdout)
		}
	}
	_, flags, _ := strings.Cut(got.stdout, "To give each a view: lanternist init --force --dir "+commandArgument(dir))
	flags, _, _ = strings.Cut(flags, "\n")
	if got = runInit(t, dir, strings.Fields("--force"+flags)...); len(got.views) != 3 || strings.Contains(got.stdout, "without a view") {
		t.Errorf("with%s:\n%s", flags, got.stdout)
	}
	if got = runInit(t, t.TempDir()); strings.Contains(got.stdout, "without a view") {
		t.Errorf("without --tables:\n%s", got.stdout)
	}
}
