package cdc

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
)

// CheckWidth returns ErrRedefined if the snapshot has a column of the table that was added after the schema was read.
// Copy leaves such a column out, although rows may have values in it.
func (s *Session) CheckWidth(ctx context.Context, schema *row.Schema) error {
	if schema.Width == 0 {
		return nil
	}
	return s.in(ctx, func(conn *pgx.Conn) error {
		var added *string
		err := conn.QueryRow(ctx, `SELECT min(attname::text) FROM pg_attribute WHERE attrelid = $1 AND attnum > $2 AND NOT attisdropped`,
			schema.OID, schema.Width).Scan(&added)
		switch {
		case err != nil:
			return fmt.Errorf("read columns of %s: %w", schema.QualifiedName(), err)
		case added != nil:
			return fmt.Errorf("copy %s: column %s is new: %w", schema.QualifiedName(), *added, ErrRedefined)
		}
		return nil
	})
}
