package check

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/cloud/pgconnect"
	"github.com/lanternist/lanternist/internal/engine/capture"
	"github.com/lanternist/lanternist/internal/engine/kind"
	"github.com/lanternist/lanternist/projectors/postgres"
)

// examinedSource is what a check has found in the source of a configuration.
type examinedSource struct {
	cfg      *config.Config
	report   *cdc.Report
	pgvector bool // a view needs it
}

// sql returns the script that prepares the source's database for the roles of the configuration.
func (s *examinedSource) sql(ctx context.Context) string {
	script := s.report.PrivilegeSQL(capture.SourceConfig(s.cfg))
	if views := s.cfg.Postgres; views != nil && !views.URL.IsZero() {
		if role, ok := roleOf(ctx, s.cfg, views.URL); ok {
			script += "-- The schema of the views, for the role in postgres.url.\n" + postgres.SchemaSQL(views.Schema, role) + "\n"
			if s.pgvector {
				script += pgvectorSQL(ctx, s.cfg, role)
			}
		}
	}
	if state := s.cfg.Journal; state.InPostgres() {
		if role, ok := roleOf(ctx, s.cfg, state.URL); ok {
			script += "-- The schema of the state, for the role in journal.url.\n" + postgres.SchemaSQL(state.Schema, role) + "\n"
		}
	}
	return script
}

// roleOf returns the role of a URL, and whether that URL leads to the source's database. URLs with different
// addresses may do so, for example through a pooler. Other checks report a URL that is invalid or does not connect.
func roleOf(ctx context.Context, cfg *config.Config, url config.Secret) (role string, inSource bool) {
	other, err := pgconnect.Parse(url.Renewable())
	if err != nil {
		return "", false
	}
	source, err := pgconnect.Parse(cfg.Source.URL.Renewable())
	if err != nil {
		return "", false
	}
	if other.Host == source.Host && other.Port == source.Port && other.Database != "" && other.Database == source.Database {
		return other.User, true // the role may not exist yet
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	role, there, err := identify(ctx, other)
	if err != nil {
		return "", false
	}
	_, here, err := identify(ctx, source)
	return role, err == nil && here == there
}

// identify returns the role of a connection, and an identifier of its database that does not depend on the address.
func identify(ctx context.Context, conf *pgconnect.Config) (role, database string, err error) {
	conn, err := conf.Connect(ctx)
	if err != nil {
		return "", "", err
	}
	defer capture.CloseQuietly(conn)
	err = conn.QueryRow(ctx, "SELECT current_user::text, system_identifier || ' ' || current_database() FROM pg_control_system()",
		pgx.QueryExecModeExec).Scan(&role, &database)
	return role, database, err
}
