package cdc

import (
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/pgconnect"
)

// versionMin is the oldest version of Postgres whose catalog the daemon can read.
const versionMin = 140000

// connection reports why connecting failed.
func (r *Report) connection(ctx context.Context, cfg Config, err error) {
	pc, parseErr := normalConfig(cfg)
	if parseErr != nil {
		r.block("configuration", "url: "+parseErr.Error(), "-- correct source.url in the configuration")
		return
	}
	if pooler, ok := errors.AsType[*poolerError](err); ok {
		r.block("pooler", pooler.what, "-- "+pooler.fix)
		return
	}
	at := addresses(&pc.Config)
	var refusal *pgconn.PgError
	if !errors.As(err, &refusal) {
		what := fmt.Sprintf("no Postgres server answers at %s: %s", at, reason(err))
		r.block("unreachable", what, "-- correct host, port and sslmode in source.url, or start the server; it must listen on that address (listen_addresses)")
		return
	}
	switch refusal.Code {
	case "42704":
		r.unknownParameters(ctx, cfg, pc, refusal)
	case "28P01":
		r.block("authentication", fmt.Sprintf("%s refuses the password of user %q", at, pc.User),
			"-- correct the user and password in source.url; create a role with: CREATE ROLE "+quoteIdentifier(pc.User)+" LOGIN PASSWORD '…'; "+providerOfHost(pc.Host).permitReplication(pc.User))
	case "28000":
		r.block("authentication", fmt.Sprintf("%s refuses user %q: %s", at, pc.User, refusal.Message),
			"-- the role must exist and be allowed to log in, and pg_hba.conf must let it in from this machine")
	case "3D000":
		what := fmt.Sprintf("database %q does not exist on %s%s", pc.Database, at, diag.Suggestion(pc.Database, otherDatabases(ctx, cfg)))
		r.block("database-missing", what, "CREATE DATABASE "+quoteIdentifier(pc.Database)+";")
	case "53300":
		r.block("connections", fmt.Sprintf("%s has no connection left: %s", at, refusal.Message),
			providerOfHost(pc.Host).set("max_connections", "…", true))
	default:
		r.block("refused", fmt.Sprintf("%s refuses the connection: %s (SQLSTATE %s)", at, refusal.Message, refusal.Code),
			"-- see the server's log")
	}
}

var quotedName = regexp.MustCompile(`"([^"]+)"`)

// unknownParameters reports all parameters of the URL that the server does not know. The server names one at a time.
func (r *Report) unknownParameters(ctx context.Context, cfg Config, pc *pgconnect.Config, refusal *pgconn.PgError) {
	var names []string
	for {
		found := quotedName.FindStringSubmatch(refusal.Message)
		if found == nil || pc.RuntimeParams[found[1]] == "" {
			break
		}
		names = append(names, found[1])
		delete(pc.RuntimeParams, found[1])
		conn, err := pc.Connect(ctx)
		if err == nil {
			closeConn(conn.PgConn())
			break
		}
		if !errors.As(err, &refusal) || refusal.Code != "42704" {
			break
		}
	}
	if len(names) == 0 {
		r.block("refused", fmt.Sprintf("%s refuses the connection: %s", addresses(&pc.Config), refusal.Message), "-- correct the parameters of source.url")
		return
	}
	slices.Sort(names)
	fix := "-- remove from source.url: " + strings.Join(names, ", ")
	if slices.Contains(names, "schema") {
		fix += " (source.tables names the tables with their schema)"
	}
	r.block("url-parameter", fmt.Sprintf("source.url has parameters that Postgres does not know: %s", strings.Join(names, ", ")), fix)
}

// addresses returns the servers that are tried, in order.
func addresses(pc *pgconn.Config) string { return strings.Join(pgconnect.Addresses(pc), ", ") }

// reason returns the cause of a connection error, without the text that pgconn adds.
func reason(err error) string {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Err.Error()
	}
	if dns, ok := errors.AsType[*net.DNSError](err); ok {
		return dns.Error()
	}
	lines := strings.Split(err.Error(), "\n")
	return strings.TrimSpace(lines[len(lines)-1])
}

// otherDatabases returns the databases of a server, which it reads through the database postgres.
func otherDatabases(ctx context.Context, cfg Config) []string {
	pc, err := normalConfig(cfg)
	if err != nil {
		return nil
	}
	pc.Database = "postgres"
	conn, err := pc.Connect(ctx)
	if err != nil {
		return nil
	}
	defer closeConn(conn.PgConn())
	rows, _ := conn.Query(ctx, `SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate ORDER BY 1`) // CollectRows returns the error
	names, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return nil
	}
	return names
}

// server checks version and settings of the server.
func (p *preflight) server(ctx context.Context) (err error) {
	if p.version, err = serverVersion(p.conn.PgConn()); err != nil {
		return err
	}
	p.Source.ServerVersion = p.version
	p.refuseOldVersion(p.version)
	if p.provider, err = recognizeProvider(ctx, p.conn); err != nil {
		return err
	}
	var level string
	var standby bool
	err = p.conn.QueryRow(ctx, `
		SELECT current_database(), current_setting('wal_level'), pg_is_in_recovery(),
		       current_setting('max_replication_slots')::int, (SELECT count(*) FROM pg_replication_slots)::int,
		       current_setting('max_wal_senders')::int, (SELECT count(*) FROM pg_stat_replication)::int`).Scan(
		&p.Source.Database, &level, &standby, &p.slots.limit, &p.slots.used, &p.senders.limit, &p.senders.used)
	if err != nil {
		return fmt.Errorf("read settings: %w", err)
	}
	if level != "logical" {
		p.block("wal-level", fmt.Sprintf("wal_level is %s, it must be logical", level),
			p.provider.logical())
	}
	if p.conn.PgConn().ParameterStatus("server_encoding") == encodingNone {
		p.warn("encoding", "the database's encoding is SQL_ASCII: bytes that are not UTF-8 are replaced by U+FFFD in documents",
			"-- dump the database and restore it into one created with ENCODING 'UTF8'")
	}
	if standby {
		p.block("standby", "the server is a standby: publications cannot be created there", "-- set source.url to the primary")
	}
	return nil
}

func (r *Report) refuseOldVersion(version int) {
	if version < versionMin {
		r.block("version", fmt.Sprintf("the server is Postgres %d; the oldest that can be captured is %d", version/10000, versionMin/10000),
			"-- upgrade the server")
	}
}

// role checks what the user may do, apart from single tables.
func (p *preflight) role(ctx context.Context) error {
	err := p.conn.QueryRow(ctx, `
		SELECT r.rolname::text, r.rolsuper,
		       r.rolreplication OR r.rolsuper OR EXISTS (SELECT FROM pg_roles m
		          WHERE m.rolname IN ('rds_replication') AND pg_has_role(r.oid, m.oid, 'MEMBER')),
		       has_database_privilege(current_database(), 'CREATE')
		  FROM pg_roles r WHERE r.rolname = current_user`).Scan(&p.user, &p.superuser, &p.mayRepl, &p.mayCreate)
	if err != nil {
		return fmt.Errorf("read role: %w", err)
	}
	if !p.mayRepl && !p.schemaOnly {
		p.block("role-replication", fmt.Sprintf("role %q may not replicate", p.user),
			p.provider.permitReplication(p.user))
	}
	return nil
}

// replication tries a replication connection, which pg_hba.conf and poolers treat as another kind.
func (p *preflight) replication(ctx context.Context) error {
	if !p.mayRepl {
		return nil
	}
	conn, _, err := connectReplication(ctx, p.cfg)
	if err != nil {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		p.block("replication-connection", "a replication connection is refused: "+reason(err),
			"-- connect directly, not through a pooler, and let the role in by pg_hba.conf; max_wal_senders must leave one free")
		return nil
	}
	defer closeConn(conn)
	identity, err := pglogrepl.IdentifySystem(ctx, conn)
	if err != nil {
		return fmt.Errorf("identify system: %w", err)
	}
	p.Source.SystemID, p.Source.Timeline = identity.SystemID, identity.Timeline
	return nil
}

// slot checks the replication slot, and that enough slots and WAL senders are free.
func (p *preflight) slot(ctx context.Context) error {
	needed := 1 // the temporary slot of a snapshot
	slot, err := ReadSlot(ctx, p.conn, p.cfg.Slot)
	switch {
	case errors.Is(err, ErrSlotMissing):
		needed++
		if !p.cfg.CreateSlot {
			p.block("slot-missing", fmt.Sprintf("replication slot %s does not exist, and source.create is false", p.cfg.Slot),
				fmt.Sprintf("SELECT pg_create_logical_replication_slot(%s, 'pgoutput');", quoteLiteral(p.cfg.Slot)))
		}
	case err != nil:
		return err
	default:
		p.Source.ConfirmedFlush = slot.ConfirmedFlush
		p.existingSlot(slot)
		if err := p.slotOrder(ctx, slot); err != nil {
			return err
		}
	}
	if p.slots.free() < needed {
		p.block("slots", fmt.Sprintf("%d replication slots are free, %d are needed (one for the stream, one temporarily during the first load); max_replication_slots is %d", p.slots.free(), needed, p.slots.limit),
			p.provider.set("max_replication_slots", strconv.Itoa(p.slots.used+needed+headroom), true)+
				"\n-- or list the slots that are not being read: SELECT slot_name, database, restart_lsn FROM pg_replication_slots WHERE NOT active;"+
				"\n-- and drop one that no program needs any more: SELECT pg_drop_replication_slot('NAME');")
	}
	if p.senders.free() < needed {
		p.block("wal-senders", fmt.Sprintf("%d WAL senders are free, %d are needed", p.senders.free(), needed),
			p.provider.set("max_wal_senders", strconv.Itoa(p.senders.used+needed+headroom), true))
	}
	return nil
}

// headroom is how many more slots or WAL senders a fix suggests than are needed, because each change needs a restart.
const headroom = 4
