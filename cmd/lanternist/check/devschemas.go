package check

import (
	"context"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cmd/lanternist/dev"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
)

// checkDevSchemas warns of each schema of "lanternist dev" in the source whose run has no slot there.
func checkDevSchemas(ctx context.Context, cfg *config.Config) (warnings []kind.Problem) {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	conn, err := cdc.Connect(ctx, capture.SourceConfig(cfg))
	if err != nil {
		return problemsOf("source", err)
	}
	defer capture.CloseQuietly(conn)
	var schemas []string
	err = conn.QueryRow(ctx, `SELECT ARRAY(SELECT nspname::text FROM pg_namespace
		EXCEPT SELECT slot_name::text FROM pg_replication_slots WHERE database = current_database() ORDER BY 1)`).Scan(&schemas)
	if err != nil {
		return problemsOf("source", err)
	}
	for _, name := range schemas {
		if dev.IsName(name) {
			warnings = append(warnings, kind.Problem{
				Where: "source", Warning: true,
				What: "schema " + name + " has documents of `lanternist dev`, from a dump or from a killed run",
				Fix:  "DROP SCHEMA " + name + " CASCADE; -- unless a run on another source writes here",
			})
		}
	}
	return warnings
}
