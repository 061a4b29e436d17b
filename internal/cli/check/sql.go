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
	cfg    *config.Config
	report *cdc.Report
}

// sql returns the script that prepares the source's database for the roles of the configuration.
func (s *examinedSource) sql(ctx context.Context) string {
	script := s.report.PrivilegeSQL(capture.SourceConfig(s.cfg))
	if role, ok := viewsRole(ctx, s.cfg); ok {
		script += "-- The schema of the views, for the role in postgres.url.\n" + postgres.SchemaSQL(s.cfg.Postgres.Schema, role) + "\n"
	}
	return script
}

// viewsRole returns the role of postgres.url, and whether that URL leads to the source's database. URLs with different
// addresses may do so, for example through a pooler. Other checks report a URL that is invalid or does not connect.
func viewsRole(ctx context.Context, cfg *config.Config) (role string, inSource bool) {
	if cfg.Postgres == nil || cfg.Postgres.URL.IsZero() {
		return "", false
	}
	views, err := pgconnect.Parse(cfg.Postgres.URL.Renewable())
	if err != nil {
		return "", false
	}
	source, err := pgconnect.Parse(cfg.Source.URL.Renewable())
	if err != nil {
		return "", false
	}
	if views.Host == source.Host && views.Port == source.Port && views.Database != "" && views.Database == source.Database {
		return views.User, true // the role may not exist yet
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	role, there, err := identify(ctx, views)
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
