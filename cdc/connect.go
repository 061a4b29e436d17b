package cdc

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"maps"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/lanternist/lanternist/internal/pgconnect"
)

// sessionSettings are set on every connection. The first group determines the text form of values, and must be the same
// wherever rows are read; applySettings adds lc_monetary. The others disable limits and filters of the server that would
// cut a copy short, and compilation, which would slow queries down.
var sessionSettings = map[string]string{
	"client_encoding":    "UTF8",
	"DateStyle":          "ISO, MDY",
	"IntervalStyle":      "postgres",
	"TimeZone":           "UTC",
	"extra_float_digits": "1",   // the shortest text that reads back as the same number
	"bytea_output":       "hex", //
	"search_path":        "pg_catalog",
	"xmloption":          "content",

	"quote_all_identifiers": "off", // affects regclass and similar types

	"statement_timeout":                   "0",
	"lock_timeout":                        "0",
	"idle_in_transaction_session_timeout": "0",
	"row_security":                        "off", // an error instead of rows that are left out

	"jit": "off", // compiling a query of the catalog for hundreds of tables takes seconds, and running it milliseconds

	"plan_cache_mode": "force_custom_plan", // a generic plan expects ten tables in a list, and can be quadratic in more
}

// catalogTimeout limits how long a query of the catalog may take. A proxy between this process and the server may accept
// everything and forward nothing; then the network reports no error.
const catalogTimeout = time.Minute

// readBufferSize is how much one read may take from the network on connections that copy tables.
const readBufferSize = 64 << 10

// normalConfig returns the configuration of a connection for queries.
func normalConfig(cfg Config) (*pgconnect.Config, error) {
	pc, err := pgconnect.Parse(cfg.RenewableURL.Or(cfg.URL))
	if err != nil {
		return nil, err
	}
	pc.RuntimeParams["application_name"] = strings.TrimSpace(cfg.ApplicationName + " " + pc.RuntimeParams["application_name"])
	if pc.RuntimeParams["application_name"] == "" {
		pc.RuntimeParams["application_name"] = "lanternist"
	}
	for name := range pc.RuntimeParams {
		for ours := range sessionSettings {
			if strings.EqualFold(name, ours) {
				delete(pc.RuntimeParams, name)
			}
		}
	}
	maps.Copy(pc.RuntimeParams, sessionSettings)
	pc.DefaultTimeout = cfg.ConnectTimeout
	pc.BuildFrontend = func(r io.Reader, w io.Writer) *pgproto3.Frontend {
		return pgproto3.NewFrontend(bufio.NewReaderSize(r, readBufferSize), w)
	}
	return pc, nil
}

// Connect opens a connection for queries, with the session settings that all of the package's connections have. The
// pgconn errors distinguish a URL that cannot be parsed, a refused password and a missing database. Behind a connection
// pooler it returns ErrPooler, and leaves no state in the pooled session.
func Connect(ctx context.Context, cfg Config) (*pgx.Conn, error) {
	cfg = cfg.withDefaults()
	pc, err := normalConfig(cfg)
	if err != nil {
		return nil, fatal{err}
	}
	conn, err := pc.Connect(ctx)
	if err != nil {
		return nil, explainPooler(&pc.Config, fmt.Errorf("connect: %w", err))
	}
	err = applySettings(ctx, &pc.Config, conn.PgConn())
	if err == nil {
		err = checkSystem(ctx, conn, cfg.SystemID)
	}
	if err == nil && cfg.Admit != nil {
		err = cfg.Admit(ctx, conn)
	}
	if err != nil {
		closeConn(conn.PgConn())
		return nil, err
	}
	return conn, nil
}

// checkSystem returns ErrSourceChanged if the server's system identifier differs from wanted.
func checkSystem(ctx context.Context, conn *pgx.Conn, wanted string) error {
	if wanted == "" {
		return nil
	}
	id, err := controlID(ctx, conn)
	if err != nil {
		return err
	}
	if id != "" && id != wanted {
		return fmt.Errorf("system %s, was %s: %w", id, wanted, ErrSourceChanged)
	}
	return nil
}

// controlID returns the system identifier as SQL returns it, or "" if the role may not read it or the server does not
// have it.
func controlID(ctx context.Context, conn *pgx.Conn) (id string, err error) {
	err = conn.QueryRow(ctx, `SELECT system_identifier::text FROM pg_control_system()`).Scan(&id)
	if isRefusal(err) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("read the system identifier: %w", err)
	}
	return id, nil
}

// encodingNone is the encoding of a database whose texts are bytes of no known encoding.
const encodingNone = "SQL_ASCII"

// connectReplication opens a replication connection to the database. It also returns the wire from which pgconn reads.
// Once the connection streams, the caller reads from the wire directly.
func connectReplication(ctx context.Context, cfg Config) (*pgconn.PgConn, *wire, error) {
	pc, err := normalConfig(cfg)
	if err != nil {
		return nil, nil, fatal{err}
	}
	pc.RuntimeParams["replication"] = "database"
	var w *wire
	pc.BuildFrontend = func(r io.Reader, out io.Writer) *pgproto3.Frontend {
		w = &wire{r: r} // one per attempt; the last is the one that is connected
		return pgproto3.NewFrontend(w, out)
	}
	opened, err := pc.Connect(ctx)
	if err != nil {
		return nil, nil, explainPooler(&pc.Config, fmt.Errorf("connect for replication: %w", err))
	}
	conn := opened.PgConn()
	if err := applySettings(ctx, &pc.Config, conn); err != nil {
		closeConn(conn)
		return nil, nil, err
	}
	return conn, w, nil
}

// wire feeds a pgproto3.Frontend one byte at a time. The frontend reads in chunks as large as it gets, and would
// otherwise hold bytes that belong to the stream that follows.
type wire struct {
	r          io.Reader
	buf        [8192]byte
	start, end int
}

func (w *wire) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	if w.start == w.end {
		n, err := w.r.Read(w.buf[:])
		w.start, w.end = 0, n
		if n == 0 {
			return 0, err
		}
	}
	p[0] = w.buf[w.start]
	w.start++
	return 1, nil
}

// stream reads the next available bytes into p.
func (w *wire) stream(p []byte) (int, error) {
	if w.start < w.end {
		n := copy(p, w.buf[w.start:w.end])
		w.start += n
		return n, nil
	}
	return w.r.Read(p)
}

// serverVersion returns the server's version as a number, 150004 for 15.4 and 180000 for 18beta1.
func serverVersion(conn *pgconn.PgConn) (int, error) {
	text := conn.ParameterStatus("server_version")
	var major, minor int
	if n, err := fmt.Sscanf(text, "%d.%d", &major, &minor); n == 0 {
		return 0, fmt.Errorf("server version %q: %w", text, err)
	}
	return major*10000 + minor, nil
}

// quoteLiteral returns s as an SQL string constant.
func quoteLiteral(s string) string {
	quoted := "'" + strings.ReplaceAll(s, "'", "''") + "'"
	if strings.Contains(s, `\`) {
		return " E" + strings.ReplaceAll(quoted, `\`, `\\`)
	}
	return quoted
}

// quoteIdentifier returns s as an SQL identifier.
func quoteIdentifier(s string) string { return `"` + strings.ReplaceAll(s, `"`, `""`) + `"` }
