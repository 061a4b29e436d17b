package capture

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/ingest"
)

// writeGuard removes tables from the publication if the server refuses their updates and deletes, so that applications
// can write again. Only one goroutine may use it.
type writeGuard struct {
	source  *Source
	tables  *ingest.Tables
	catalog cdc.WritableWatch
	refused map[uint32]string // why, for tables that the daemon may not take out
	failed  string            // the last error
}

// look examines the published tables once. It returns those that the daemon may not remove, with the reason and the
// fix.
func (g *writeGuard) look(ctx context.Context, conn *pgx.Conn) (list []string) {
	var tables []cdc.Unwritable
	err := g.source.stillLeads(ctx)
	if err == nil {
		tables, err = g.catalog.Keep(ctx, conn, g.source.Config())
	}
	if err != nil {
		if text := err.Error(); !errors.Is(ctx.Err(), context.Canceled) && text != g.failed {
			g.failed = text
			g.source.log.Warn("it is not known whether applications can write to the published tables", "error", err)
		}
		return nil
	}
	g.failed = ""
	refused := map[uint32]string{}
	for _, t := range tables {
		if t.Removed {
			g.source.log.Warn("table taken out of the publication, because the server refused its application's updates and deletes",
				"table", t.Table, "why", t.Why, "fix", t.Fix)
			g.tables.Look() // its views are paused, and it is captured again when it is fixed
			continue
		}
		fix := t.Fix
		if t.Remove != "" {
			fix = t.Remove + "; -- or: " + fix
		}
		list = append(list, t.Why+"; fix: "+fix)
		if refused[t.OID] = t.Why; g.refused[t.OID] != t.Why {
			g.source.log.Error("the server refuses every update and delete of a table, because it is published", "table", t.Table, "why", t.Why, "fix", fix)
		}
	}
	g.refused = refused
	return list
}
