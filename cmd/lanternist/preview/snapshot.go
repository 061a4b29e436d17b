package preview

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/cdc"
)

// closeTimeout limits the wait for the server when a snapshot is closed.
const closeTimeout = 2 * time.Second

// snapshot is a read-only transaction on its own connection.
type snapshot struct {
	conn    *pgx.Conn
	dialect dialect
}

// openSnapshot begins the transaction. The server ends it if a statement or a pause takes longer than timeout.
func openSnapshot(ctx context.Context, cfg cdc.Config, timeout time.Duration) (*snapshot, error) {
	conn, err := cdc.Connect(ctx, cfg)
	if err != nil {
		return nil, err
	}
	s := &snapshot{conn: conn}
	// Parallel plans would make costs incomparable.
	err = s.exec(ctx, fmt.Sprintf(`BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL max_parallel_workers_per_gather = 0;
		SET LOCAL statement_timeout = %d; SET LOCAL idle_in_transaction_session_timeout = %[1]d; SAVEPOINT kept`, timeout.Milliseconds()))
	if err == nil {
		s.dialect, err = readDialect(ctx, conn)
	}
	if err != nil {
		s.close(ctx)
		return nil, err
	}
	return s, nil
}

func (s *snapshot) close(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	_ = s.conn.Close(ctx) // the transaction has written nothing
	select {
	case <-s.conn.PgConn().CleanupDone(): // an interrupted statement is canceled
	case <-ctx.Done():
	}
}

func (s *snapshot) exec(ctx context.Context, sql string) error {
	_, err := s.conn.PgConn().Exec(ctx, sql).ReadAll()
	return err
}

// keep runs a statement whose lock or cursor must outlast the rollbacks of query.
func (s *snapshot) keep(ctx context.Context, sql string) error {
	return s.exec(ctx, sql+"; RELEASE kept; SAVEPOINT kept")
}

// query calls visit with the texts of each row; nil is null. A parameter that is no value of its type equals nothing, so
// the result is then empty. After an error, the snapshot can only be closed.
func (s *snapshot) query(ctx context.Context, sql string, params [][]byte, visit func(texts [][]byte) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	result := s.conn.PgConn().ExecParams(ctx, sql, params, nil, nil, nil)
	bound := len(result.FieldDescriptions()) > 0
	for result.NextRow() {
		if err := visit(result.Values()); err != nil {
			cancel() // otherwise Close reads all rows
			_, _ = result.Close()
			return err
		}
	}
	_, err := result.Close()
	const dataException = "22"
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && !bound && len(params) > 0 && strings.HasPrefix(refusal.Code, dataException) {
		return s.exec(ctx, "ROLLBACK TO kept")
	}
	return err
}

// estimate is what the planner expects of a statement.
type estimate struct {
	Rows float64 `json:"Plan Rows"`
	Cost float64 `json:"Total Cost"`
}

func (s *snapshot) explain(ctx context.Context, sql string, params [][]byte) (estimate, error) {
	var plans [1]struct{ Plan estimate }
	err := s.query(ctx, "EXPLAIN (FORMAT JSON) "+sql, params, func(texts [][]byte) error { return json.Unmarshal(texts[0], &plans) })
	return plans[0].Plan, err
}

// lock keeps migrations from a table, and estimates its size. A table that was replaced, truncated or rewritten after
// the snapshot began would look empty, and is an error.
func (s *snapshot) lock(ctx context.Context, t *table) error {
	if t.locked {
		return nil
	}
	// LOCK TABLE would need a right on the whole table.
	if err := s.keep(ctx, t.selectSQL+" LIMIT 0"); err != nil {
		return err
	}
	var changed bool
	err := s.conn.QueryRow(ctx, `SELECT $2::text::regclass::oid <> $1::oid OR EXISTS (SELECT FROM pg_class
		WHERE oid = ANY($1::oid || ARRAY(SELECT relid::oid FROM pg_partition_tree($1::oid))) AND relfilenode <> pg_relation_filenode(oid))`,
		t.schema.OID, t.quotedName()).Scan(&changed)
	if err != nil {
		return err
	}
	if changed {
		return fmt.Errorf("%s: %w; run the command again", t.schema.QualifiedName(), cdc.ErrRewritten)
	}
	t.locked = true
	t.whole, err = s.explain(ctx, t.selectSQL, nil)
	return err
}
