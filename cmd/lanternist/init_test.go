package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/test/devstack"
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

func TestInitWritesAViewOfEachNamedTable(t *testing.T) {
	db := devstack.Postgres(t)
	t.Setenv("DATABASE_URL", db.URL())
	db.Exec(`CREATE TABLE customers (id int PRIMARY KEY, name text);
		CREATE TABLE orders (id int PRIMARY KEY, customer_id int REFERENCES customers)`)
	runInit(t, t.TempDir(), "--tables", "orders,customers").want(t, "orders customers", "customers orders")
	got := runInit(t, t.TempDir())
	if got.want(t, "customers orders", "customers"); !strings.Contains(got.stdout, "name it in --tables") {
		t.Errorf("without --tables:\n%s", got.stdout)
	}
}

func TestInitGuessesObjectsFilesAndCodes(t *testing.T) {
	db := devstack.Postgres(t)
	t.Setenv("DATABASE_URL", db.URL())
	db.Exec(`CREATE TABLE "DocumentData" (id int PRIMARY KEY, data text, "initialData" text);
		CREATE TABLE ticket_status (id int PRIMARY KEY, name text, parent int REFERENCES ticket_status);
		CREATE TABLE tickets (id int PRIMARY KEY, status_id int REFERENCES ticket_status);
		CREATE TABLE documents (id int PRIMARY KEY, content text, signed_pdf text, file_id int REFERENCES "DocumentData");
		CREATE TABLE meta (id int PRIMARY KEY, document_id int UNIQUE REFERENCES documents, zone text);
		CREATE TABLE pages (document_id int REFERENCES documents, n int, PRIMARY KEY (document_id, n))`)
	got := runInit(t, t.TempDir())
	got.want(t, "DocumentData documents meta pages ticket_status tickets", "documentdata documents tickets")
	all := got.views["documentdata"] + got.views["documents"] + got.views["tickets"]
	for text, want := range map[string]bool{
		"one: public.meta": true, "many: public.pages": true, "one: public.ticket_status": true, "content:": true,
		"meta_count": false, "data:": false, "initialData": false, "signed_pdf": false, "values:": false,
	} {
		if strings.Contains(all, text) != want {
			t.Errorf("the views have %q: %t, want %t\n%s", text, !want, want, all)
		}
	}
}

func TestInitAndCheckNameTheKeyToAdd(t *testing.T) {
	db, dir := devstack.Postgres(t), t.TempDir()
	t.Setenv("DATABASE_URL", db.URL())
	db.Exec(`CREATE TABLE posts (id int PRIMARY KEY);
		CREATE TABLE post_tags (post int NOT NULL REFERENCES posts, tag text NOT NULL, slug text UNIQUE, UNIQUE (post, tag));
		CREATE UNIQUE INDEX ON post_tags (post) WHERE tag = 'main';
		CREATE UNIQUE INDEX ON post_tags (lower(slug));
		CREATE TABLE loose ("Code" text UNIQUE)`)
	const fix = `ALTER TABLE "public"."post_tags" ADD PRIMARY KEY (post, tag);` + "\n"
	got := runInit(t, dir, "--tables", "posts,post_tags,loose").stdout
	if !strings.Contains(got, fix) || !strings.Contains(got, `("Code"); -- these columns then refuse null`) || strings.Contains(got, "name it") {
		t.Errorf("init prints:\n%s", got)
	}
	file := filepath.Join(dir, "lanternist.yaml")
	text := strings.Replace(string(readFile(t, file)), "  tables:\n", "  tables:\n    - post_tags\n", 1)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, got, _ := lanternist("check", "--config", file); !strings.Contains(got, fix) {
		t.Errorf("check prints:\n%s", got)
	}
	db.Exec(fix)
	runInit(t, t.TempDir()).want(t, "post_tags posts", "posts")
}

func TestInitCutsNoList(t *testing.T) {
	db := devstack.Postgres(t)
	t.Setenv("DATABASE_URL", db.URL())
	db.Exec(`CREATE TABLE orders (id int PRIMARY KEY); INSERT INTO orders VALUES (1), (2);
		CREATE TABLE order_lines (id int PRIMARY KEY, order_id int REFERENCES orders);
		CREATE TABLE scans (id int PRIMARY KEY, order_id int REFERENCES orders);
		INSERT INTO order_lines SELECT generate_series(1, 120), 1; INSERT INTO scans SELECT generate_series(1, 1200), 1; ANALYZE`)
	dir := t.TempDir()
	if code, _, stderr := lanternist("init", "--dir", dir); code != exitOK {
		t.Fatalf("exit code %d\n%s", code, stderr)
	}
	text, err := os.ReadFile(filepath.Join(dir, "views", "orders.yaml"))
	has := func(part string) bool { return strings.Contains(string(text), part) }
	if err != nil || has("limit:") || !has("\n  order_lines:\n") || !has("\n  # scans: ") || !has("# too long for a document") {
		t.Errorf("%v\n%s", err, text)
	}
}

func TestInitWritesAUnionForInheritingTables(t *testing.T) {
	db := devstack.Postgres(t)
	t.Setenv("DATABASE_URL", db.URL())
	db.Exec(`CREATE TABLE owners (id int PRIMARY KEY, name text);
		CREATE TABLE pets (id int PRIMARY KEY, name text, owner_id int REFERENCES owners);
		CREATE TABLE cats (PRIMARY KEY (id), size int, FOREIGN KEY (owner_id) REFERENCES owners) INHERITS (pets);
		CREATE TABLE dogs (PRIMARY KEY (id), size text) INHERITS (pets);
		CREATE SCHEMA old; CREATE TABLE old.dogs (PRIMARY KEY (id)) INHERITS (dogs);
		CREATE TABLE visits (id int PRIMARY KEY, pet_id int REFERENCES pets);
		CREATE TABLE logs (id int PRIMARY KEY); CREATE TABLE logs_1 () INHERITS (logs)`)
	for _, flags := range [][]string{nil, {"--tables", "pets,visits"}, {"--views", "pets"}} {
		got := runInit(t, t.TempDir(), flags...)
		for _, table := range []string{"public.pets", "public.cats", "public.dogs", "old.dogs"} {
			if !strings.Contains(got.views["pets"], "from: "+table) {
				t.Errorf("%v: the view lacks %s:\n%s", flags, table, got.views["pets"])
			}
		}
		if got.views["cats"] != "" || flags == nil && !strings.Contains(got.stdout, "public.logs: public.logs_1 inherits from it") {
			t.Errorf("%v: init prints:\n%s", flags, got.stdout)
		}
	}
}
