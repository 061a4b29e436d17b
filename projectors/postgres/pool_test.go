package postgres

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// alterDatabase gives a database settings for its new sessions.
func alterDatabase(db *devstack.Database, settings ...string) {
	var statements []string
	for _, setting := range settings {
		statements = append(statements, "ALTER DATABASE "+db.Name()+" SET "+setting)
	}
	db.Exec(strings.Join(statements, "; "))
}

// useStore takes a view through its life, with concurrent writes and reads.
func useStore(t *testing.T, c *Client) {
	t.Helper()
	ctx := t.Context()
	if err := c.Check(ctx); err != nil {
		t.Fatal(err)
	}
	s := c.Store(sinktest.Shop(t))
	for number := 1; number <= 2; number++ {
		g, err := s.Create(ctx, sink.Info{Number: number})
		if err != nil {
			t.Fatal(err)
		}
		promote(t, s, number)
		var group errgroup.Group
		for i := range 12 {
			group.Go(func() error {
				doc := views.Document{ID: fmt.Sprint(i), Lookups: make([]string, len(s.layout.Lookups)), Body: fmt.Appendf(nil,
					`{"id":%d,"note":"città \\ 公司%s","placed_at":"2026-01-02T23:30:00+00:00"}`, i, strings.Repeat(" lamp", 1+i%3))}
				if failed, err := g.Write(ctx, 1, []views.Document{doc}); err != nil || len(failed) > 0 {
					return errors.Join(err, fmt.Errorf("failures of the write: %v", failed))
				}
				got, err := s.Documents().Get(ctx, doc.ID)
				if err == nil && string(got.Body) != string(doc.Body) {
					return fmt.Errorf("read %s", got.Body)
				}
				return err
			})
		}
		if err := errors.Join(group.Wait(), g.SaveCheckpoint(ctx, sink.Checkpoint{Offset: 1}), s.Prepare(ctx, number)); err != nil {
			t.Fatal(err)
		}
	}
	filters, err := query.ParseFilters("placed_at:2026-01-02")
	if err != nil {
		t.Fatal(err)
	}
	query, found := query.Query{Text: "lamp", Filters: filters, Size: 5}, map[string]int{}
	for range 3 {
		result, err := s.Searcher().Search(ctx, query)
		if err != nil {
			t.Fatal(err)
		}
		for _, hit := range result.Hits {
			found[hit.ID]++
		}
		query.Cursor = result.Cursor
	}
	if len(found) != 12 || query.Cursor != "" {
		t.Errorf("three pages have the documents %v", found)
	}
	if got := ask(t, c.pool, `SELECT DISTINCT (left(note, 16) LIKE convert_from('\x63697474c3a0', 'UTF8') || '%')::text FROM lanternist_views.orders`); got != "true" {
		t.Errorf("the SQL view has the same characters: %s", got)
	}
	if err := errors.Join(s.Retire(ctx, 1), s.Drop(ctx), c.DropSchema(ctx)); err != nil {
		t.Error(err)
	}
}

// The application shares the pooler's sessions, and must find them as they were.
func TestPoolerKeepsNoSessionState(t *testing.T) {
	for _, mode := range []string{"session", "transaction"} {
		t.Run(mode, func(t *testing.T) {
			db := devstack.Postgres(t)
			alterDatabase(db, "statement_timeout = '50s'", "timezone = 'Asia/Tokyo'", "datestyle = 'German'", "client_encoding = 'LATIN1'")
			pooled := devstack.PgBouncer(t, db.URL(), mode)
			const state = `SELECT concat_ws(' ', current_setting('search_path'), current_setting('statement_timeout'), current_setting('timezone'),
				current_setting('datestyle'), current_setting('client_encoding'), current_setting('jit'), current_setting('application_name'),
				(SELECT count(*) FROM pg_prepared_statements))`
			direct, err := pgx.Connect(t.Context(), db.URL()) // db.Conn turns JIT off
			if err != nil {
				t.Fatal(err)
			}
			defer direct.Close(t.Context())
			want := ask(t, direct, state, pgx.QueryExecModeExec)
			for range 2 {
				c := testClient(t, func(cfg *Config) { cfg.URL, cfg.Connections = pooled, 4 })
				useStore(t, c)
				_ = c.Close()
			}
			for range 5 { // each transaction stays open, so that the next one gets another session
				conn, err := pgx.Connect(t.Context(), pooled)
				if err != nil {
					t.Fatal(err)
				}
				defer conn.Close(t.Context())
				if _, err := conn.Exec(t.Context(), "BEGIN"); err != nil {
					t.Fatal(err)
				}
				if got := ask(t, conn, state, pgx.QueryExecModeExec); got != want {
					t.Errorf("the application's session has %s, want %s", got, want)
				}
			}
		})
	}
}

func TestSettingsOfTheDatabase(t *testing.T) {
	for _, mode := range []string{"direct", "transaction"} {
		t.Run(mode, func(t *testing.T) {
			db := devstack.Postgres(t)
			alterDatabase(db, "extra_float_digits = -3", "datestyle = 'SQL, DMY'", "intervalstyle = sql_standard", "bytea_output = escape",
				"client_encoding = 'LATIN1'", "standard_conforming_strings = off", "timezone = 'Pacific/Auckland'", "search_path = nowhere",
				"quote_all_identifiers = on", "array_nulls = off", "gin_fuzzy_search_limit = 1", "enable_seqscan = off", "exit_on_error = on",
				"default_transaction_isolation = serializable", "statement_timeout = '1h'", "idle_session_timeout = '1h'",
				"idle_in_transaction_session_timeout = '1h'")
			url := db.URL()
			if mode != "direct" {
				url = devstack.PgBouncer(t, url, mode)
			}
			c := testClient(t, func(cfg *Config) { cfg.URL = url })
			useStore(t, c)
			if got := ask(t, c.pool, `SELECT current_setting('statement_timeout'), current_setting('idle_session_timeout'),
				current_setting('idle_in_transaction_session_timeout'), current_setting('exit_on_error')`); got != "0|0|0|off" {
				t.Errorf("settings that end a statement or a session: %s", got)
			}
			prepared := ask(t, c.pool, `SELECT (count(*) > 0)::text FROM pg_prepared_statements`)
			if prepared != fmt.Sprint(mode == "direct") {
				t.Errorf("statements stay prepared: %s", prepared)
			}
		})
	}
}

// Hosting services make a database read-only when its disk is nearly full.
func TestReadOnlyDatabaseIsNotWritten(t *testing.T) {
	db := devstack.Postgres(t)
	admin := db.Conn(t.Context())
	alterDatabase(db, "default_transaction_read_only = on")
	s := testClient(t, func(cfg *Config) { cfg.URL = db.URL() }).Store(sinktest.Shop(t))
	if _, err := s.Create(t.Context(), sink.Info{Number: 1}); code(err) != codeReadOnly || sink.Class(err) != sink.Transient {
		t.Fatalf("want a transient error of a read-only transaction: %v", err)
	}
	if _, err := admin.Exec(t.Context(), "ALTER DATABASE "+db.Name()+" RESET default_transaction_read_only"); err != nil {
		t.Fatal(err)
	}
	createdWith(t, s, 1, "1", `{"id":1}`)
}

func TestEncodingOfTheDatabase(t *testing.T) {
	db := devstack.Postgres(t)
	clientOf := func(encoding string) *Client {
		name := db.Name() + "_" + strings.ToLower(encoding)
		db.Exec("CREATE DATABASE " + name + " TEMPLATE template0 LOCALE 'C' ENCODING '" + encoding + "'")
		t.Cleanup(func() { db.Exec("DROP DATABASE " + name + " WITH (FORCE)") })
		return testClient(t, func(cfg *Config) { cfg.URL = strings.Replace(db.URL(), db.Name(), name, 1) })
	}
	useStore(t, clientOf("SQL_ASCII"))

	c := clientOf("LATIN1")
	_, err := c.Store(sinktest.Shop(t)).Create(t.Context(), sink.Info{Number: 1})
	for _, err := range []error{err, c.Check(t.Context())} {
		if sink.Hint(err) != hintEncoding || !strings.Contains(err.Error(), "LATIN1") {
			t.Errorf("a database in LATIN1: %v", err)
		}
	}

	// Older versions have created views in such databases.
	if _, err := c.pool.Exec(t.Context(), `CREATE SCHEMA lanternist_views;
		CREATE TABLE lanternist_views._generations (view text, number integer, identity text, live boolean DEFAULT false, info json, layout json, checkpoint json);
		CREATE TABLE lanternist_views._writers (identity text, slot integer, writes bigint DEFAULT 0)`); err != nil {
		t.Fatal(err)
	}
	s := c.Store(sinktest.Shop(t))
	const body = `{"id":1,"note":"città 公司"}`
	createdWith(t, s, 1, "1", body)
	promote(t, s, 1)
	if doc, err := s.Documents().Get(t.Context(), "1"); err != nil || string(doc.Body) != body {
		t.Errorf("the document in LATIN1: %s, %v", doc.Body, err)
	}
	warnings, err := c.Warnings(t.Context())
	if err := errors.Join(err, c.Check(t.Context())); err != nil || len(warnings) != 1 || len(s.Warnings()) != 1 {
		t.Errorf("existing views in LATIN1: %v, warnings %q and %q", err, warnings, s.Warnings())
	}
}

// A pooler keeps the client's connections when another server takes over.
func TestLostWritesBehindAPooler(t *testing.T) {
	db := devstack.Postgres(t)
	pooled := devstack.PgBouncer(t, db.URL(), "transaction")
	s := testClient(t, func(cfg *Config) { cfg.URL = pooled }).Store(sinktest.Shop(t))
	g := createdWith(t, s, 1, "1", `{"id":1}`)
	promote(t, s, 1)
	db.Exec("DELETE FROM lanternist_views._orders_1; UPDATE lanternist_views._writers SET writes = 0",
		"SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()")
	devstack.Eventually(t, time.Minute, func() error {
		err := g.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: 1})
		if !errors.Is(err, sink.ErrLost) {
			return errors.Join(errors.New("the loss is not found"), err)
		}
		return nil
	})
	if got := ask(t, connected(t, db), "SELECT checkpoint::text FROM lanternist_views._generations"); got != "null" {
		t.Errorf("a checkpoint covers the lost write: %s", got)
	}
	if _, err := s.Documents().Get(t.Context(), "1"); !errors.Is(err, query.ErrUnavailable) {
		t.Errorf("read after the loss: %v", err)
	}
}
