package cdc

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
)

// SignReader compares signs with the catalog, on a connection of its own. One goroutine uses it.
type SignReader struct {
	conn        *pgx.Conn
	publication string
	settler     settler
}

// OpenSignReader connects to the source. The reader must be closed.
func OpenSignReader(ctx context.Context, cfg Config) (*SignReader, error) {
	cfg = cfg.withDefaults()
	conn, err := Connect(ctx, cfg)
	if err != nil {
		return nil, err
	}
	// Planning takes much longer than the query. The one plan must also suit catalogs that grow later.
	_, err = conn.Exec(ctx, `SET plan_cache_mode = force_generic_plan; SET enable_seqscan = off; SET enable_bitmapscan = off`)
	if err != nil {
		closeConn(conn.PgConn())
		return nil, fmt.Errorf("prepare to read the signs of tables: %w", err)
	}
	return &SignReader{conn: conn, publication: cfg.Publication}, nil
}

// Close ends the connection.
func (r *SignReader) Close() { closeConn(r.conn.PgConn()) }

// Read reads the present state of signs with one query. signs may have duplicates.
func (r *SignReader) Read(ctx context.Context, signs []*Sign) (*Signs, error) {
	now, err := querySigns(ctx, r.conn, r.publication, signs)
	if err != nil {
		return nil, err
	}
	r.settler.settle(&now.Moment)
	return now, nil
}

// Named returns the permanent tables of all schemas that have one of the names, with OID and name only.
func (r *SignReader) Named(ctx context.Context, names []string) (found []*row.Schema, err error) {
	rows, _ := r.conn.Query(ctx, `
		SELECT c.oid, (SELECT n.nspname::text FROM pg_namespace n WHERE n.oid = c.relnamespace), c.relname::text
		  FROM pg_class c WHERE c.relname = ANY($1::name[]) AND c.relkind IN ('r', 'p') AND c.relpersistence = 'p'`, names) // CollectRows returns the error
	found, err = pgx.CollectRows(rows, func(r pgx.CollectableRow) (*row.Schema, error) {
		s := &row.Schema{}
		return s, r.Scan(&s.OID, &s.Namespace, &s.Name)
	})
	if err != nil {
		return nil, fmt.Errorf("look for tables by their names: %w", err)
	}
	return found, nil
}
