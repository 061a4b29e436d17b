package cdc

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// provider is a managed Postgres service. Its users are not superusers, so each service has its own way to change
// settings and rights.
type provider string

// The services that are recognized. docs/operation/managed-postgres.md describes each.
const (
	selfManaged provider = ""
	amazonRDS   provider = "Amazon RDS"
	aurora      provider = "Amazon Aurora"
	cloudSQL    provider = "Cloud SQL"
	azure       provider = "Azure Database for PostgreSQL"
	supabase    provider = "Supabase"
	neon        provider = "Neon"
)

// hostProviders are the endings of the services' host names.
var hostProviders = []struct {
	ending string
	provider
}{
	{".rds.amazonaws.com", amazonRDS}, {".rds.amazonaws.com.cn", amazonRDS},
	{".postgres.database.azure.com", azure},
	{".supabase.co", supabase}, {".supabase.com", supabase},
	{".neon.tech", neon},
}

// roleProviders are roles that only a service has. Supabase and Neon have roles of their own on servers that they run
// elsewhere.
var roleProviders = []struct {
	role string
	provider
}{
	{"neon_superuser", neon}, {"supabase_admin", supabase}, {"rds_superuser", amazonRDS}, {"cloudsqlsuperuser", cloudSQL}, {"azure_pg_admin", azure},
}

// providerOfHost recognizes a service by the name of a host.
func providerOfHost(host string) provider {
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	for _, p := range hostProviders {
		if strings.HasSuffix(host, p.ending) {
			if p.provider == amazonRDS && strings.Contains(host, ".cluster-") {
				return aurora
			}
			return p.provider
		}
	}
	return selfManaged
}

// recognizeProvider recognizes the service by its roles, because a proxy can hide the server's host name. If no role is
// known, it uses the host name.
func recognizeProvider(ctx context.Context, conn *pgx.Conn) (provider, error) {
	var roles []string
	var isAurora bool
	err := conn.QueryRow(ctx, `SELECT array(SELECT rolname::text FROM pg_roles), EXISTS (SELECT FROM pg_proc WHERE proname = 'aurora_version')`).Scan(&roles, &isAurora)
	if err != nil {
		return selfManaged, fmt.Errorf("read roles: %w", err)
	}
	if isAurora {
		return aurora, nil
	}
	for _, p := range roleProviders {
		if slices.Contains(roles, p.role) {
			return p.provider, nil
		}
	}
	return providerOfHost(conn.Config().Host), nil
}

// set returns the statement or the instruction that changes a setting of the server.
func (p provider) set(name, value string, restart bool) string {
	then := ""
	if restart {
		then = ", then restart the server"
	}
	switch p {
	case amazonRDS:
		return fmt.Sprintf("-- %s: set %s = %s in the instance's DB parameter group%s", p, name, value, then)
	case aurora:
		return fmt.Sprintf("-- %s: set %s = %s in the DB cluster parameter group%s", p, name, value, then)
	case cloudSQL:
		return fmt.Sprintf("-- %s: set the database flag %s = %s of the instance%s", p, name, value, then)
	case azure:
		return fmt.Sprintf("-- %s: set the server parameter %s = %s%s", p, name, value, then)
	case supabase:
		return fmt.Sprintf("-- %s: supabase postgres-config update --experimental --project-ref … --config %s=%s", p, name, value)
	case neon:
		return fmt.Sprintf("-- %s: ask the support team to change %s", p, name)
	}
	if restart {
		return fmt.Sprintf("ALTER SYSTEM SET %s = %s; -- then restart the server", name, sqlValue(value))
	}
	return fmt.Sprintf("ALTER SYSTEM SET %s = %s; SELECT pg_reload_conf();", name, sqlValue(value))
}

// limitRetention returns the fix that sets max_slot_wal_keep_size, with remark, or advice if the setting is read-only.
func (p provider) limitRetention(value, remark string) string {
	if p == azure {
		return fmt.Sprintf("-- %s: max_slot_wal_keep_size is read-only; set an alert on the metric Storage Used", p)
	}
	return p.set("max_slot_wal_keep_size", value, false) + remark
}

// sqlValue returns the value of a setting as it is written in ALTER SYSTEM. Numbers, and the placeholder that a person
// fills in, have no quotes.
func sqlValue(value string) string {
	if value == "…" || strings.Trim(value, "-0123456789") == "" {
		return value
	}
	return quoteLiteral(value)
}

// logical returns the statement or the instruction that turns on logical decoding.
func (p provider) logical() string {
	switch p {
	case amazonRDS, aurora:
		return p.set("rds.logical_replication", "1", true)
	case cloudSQL:
		return p.set("cloudsql.logical_decoding", "on", true)
	case neon:
		return "-- " + string(p) + ": turn on logical replication in the project's settings in the Neon Console"
	}
	return p.set("wal_level", "logical", true)
}

// permitReplication returns the statement or the instruction that lets a role replicate.
func (p provider) permitReplication(role string) string {
	switch p {
	case amazonRDS, aurora:
		return "GRANT rds_replication TO " + quoteIdentifier(role) + ";"
	case supabase:
		return "ALTER ROLE " + quoteIdentifier(role) + " REPLICATION; -- as postgres, from Postgres 17 on; before that, connect as postgres"
	case neon:
		return "-- " + string(p) + ": connect as a role that was created in the Neon Console, or by its CLI or API: only those may replicate"
	}
	return "ALTER ROLE " + quoteIdentifier(role) + " REPLICATION;"
}
