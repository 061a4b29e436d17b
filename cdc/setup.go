package cdc

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/internal/faultpoint"
)

// Source is the database that a slot belongs to. SystemID and Timeline are the epoch: positions of another
// epoch cannot be compared with this one's.
type Source struct {
	SystemID       string // decimal, 64 bits
	ControlID      string // see State
	Timeline       int32
	Database       string
	DatabaseOID    uint32
	PublicationOID uint32
	ServerVersion  int // 150004 for 15.4
	Slot           string
	ConfirmedFlush pglogrepl.LSN // the slot's confirmed position; for a new slot, its consistent point
	Created        bool          // the slot was made just now: nothing before ConfirmedFlush will ever be received
}

// Setup makes sure that the publication has every table and that the slot exists, and returns the source. It creates
// only what Config allows, and changes nothing that is already correct. Missing rights and settings cause errors of the
// server here; Preflight explains them.
func Setup(ctx context.Context, cfg Config) (*Source, error) {
	cfg = cfg.withDefaults()
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	conn, err := Connect(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer closeConn(conn.PgConn())
	if err := setupPublication(ctx, conn, cfg); err != nil {
		return nil, fmt.Errorf("publication %s: %w", cfg.Publication, err)
	}
	repl, _, err := connectReplication(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer closeConn(repl)
	state, err := readState(ctx, cfg, repl, conn)
	if err != nil {
		return nil, err
	}
	s := &Source{
		SystemID: state.SystemID, Timeline: state.Timeline, Database: state.Database, DatabaseOID: state.DatabaseOID,
		ServerVersion: state.ServerVersion, Slot: cfg.Slot,
	}
	if state.Publication != nil {
		s.PublicationOID = state.Publication.OID
	}
	switch {
	case state.Slot != nil:
		s.ConfirmedFlush = state.Slot.ConfirmedFlush
		if err := state.Slot.usable(s.Database); err != nil {
			return s, err
		}
		return s, keepForFailover(ctx, cfg, repl, state)
	case !cfg.CreateSlot:
		return nil, fmt.Errorf("slot %s: %w", cfg.Slot, ErrSlotMissing)
	}
	created, err := createStreamSlot(ctx, cfg, repl, state.ServerVersion)
	if err != nil {
		return nil, err
	}
	s.ConfirmedFlush, s.Created = created.point, true
	return s, nil
}

// newSlot is the result of creating a slot.
type newSlot struct {
	point    pglogrepl.LSN // the first position that the slot can decode from
	snapshot string        // name of the exported snapshot, if any
}

// createSlot creates a slot on a replication connection. The server first waits for every transaction that is open at
// that moment. If that takes longer than Config.CreateTimeout, createSlot cancels the command and returns an error that
// names these transactions.
func createSlot(ctx context.Context, cfg Config, conn *pgconn.PgConn, name string, options pglogrepl.CreateReplicationSlotOptions) (newSlot, error) {
	return createSlotBy(ctx, cfg, conn, name, func() (pglogrepl.CreateReplicationSlotResult, error) {
		// The command is cancelled by a request, not by ctx: breaking the connection would leave the server
		// creating the slot.
		return pglogrepl.CreateReplicationSlot(context.Background(), conn, name, plugin, options)
	})
}

// createSlotBy is like createSlot, but runs the caller's command.
func createSlotBy(ctx context.Context, cfg Config, conn *pgconn.PgConn, name string, command func() (pglogrepl.CreateReplicationSlotResult, error)) (newSlot, error) {
	type answer struct {
		result pglogrepl.CreateReplicationSlotResult
		err    error
	}
	if err := endWithClient(ctx, conn); err != nil {
		return newSlot{}, fmt.Errorf("create slot %s: %w", name, err)
	}
	answered := make(chan answer, 1)
	defer reportWait(ctx, cfg, conn.PID())()
	go func() {
		result, err := command()
		answered <- answer{result, err}
	}()
	var got answer
	var why error
	select {
	case got = <-answered:
	case <-ctx.Done():
		why = context.Cause(ctx)
	case <-time.After(cfg.CreateTimeout):
		why = fmt.Errorf("not done within %s: %w", cfg.CreateTimeout, waitedFor(ctx, cfg, conn.PID()))
	}
	if why != nil {
		got = cancelCreation(conn, answered)
		if got.err != nil {
			return newSlot{}, fmt.Errorf("create slot %s: %w", name, why)
		}
	}
	if got.err != nil {
		return newSlot{}, fmt.Errorf("create slot %s: %w", name, got.err)
	}
	point, err := pglogrepl.ParseLSN(got.result.ConsistentPoint)
	if err != nil {
		return newSlot{}, fmt.Errorf("create slot %s: consistent point %q: %w", name, got.result.ConsistentPoint, err)
	}
	return newSlot{point: point, snapshot: got.result.SnapshotName}, nil
}

// endWithClient makes the server end the next command if this process dies. It would otherwise hold an unfinished slot
// for as long as it waits for open transactions.
func endWithClient(ctx context.Context, conn *pgconn.PgConn) error {
	// Only an SQL statement starts the server's timer, not a replication command. The empty SELECT starts it.
	_, err := conn.Exec(ctx, "SET client_connection_check_interval = '1s'; SELECT").ReadAll()
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && (refusal.Code == "22023" || refusal.Code == "42704") {
		return nil // the server's platform or version lacks the setting
	}
	return err
}

// cancelCreation cancels a creation and returns its answer, which may be that it succeeded.
func cancelCreation[T any](conn *pgconn.PgConn, answered <-chan T) T {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	_ = conn.CancelRequest(ctx) // without it the deadline below ends the wait
	_ = conn.Conn().SetDeadline(time.Now().Add(closeTimeout))
	return <-answered
}

// waitedFor returns an error that names the transactions that the server process waits for.
func waitedFor(ctx context.Context, cfg Config, pid uint32) error {
	transactions, err := blockingTransactions(ctx, cfg, pid)
	if err != nil {
		return fmt.Errorf("it waits for open transactions, which cannot be named: %w", err)
	}
	if len(transactions) == 0 {
		return errors.New("no open transaction blocks it now")
	}
	return errors.New(waitReason(transactions))
}

const waitFix = "end them, with pg_terminate_backend(pid) if need be; if their wait_event is SyncRep, bring the synchronous standby back instead"

func waitReason(transactions []string) string {
	return fmt.Sprintf("it waits for open transactions: %s; %s", strings.Join(transactions, "; "), waitFix)
}

// blockingTransactions describes the transactions that the server process waits for.
func blockingTransactions(ctx context.Context, cfg Config, pid uint32) ([]string, error) {
	conn, err := Connect(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer closeConn(conn.PgConn())
	// The text has the start of a transaction instead of its age, which would differ at each call.
	rows, _ := conn.Query(ctx, `
		SELECT coalesce('pid ' || a.pid || ' (' || concat_ws(', ', a.usename, nullif(a.application_name, ''), a.state,
		                'transaction open since ' || to_char(a.xact_start, 'YYYY-MM-DD HH24:MI:SS "UTC"')) || ')',
		                'a prepared transaction (see pg_prepared_xacts)')
		  FROM unnest(pg_blocking_pids($1)) AS b(pid) LEFT JOIN pg_stat_activity a ON a.pid = b.pid`, int32(pid)) // CollectRows returns the error
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

// publication is a publication as the server describes it.
type publication struct {
	oid       uint32
	owner     string
	ownedByUs bool
	inserts, updates, deletes, truncates,
	viaRoot bool
	tables  []uint32 // everything that it publishes, partitions by their root when viaRoot
	filters []uint32 // those with a row filter
}

// readPublication reads a publication. It returns nil if no publication has this name.
func readPublication(ctx context.Context, conn *pgx.Conn, name string) (*publication, error) {
	var p publication
	err := conn.QueryRow(ctx, `
		SELECT oid, pg_get_userbyid(pubowner)::text, pg_has_role(pubowner, 'USAGE'),
		       pubinsert, pubupdate, pubdelete, pubtruncate, pubviaroot
		  FROM pg_publication WHERE pubname = $1`, name).Scan(
		&p.oid, &p.owner, &p.ownedByUs, &p.inserts, &p.updates, &p.deletes, &p.truncates, &p.viaRoot)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read publication %s: %w", name, err)
	}
	rows, _ := conn.Query(ctx, `SELECT relid FROM pg_get_publication_tables($1::text)`, name) // CollectRows returns the error
	p.tables, err = pgx.CollectRows(rows, pgx.RowTo[uint32])
	if err != nil {
		return nil, fmt.Errorf("read tables of publication %s: %w", name, err)
	}
	version, err := serverVersion(conn.PgConn())
	if err != nil {
		return nil, err
	}
	if version >= 150000 {
		rows, _ := conn.Query(ctx, `SELECT prrelid FROM pg_publication_rel WHERE prpubid = $1 AND prqual IS NOT NULL`, p.oid) // CollectRows returns the error
		p.filters, err = pgx.CollectRows(rows, pgx.RowTo[uint32])
		if err != nil {
			return nil, fmt.Errorf("read row filters of publication %s: %w", name, err)
		}
	}
	return &p, nil
}

// setupPublication makes sure that the publication has the tables of the configuration. A table whose application could
// then no longer update or delete rows is not added, and is taken out if it is there.
func setupPublication(ctx context.Context, conn *pgx.Conn, cfg Config) error {
	names, err := parseTables(cfg.Tables)
	if err != nil {
		return err
	}
	relations, err := listRelations(ctx, conn)
	if err != nil {
		return err
	}
	selected, err := relations.selectTables(ctx, conn, cfg, names)
	if err != nil {
		return err
	}
	faultpoint.Hit("start", "selected")
	tables, err := withoutRefused(ctx, conn, cfg.Publication, selected)
	if err != nil {
		return err
	}
	if tables, err = withColumnLists(ctx, conn, cfg, tables); err != nil {
		return err
	}
	p, err := readPublication(ctx, conn, cfg.Publication)
	if err != nil {
		return err
	}
	if sql := publicationSQL(cfg.Publication, p, tables); sql != "" {
		if !cfg.CreatePublication {
			return fmt.Errorf("it does not exist or does not have all tables, and source.create is false; run: %s", sql)
		}
		if err := changePublication(ctx, conn, &PublicationPlan{Publication: cfg.Publication, SQL: []string{sql}, adding: oidsOf(tables)}); err != nil {
			return err
		}
	}
	_, err = KeepWritable(ctx, conn, cfg)
	return err
}

// publicationSQL returns the statement that adds the tables to the publication, or "" if it has them. p is nil if there
// is no publication.
func publicationSQL(name string, p *publication, tables catalogRelations) string {
	if p == nil {
		list := ""
		if len(tables) > 0 {
			list = " FOR TABLE " + tableList(tables)
		}
		return fmt.Sprintf("CREATE PUBLICATION %s%s WITH (publish_via_partition_root = true)", quoteIdentifier(name), list)
	}
	var missing catalogRelations
	for _, t := range tables {
		if !slices.Contains(p.tables, t.oid) {
			missing = append(missing, t)
		}
	}
	if len(missing) == 0 {
		return ""
	}
	return fmt.Sprintf("ALTER PUBLICATION %s ADD TABLE %s", quoteIdentifier(name), tableList(missing))
}

// tableList returns the tables, with their column lists, for a statement about a publication. It uses ONLY, because
// tables that inherit from them are separate tables.
func tableList(tables catalogRelations) string {
	var list []string
	for _, t := range tables {
		list = append(list, t.onlySQL()+t.columnList)
	}
	return strings.Join(list, ", ")
}

// onlySQL returns the relation for a statement, without the tables that inherit from it.
func (r catalogRelation) onlySQL() string {
	if r.kind == "p" {
		return r.name.sql()
	}
	return "ONLY " + r.name.sql()
}
