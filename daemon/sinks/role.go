package sinks

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/pgconnect"
)

const identifyTimeout = 20 * time.Second

// RoleOf returns the role of a URL, and whether that URL leads to the source's database. URLs with different
// addresses may do so, for example through a pooler. The role is "" if a URL is invalid or does not connect.
func RoleOf(ctx context.Context, cfg *config.Config, url config.Secret) (role string, inSource bool) {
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
	ctx, cancel := context.WithTimeout(ctx, identifyTimeout)
	defer cancel()
	role, there, err := identify(ctx, other)
	if err != nil {
		return "", false
	}
	_, here, err := identify(ctx, source)
	if err != nil {
		return "", false
	}
	return role, here == there
}

// identify returns the role of a connection, and an identifier of its database that does not depend on the address.
func identify(ctx context.Context, conf *pgconnect.Config) (role, database string, err error) {
	conn, err := conf.Connect(ctx)
	if err != nil {
		return "", "", err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	err = conn.QueryRow(ctx, "SELECT current_user::text, system_identifier || ' ' || current_database() FROM pg_control_system()",
		pgx.QueryExecModeExec).Scan(&role, &database)
	return role, database, err
}
