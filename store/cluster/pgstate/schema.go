package pgstate

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/store/journal"
)

// Format is the number of the tables' layout.
const Format = 1

const (
	setUpTimeout = time.Minute
	// creationLock is the first key of the advisory lock under which a schema is created: "lant" in ASCII.
	creationLock = 0x6c616e74
)

// Every table has a primary key. Without one, a publication that includes the table would make its updates fail.
const createTables = `
CREATE TABLE @.format (number int PRIMARY KEY);
CREATE TABLE @.duties (name text COLLATE "C" PRIMARY KEY, term bigint NOT NULL, node text NOT NULL, instance text NOT NULL, next text NOT NULL);
CREATE TABLE @.nodes (name text COLLATE "C" PRIMARY KEY, heartbeat bytea NOT NULL) WITH (fillfactor = 20, vacuum_truncate = false);
CREATE TABLE @.control (key bytea PRIMARY KEY, value bytea NOT NULL) WITH (fillfactor = 70, vacuum_truncate = false);
CREATE TABLE @.segments (first bigint PRIMARY KEY, kept bigint NOT NULL)`

// catalog has what the server's catalog shows about the schema.
type catalog struct {
	role               string
	hasSchema, hasMark bool     // the mark is the table format
	hasTables          bool     // with names of ours
	mayCreate          bool     // tables in the schema, or the schema itself
	foreign            []string // other roles that own tables
}

// readCatalog does not use to_regclass, whose cache may not yet have what another session has just created.
func (s *State) readCatalog(ctx context.Context, conn *connection) (c catalog, err error) {
	err = conn.QueryRow(ctx, `
		SELECT current_user::text, n.oid IS NOT NULL,
		       EXISTS (SELECT FROM pg_class WHERE relnamespace = n.oid AND relname = 'format'),
		       EXISTS (SELECT FROM pg_class WHERE relnamespace = n.oid AND relname ~ $2),
		       CASE WHEN n.oid IS NULL THEN has_database_privilege(current_database(), 'CREATE')
		            ELSE has_schema_privilege(n.oid, 'CREATE') AND has_schema_privilege(n.oid, 'USAGE') END,
		       ARRAY (SELECT DISTINCT pg_get_userbyid(relowner)::text FROM pg_class
		               WHERE relnamespace = n.oid AND relname ~ $2 AND NOT pg_has_role(relowner, 'USAGE'))
		  FROM (SELECT) AS one LEFT JOIN pg_namespace n ON n.nspname = $1`, s.schema, `^(format|duties|nodes|control|segments|journal_[0-9]+)$`).
		Scan(&c.role, &c.hasSchema, &c.hasMark, &c.hasTables, &c.mayCreate, &c.foreign)
	if err != nil {
		return c, fmt.Errorf("read the catalog: %w", err)
	}
	return c, nil
}

// setUp checks the tables. With create, it also checks that they can be written, and creates missing ones.
func (s *State) setUp(ctx context.Context, conn *connection, create bool) error {
	c, err := s.readCatalog(ctx, conn)
	if err != nil {
		return err
	}
	if create {
		if err := s.checkWritable(ctx, conn, c); err != nil {
			return err
		}
	}
	switch {
	case c.hasMark:
	case !create:
		return ErrNoState
	default:
		if err := pgx.BeginFunc(ctx, conn, func(pgx.Tx) error { return s.create(ctx, conn) }); err != nil {
			return err
		}
	}
	return s.checkFormat(ctx, conn)
}

// create creates schema and tables in the open transaction, unless another node was faster.
func (s *State) create(ctx context.Context, conn *connection) error {
	if _, err := conn.Exec(ctx, `SELECT pg_advisory_xact_lock($1, $2)`, creationLock, int32(crc32.ChecksumIEEE([]byte(s.schema)))); err != nil {
		return fmt.Errorf("lock the schema: %w", err)
	}
	c, err := s.readCatalog(ctx, conn)
	if err != nil || c.hasMark {
		return err
	}
	sql := createTables + fmt.Sprintf("; INSERT INTO @.format VALUES (%d)", Format)
	if !c.hasSchema {
		sql = "CREATE SCHEMA @; " + sql
	}
	if _, err := conn.Exec(ctx, s.sql.in(sql)); err != nil {
		return fmt.Errorf("create tables: %w", err)
	}
	s.log.Info("state tables created", "schema", s.schema)
	return nil
}

func (s *State) checkFormat(ctx context.Context, conn *connection) error {
	var number int
	err := conn.QueryRow(ctx, s.sql.in(`SELECT coalesce(max(number), 0) FROM @.format`)).Scan(&number)
	switch {
	case err != nil:
		return fmt.Errorf("read the format: %w", err)
	case number > Format:
		return fmt.Errorf("%w: the tables have format %d, and this version reads format %d", journal.ErrNewer, number, Format)
	case number < 1:
		return diag.BadInput(errors.New("its table format has no valid number; restore the schema, or choose another journal.schema"))
	}
	return nil
}

// checkWritable returns all reasons why a daemon cannot keep its state in the schema.
func (s *State) checkWritable(ctx context.Context, conn *connection, c catalog) error {
	var problems []error
	role := pgx.Identifier{c.role}.Sanitize()
	switch {
	case c.hasTables && !c.hasMark:
		problems = append(problems, errors.New("the schema has tables of another program; choose another journal.schema"))
	case len(c.foreign) > 0:
		problems = append(problems, fmt.Errorf("its tables belong to role %s, so role %s cannot trim the journal; put the owner into journal.url",
			strings.Join(c.foreign, ", "), c.role))
	case !c.mayCreate:
		problems = append(problems, fmt.Errorf("role %s may not create tables there; run as a superuser, in the database of journal.url: "+
			"CREATE SCHEMA IF NOT EXISTS %[2]s AUTHORIZATION %[3]s; GRANT USAGE, CREATE ON SCHEMA %[2]s TO %[3]s;", c.role, s.sql.schema, role))
	}
	names, err := s.publications(ctx, conn)
	if err != nil {
		return fmt.Errorf("read publications: %w", err)
	}
	if len(names) > 0 {
		problems = append(problems, fmt.Errorf("publication %s includes the journal's tables, so every change would be sent twice and other subscribers would stop; "+
			"name another database in journal.url, or let the publication list its tables", strings.Join(names, ", ")))
	}
	if len(problems) > 0 {
		return diag.BadInput(errors.Join(problems...))
	}
	return nil
}

// publications returns the publications that include tables of the schema, or would include new ones.
func (s *State) publications(ctx context.Context, conn *connection) ([]string, error) {
	var ofSchemas bool // since Postgres 15
	if err := conn.QueryRow(ctx, `SELECT to_regclass('pg_catalog.pg_publication_namespace') IS NOT NULL`).Scan(&ofSchemas); err != nil {
		return nil, err
	}
	sql := `SELECT pubname::text FROM pg_publication p LEFT JOIN pg_namespace n ON n.nspname = $1 WHERE puballtables
		OR EXISTS (SELECT FROM pg_publication_rel JOIN pg_class c ON c.oid = prrelid WHERE prpubid = p.oid AND relnamespace = n.oid)`
	if ofSchemas {
		sql += ` OR EXISTS (SELECT FROM pg_publication_namespace WHERE pnpubid = p.oid AND pnnspid = n.oid)`
	}
	rows, _ := conn.Query(ctx, sql+` ORDER BY 1`, s.schema) // CollectRows returns the error
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

// Report describes a state database.
type Report struct {
	Fsync   bool
	Standby bool // a standby is connected, but commits wait for none
}

// Check returns the error that Open would return. It creates nothing.
func Check(ctx context.Context, cfg Config) (r Report, err error) {
	s, err := newState(cfg, slog.New(slog.DiscardHandler))
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	err = s.once(ctx, s.reads, setUpTimeout, func(ctx context.Context, conn *connection) error { return s.inspect(ctx, conn, &r) })
	return r, err
}

func (s *State) inspect(ctx context.Context, conn *connection, r *Report) error {
	c, err := s.readCatalog(ctx, conn)
	if err != nil {
		return err
	}
	if err := s.checkWritable(ctx, conn, c); err != nil {
		return err
	}
	if c.hasMark {
		if err := s.checkFormat(ctx, conn); err != nil {
			return err
		}
	}
	return conn.QueryRow(ctx, `SELECT current_setting('fsync')::bool,
		current_setting('synchronous_standby_names') = '' AND EXISTS (SELECT FROM pg_stat_replication r JOIN pg_stat_activity a USING (pid) WHERE a.datid IS NULL)`).
		Scan(&r.Fsync, &r.Standby)
}

// hasLZ4 is true if configureSession could select lz4.
const hasLZ4 = `coalesce(current_setting('default_toast_compression', true) = 'lz4', false)`
