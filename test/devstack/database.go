package devstack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/servers"
)

// Database is a fresh, empty Postgres database that belongs to one test.
type Database struct {
	t     testing.TB
	name  string
	admin string // URL of the server's database postgres
}

// DatabaseOption selects the server in which a database is created, or a property of the database.
type DatabaseOption func(*databaseConfig)

type databaseConfig struct {
	version, encoding string
	vectors           bool
	locale            Locale
}

func newDatabaseConfig(opts []DatabaseOption) (c databaseConfig) {
	for _, opt := range opts {
		opt(&c)
	}
	return c
}

// clauses returns the options of CREATE DATABASE.
func (c databaseConfig) clauses() string {
	if c.encoding == "" && c.locale == "" {
		return ""
	}
	clauses := "TEMPLATE template0 " + cmp.Or(c.locale, LocaleC).clause()
	if c.encoding != "" {
		clauses += " ENCODING '" + c.encoding + "'"
	}
	return clauses
}

// Version selects a major version of Postgres, "14" to "18". Default: the version on this machine.
func Version(major string) DatabaseOption {
	return func(c *databaseConfig) { c.version = major }
}

// Encoding selects the encoding of the database, such as "LATIN1". It is also the default of its clients. Default: that
// of the server.
func Encoding(name string) DatabaseOption {
	return func(c *databaseConfig) { c.encoding = name }
}

// WithVectors selects a server on which `CREATE EXTENSION vector` works. See [PostgresOptions].
func WithVectors() DatabaseOption {
	return func(c *databaseConfig) { c.vectors = true }
}

// Postgres creates a database in the shared server, with a superuser, wal_level=logical, fsync off and locale C.
// When the test ends, the connections to it, its replication slots and the database itself are removed. Slots and roles
// belong to the whole server, so their names should begin with Name.
func Postgres(t testing.TB, opts ...DatabaseOption) *Database {
	t.Helper()
	c := newDatabaseConfig(opts)
	variable := "LANTERNIST_POSTGRES_URL"
	if c.version != "" || c.vectors {
		variable = ""
	}
	// Packages that run side by side get different servers. A slot reads the log of all databases, and its creation waits
	// for their open transactions.
	self, err := thisProcess()
	if err != nil {
		t.Fatal(err)
	}
	req := request{Service: "postgres", Version: c.version, Vectors: c.vectors, Client: self}
	d := newDatabase(t, sharedService(t, req, variable), c)
	d.dropAtCleanup()
	return d
}

func newDatabase(t testing.TB, admin string, c databaseConfig) *Database {
	t.Helper()
	d := &Database{t: t, name: UniqueName(), admin: admin}
	err := d.onServer(func(ctx context.Context, conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, "CREATE DATABASE "+d.name+" "+c.clauses())
		return err
	})
	if c.locale != "" && isMissingLocale(err) {
		Missing(t, "locale "+string(c.locale), err)
	}
	if err != nil {
		t.Fatalf("create database %s: %v", d.name, err)
	}
	return d
}

// DatabaseOf returns an existing database of a stack's server, such as one from the option Data.
func DatabaseOf(t testing.TB, s *servers.Stack, name string) *Database {
	t.Helper()
	return &Database{t: t, name: name, admin: s.Postgres()}
}

// dropAtCleanup removes the database and its slots when the test ends.
func (d *Database) dropAtCleanup() {
	d.t.Cleanup(func() {
		if err := d.onServer(d.drop); err != nil {
			d.t.Errorf("drop database %s: %v", d.name, err)
		}
	})
}

// Name returns the name of the database, which is unique in the server. It can be the prefix of the names of slots and
// roles.
func (d *Database) Name() string { return d.name }

// URL returns the connection URL as superuser.
func (d *Database) URL() string { return OnDatabase(d.admin, d.name) }

// Conn opens a connection that is closed when the test ends, unless the test closes it before.
func (d *Database) Conn(ctx context.Context) *pgx.Conn {
	d.t.Helper()
	conn := d.connect(ctx)
	d.t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		_ = conn.Close(ctx) // the test may have closed it, or stopped its server
	})
	return conn
}

// connect opens a connection without JIT. The tables of tests are not analyzed, so Postgres overestimates their joins
// and would compile them for longer than they run. The product's connections keep the server's default.
func (d *Database) connect(ctx context.Context) *pgx.Conn {
	d.t.Helper()
	config, err := pgx.ParseConfig(d.URL())
	if err != nil {
		d.t.Fatalf("URL of database %s: %v", d.name, err)
	}
	config.RuntimeParams["jit"] = "off"
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		d.t.Fatalf("connect to database %s: %v", d.name, err)
	}
	return conn
}

// Exec runs each text, of one or more statements, in its own transaction.
func (d *Database) Exec(sql ...string) {
	d.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	conn := d.connect(ctx)
	defer conn.Close(ctx)
	for _, text := range sql {
		if _, err := conn.PgConn().Exec(ctx, text).ReadAll(); err != nil {
			d.t.Fatalf("execute %q: %v", text, err)
		}
	}
}

// AwaitOlder waits until every transaction has ended that is older than this call. Other tests on the server may have
// some open, and Postgres then can't say whether rows of this database are older or newer than those.
func (d *Database) AwaitOlder() {
	d.t.Helper()
	conn := d.Conn(d.t.Context())
	var now string
	if err := conn.QueryRow(d.t.Context(), "SELECT pg_current_xact_id()::text").Scan(&now); err != nil {
		d.t.Fatalf("assign a transaction id: %v", err)
	}
	Eventually(d.t, time.Minute, func() error {
		var ended bool
		err := conn.QueryRow(d.t.Context(), "SELECT pg_snapshot_xmin(pg_current_snapshot()) > $1::text::xid8", now).Scan(&ended)
		if err == nil && !ended {
			err = fmt.Errorf("a transaction before %s is still open", now)
		}
		return err
	})
}

// onServer runs f on a connection to the server's database postgres.
func (d *Database) onServer(f func(context.Context, *pgx.Conn) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	conn, err := pgx.Connect(ctx, d.admin)
	if err != nil {
		return err
	}
	return errors.Join(f(ctx, conn), conn.Close(ctx))
}

// drop ends the database's connections, then removes its slots and the database. A slot becomes free some time after
// its walsender was told to end, so drop tries again until no slot is left.
func (d *Database) drop(ctx context.Context, conn *pgx.Conn) error {
	for {
		left, err := dropSlots(ctx, conn, d.name)
		if err != nil {
			return fmt.Errorf("drop replication slots: %w", err)
		}
		if left == 0 {
			break
		}
		if err := backoff.Sleep(ctx, 20*time.Millisecond); err != nil {
			return fmt.Errorf("drop replication slots: %d still in use: %w", left, err)
		}
	}
	_, err := conn.Exec(ctx, "DROP DATABASE IF EXISTS "+d.name+" WITH (FORCE)")
	return err
}

// dropSlots drops the idle slots of a database and ends the processes that use the others. It returns how many slots
// are left.
func dropSlots(ctx context.Context, conn *pgx.Conn, database string) (left int, err error) {
	if _, err := conn.Exec(ctx, `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
		WHERE datname = $1 AND backend_type = 'walsender'`, database); err != nil {
		return 0, err
	}
	rows, _ := conn.Query(ctx, `SELECT slot_name FROM pg_replication_slots WHERE database = $1`, database) // CollectRows returns the error
	slots, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return 0, err
	}
	for _, slot := range slots {
		// The slot may be in use again, or a temporary slot may have been dropped since.
		if _, err := conn.Exec(ctx, `SELECT pg_drop_replication_slot($1)`, slot); err != nil {
			left++
		}
	}
	return left, ctx.Err()
}

// OnDatabase replaces the database in a connection URL.
func OnDatabase(server, name string) string {
	u, err := url.Parse(server)
	if err != nil || u.Scheme == "" { // a keyword/value string: the last dbname wins
		return server + " dbname=" + name
	}
	u.Path = "/" + name
	return u.String()
}

// Server is a Postgres server that belongs to one test.
type Server struct {
	t     testing.TB
	stack *servers.Stack
}

// PostgresServer starts a server for one test, for example with its own settings, or to be stopped and killed. fsync is
// off unless the settings turn it on.
func PostgresServer(t testing.TB, opts servers.PostgresOptions) *Server {
	t.Helper()
	settings := map[string]string{"fsync": "off"}
	maps.Copy(settings, opts.Settings)
	opts.Settings = settings
	return &Server{t: t, stack: PrivateStack(t, servers.Options{Postgres: &opts})}
}

// Database creates a database in the server. It is removed together with the server. Only the options for its encoding
// and its locale apply.
func (s *Server) Database(opts ...DatabaseOption) *Database {
	s.t.Helper()
	return newDatabase(s.t, s.URL(), newDatabaseConfig(opts))
}

// URL returns the connection URL of database postgres as superuser.
func (s *Server) URL() string { return s.stack.Postgres() }

// Stop shuts the server down in order.
func (s *Server) Stop(ctx context.Context) error { return s.stack.StopPostgres(ctx) }

// Start starts the server again on the same port and data.
func (s *Server) Start(ctx context.Context) error { return s.stack.StartPostgres(ctx) }

// Kill ends the server with SIGKILL.
func (s *Server) Kill() error { return s.stack.KillPostgres() }

// Abort ends the server with an immediate shutdown. It recovers from its log at the next start.
func (s *Server) Abort() error { return s.stack.AbortPostgres() }

// Pause stops the process that accepts connections (SIGSTOP). Open sessions continue.
func (s *Server) Pause() error { return s.stack.PausePostgres() }

// Resume ends a pause.
func (s *Server) Resume() error { return s.stack.ResumePostgres() }
