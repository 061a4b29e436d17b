package check

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/views"
)

// examinedSource is what a check has found in the source of a configuration.
type examinedSource struct {
	cfg      *config.Config
	report   *cdc.Report
	compiled []*views.View
	pgvector bool // a view needs it
}

// sql returns the script that prepares the source's database for the roles of the configuration.
func (s *examinedSource) sql(ctx context.Context) string {
	script := s.report.PrivilegeSQL(capture.SourceConfig(s.cfg))
	if views := s.cfg.Postgres; views != nil && !views.URL.IsZero() {
		if role, ok := sinks.RoleOf(ctx, s.cfg, views.URL); ok {
			script += "-- The schema of the views, for the role in postgres.url.\n" + postgres.SchemaSQL(views.Schema, role) + "\n"
			if s.pgvector {
				script += pgvectorSQL(ctx, s.cfg, role)
			}
			script += s.ledgersSQL(ctx)
		}
	}
	if state := s.cfg.Journal; state.InPostgres() {
		if role, ok := sinks.RoleOf(ctx, s.cfg, state.URL); ok {
			script += "-- The schema of the state, for the role in journal.url.\n" + postgres.SchemaSQL(state.Schema, role) + "\n"
		}
	}
	return script
}

// ledgersSQL returns the statements that let the role in source.url capture the ledgers of views with consumers.
func (s *examinedSource) ledgersSQL(ctx context.Context) (script string) {
	role, known := sinks.RoleOf(ctx, s.cfg, s.cfg.Source.URL)
	if !known {
		return ""
	}
	quote := func(names ...string) string { return pgx.Identifier(names).Sanitize() }
	for _, view := range events.ConsumedViews(s.cfg) {
		block := fmt.Sprintf(`BEGIN
  GRANT USAGE ON SCHEMA %[1]s TO %[3]s;
  GRANT SELECT ON TABLE %[2]s TO %[3]s;
  BEGIN ALTER PUBLICATION %[4]s ADD TABLE %[2]s; EXCEPTION WHEN duplicate_object THEN NULL; END;
EXCEPTION WHEN undefined_table THEN RAISE WARNING $$%%: run this script again when the daemon has built the view$$, SQLERRM;
END`, quote(s.cfg.Postgres.Schema), quote(s.cfg.Postgres.Schema, postgres.LedgerName(view)), quote(role), quote(s.cfg.Source.Publication))
		script += "-- The ledger of view " + view + ", for its consumers. The daemon creates it.\nDO '" + strings.ReplaceAll(block, "'", "''") + "';\n"
	}
	return script
}
