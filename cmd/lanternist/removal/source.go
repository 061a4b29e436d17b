package removal

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/migrations"
)

// onSource calls do with a connection to the source, and closes the connection.
func (r *Remover) onSource(ctx context.Context, do func(context.Context, *pgx.Conn) error) error {
	conn, err := cdc.Connect(ctx, capture.SourceConfig(r.cfg))
	if err != nil {
		return err
	}
	defer capture.CloseQuietly(conn)
	return do(ctx, conn)
}

// lookSource finds the slot, the publication and the SQL schema.
func (r *Remover) lookSource(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	err := r.onSource(ctx, func(ctx context.Context, conn *pgx.Conn) error {
		if err := r.recognizeSource(ctx, conn); err != nil {
			return err
		}
		if err := r.lookSlot(ctx, conn); err != nil {
			return err
		}
		return errors.Join(r.lookPublication(ctx, conn), r.lookSchema(ctx, conn))
	})
	if _, refused := errors.AsType[*refusedError](err); refused {
		return err
	}
	if pgErr, ok := errors.AsType[*pgconn.PgError](err); ok && pgErr.Code == "3D000" { // invalid_catalog_name
		r.keep("nothing in Postgres: %s", pgErr.Message)
		return nil
	}
	if err != nil {
		r.unreachable("Postgres", err)
	}
	return nil
}

// recognizeSource reads the identity of the database. It returns an error if the control store belongs to another one.
func (r *Remover) recognizeSource(ctx context.Context, conn *pgx.Conn) error {
	var now identity.Source
	if err := conn.QueryRow(ctx, "SELECT system_identifier::text, current_database()::text FROM pg_control_system()").Scan(&now.SystemID, &now.Database); err != nil {
		return fmt.Errorf("read the system identifier: %w", err)
	}
	if r.record != nil && (r.source.SystemID != now.SystemID || r.source.Database != now.Database) {
		return r.foreign(fmt.Sprintf("database %s of system %s", now.Database, now.SystemID))
	}
	r.source = now
	r.names = append(r.names, identity.Deployment(&now, r.cfg.Source.Slot))
	return nil
}

// lookSlot finds the slot. It returns an error if a daemon uses it.
func (r *Remover) lookSlot(ctx context.Context, conn *pgx.Conn) error {
	source := capture.SourceConfig(r.cfg)
	slot, err := cdc.ReadSlot(ctx, conn, source.Slot)
	switch {
	case errors.Is(err, cdc.ErrSlotMissing):
		return nil
	case err != nil:
		return err
	case slot.Database != r.source.Database:
		r.keep("replication slot %s: it belongs to database %q, and not to %q", slot.Name, slot.Database, r.source.Database)
		return nil
	case slot.ActivePID != 0:
		return errRunning(fmt.Sprintf("server process %d of Postgres sends it slot %s", slot.ActivePID, slot.Name))
	}
	retained := uint64(0)
	if slot.RestartLSN != 0 && slot.ServerFlush > slot.RestartLSN {
		retained = uint64(slot.ServerFlush - slot.RestartLSN)
	}
	r.remove("Postgres", fmt.Sprintf("replication slot %s, which retains %s of WAL", slot.Name, output.Bytes(int64(retained))), func(ctx context.Context) error {
		return cdc.DropSlot(ctx, source)
	})
	return nil
}

// lookPublication finds the publication. It is removed only if Lanternist has created it and no other slot may use it.
func (r *Remover) lookPublication(ctx context.Context, conn *pgx.Conn) error {
	name := r.cfg.Source.Publication
	var comment string
	err := conn.QueryRow(ctx, `SELECT coalesce(obj_description(oid, 'pg_publication'), '') FROM pg_publication WHERE pubname = $1`, name).Scan(&comment)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read publication %s: %w", name, err)
	}
	drop := "DROP PUBLICATION " + pgx.Identifier{name}.Sanitize()
	others, err := r.otherSlots(ctx, conn, name)
	switch {
	case err != nil:
		return err
	case comment != cdc.PublicationComment:
		r.keep("publication %s: nothing shows that Lanternist created it; when nobody needs it: %s;", name, drop)
		return nil
	case len(others) > 0:
		r.keep("publication %s: the reader of slot %s may use it, too; when it does not: %s;", name, strings.Join(others, ", "), drop)
		return nil
	}
	r.remove("Postgres", "publication "+name, func(ctx context.Context) error {
		return r.onSource(ctx, func(ctx context.Context, conn *pgx.Conn) error {
			_, err := conn.Exec(ctx, strings.Replace(drop, "PUBLICATION", "PUBLICATION IF EXISTS", 1))
			return err
		})
	})
	return nil
}

// otherSlots returns the slots of this database whose readers may use a publication. For a connected reader, the server
// shows the publication that it uses. If publication is "", all other slots are returned.
func (r *Remover) otherSlots(ctx context.Context, conn *pgx.Conn, publication string) ([]string, error) {
	rows, err := conn.Query(ctx, `
		SELECT s.slot_name::text FROM pg_replication_slots s LEFT JOIN pg_stat_activity a ON a.pid = s.active_pid
		 WHERE s.database = current_database() AND s.slot_type = 'logical' AND NOT s.temporary AND s.slot_name <> $1
		   AND ($2 = '' OR s.plugin = 'pgoutput' AND (a.query LIKE 'START_REPLICATION%' AND strpos(a.query, $2) = 0) IS NOT TRUE)
		 ORDER BY 1`, r.cfg.Source.Slot, publication)
	if err != nil {
		return nil, fmt.Errorf("list replication slots: %w", err)
	}
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

// lookSchema finds the SQL schema. It is kept if applications have stored anything in it, because that has no other copy.
func (r *Remover) lookSchema(ctx context.Context, conn *pgx.Conn) error {
	stored, err := migrations.Stored(ctx, conn)
	if err != nil || stored == nil {
		return err
	}
	what := fmt.Sprintf("schema lanternist (rows in the outbox: %s; events in the event store: %s)", output.Thousands(stored.Outbox), output.Thousands(stored.Events))
	if stored.Instances > 0 {
		what += fmt.Sprintf(", with %s not ended", output.Count(stored.Instances, "instance of a process that has", "instances of processes that have"))
	}
	others, err := r.otherSlots(ctx, conn, "")
	switch {
	case err != nil:
		return err
	case r.KeepSchema:
		r.keep("%s", what)
		return nil
	case *stored != migrations.Contents{}:
		r.keep("%s: it has data of your applications; to delete that: DROP SCHEMA lanternist CASCADE;", what)
		return nil
	case len(others) > 0:
		r.keep("%s: the reader of slot %s may need it, too; when it does not: DROP SCHEMA lanternist CASCADE;", what, strings.Join(others, ", "))
		return nil
	}
	dependents, err := pgconnect.Dependents(ctx, conn, "lanternist", nil)
	if err != nil {
		return fmt.Errorf("find what depends on schema lanternist: %w", err)
	}
	for _, text := range dependents {
		r.obstacles = append(r.obstacles, text+"; --keep-schema keeps both")
	}
	r.remove("Postgres", what, func(ctx context.Context) error { return r.onSource(ctx, removeEmptySchema) })
	return nil
}

// removeEmptySchema counts again, because an application may have written while the command waited for confirmation.
func removeEmptySchema(ctx context.Context, conn *pgx.Conn) error {
	stored, err := migrations.Stored(ctx, conn)
	if err != nil || stored == nil {
		return err
	}
	if *stored != (migrations.Contents{}) {
		return errors.New("an application has written to it meanwhile")
	}
	return migrations.Remove(ctx, conn)
}
