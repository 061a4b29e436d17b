package cdc

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
)

// LoadConfigured is like LoadCatalog for Config.Tables, and leaves out the withheld columns. Unlike LoadCaptured, it does
// not depend on the rights of the connection's role.
func LoadConfigured(ctx context.Context, conn *pgx.Conn, cfg Config) ([]*row.Schema, error) {
	return loadTables(ctx, conn, cfg, cfg.Tables, func(_ context.Context, all catalogRelations, names []tableName) (catalogRelations, error) {
		return all.find(names)
	})
}
