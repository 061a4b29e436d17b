package cdc

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
)

// Planner determines how tables are copied: their definitions, their approximate sizes, and the ranges that divide
// them. It reads their current state without a snapshot, because this can take long. Its results are estimates, or
// Session.Copy checks them again. One goroutine uses it.
type Planner struct {
	cfg  Config
	conn *pgx.Conn
}

// OpenPlanner connects to the source. The planner must be closed.
func OpenPlanner(ctx context.Context, cfg Config) (*Planner, error) {
	cfg = cfg.withDefaults()
	conn, err := Connect(ctx, cfg)
	if err != nil {
		return nil, err
	}
	return &Planner{cfg: cfg, conn: conn}, nil
}

// Close ends the connection.
func (p *Planner) Close() { closeConn(p.conn.PgConn()) }

// in runs f in a transaction of its own; see readTables.
func (p *Planner) in(ctx context.Context, f func(*pgx.Conn) error) error {
	return readTables(ctx, p.conn, func() error { return f(p.conn) })
}

// Definition returns the current definition of the table with the OID of schema, like LoadCaptured. It is not
// registered yet.
func (p *Planner) Definition(ctx context.Context, schema *row.Schema) (now *row.Schema, err error) {
	err = p.in(ctx, func(conn *pgx.Conn) error {
		definitions, err := capturedDefinitions(ctx, conn, p.cfg, []uint32{schema.OID})
		if err != nil {
			return err
		}
		if now = definitions[schema.OID]; now == nil {
			return fmt.Errorf("describe %s: %w", schema.QualifiedName(), pgx.ErrNoRows)
		}
		return nil
	})
	return now, err
}

// EstimateRows returns the server's estimate of the table's number of rows.
func (p *Planner) EstimateRows(ctx context.Context, schema *row.Schema) (rows int64, err error) {
	err = p.in(ctx, func(conn *pgx.Conn) error {
		table, err := findTable(ctx, conn, schema)
		if err != nil {
			return err
		}
		rows, err = estimateRows(ctx, conn, table)
		return err
	})
	return rows, err
}

// findTable returns the table for a FROM clause. It looks up the current name by OID, because statements resolve
// current names, whatever the snapshot.
func findTable(ctx context.Context, conn *pgx.Conn, schema *row.Schema) (string, error) {
	var name, kind string
	err := conn.QueryRow(ctx, `SELECT oid::regclass::text, relkind::text FROM pg_class WHERE oid = $1`, schema.OID).Scan(&name, &kind)
	if err != nil {
		return "", fmt.Errorf("find table %s: %w", schema.QualifiedName(), err)
	}
	if kind == "p" {
		return name, nil
	}
	return "ONLY " + name, nil
}

func estimateRows(ctx context.Context, conn *pgx.Conn, table string) (int64, error) {
	rows, _, err := estimateSize(ctx, conn, table, "")
	return rows, err
}

// estimateSize is like estimateRows, and also returns the average bytes of some columns in the table's pages.
func estimateSize(ctx context.Context, conn *pgx.Conn, table, columns string) (rows, width int64, err error) {
	var text string
	if err := conn.QueryRow(ctx, "EXPLAIN (FORMAT JSON) SELECT "+columns+" FROM "+table).Scan(&text); err != nil {
		return 0, 0, fmt.Errorf("estimate rows of %s: %w", table, err)
	}
	var plans []struct {
		Plan struct {
			Rows  float64 `json:"Plan Rows"`
			Width int64   `json:"Plan Width"`
		}
	}
	if err := json.Unmarshal([]byte(text), &plans); err != nil || len(plans) == 0 {
		return 0, 0, fmt.Errorf("estimate rows of %s: plan %q: %w", table, text, err)
	}
	return int64(plans[0].Plan.Rows), plans[0].Plan.Width, nil
}
