package check

import (
	"context"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/engine/capture"
	"github.com/lanternist/lanternist/internal/engine/sinks"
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
		}
	}
	if state := s.cfg.Journal; state.InPostgres() {
		if role, ok := sinks.RoleOf(ctx, s.cfg, state.URL); ok {
			script += "-- The schema of the state, for the role in journal.url.\n" + postgres.SchemaSQL(state.Schema, role) + "\n"
		}
	}
	return script
}
