package config

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/tablename"
)

// Limits of postgres.connections: writes and reads need one each.
const (
	postgresConnectionsLeast = 2
	postgresConnectionsMost  = 1000
)

func (p *parser) validatePostgres(c *Postgres, captured []string) {
	if c.URL.IsZero() {
		p.missing("postgres.url", "the database for the views, for example ${DATABASE_URL}")
	}
	includesViews := func(table string) bool {
		schema, _, _ := strings.Cut(table, ".")
		return tablename.MatchSchema(schema, c.Schema)
	}
	switch taken := []string{"public", "information_schema", "lanternist"}; {
	case len(c.Schema) > 63:
		p.add(p.line("postgres.schema"), "postgres.schema is %q: a name in Postgres has at most 63 bytes", c.Schema)
	case slices.Contains(taken, c.Schema) || strings.HasPrefix(c.Schema, "pg_"):
		p.add(p.line("postgres.schema"), "postgres.schema is %q: the views need a schema of their own, such as lanternist_views", c.Schema)
	case slices.ContainsFunc(captured, includesViews):
		p.add(p.line("source.tables"), "source.tables names the schema %s, which holds the views: they cannot be captured", c.Schema)
	}
	if c.Connections < postgresConnectionsLeast || c.Connections > postgresConnectionsMost {
		p.add(p.line("postgres.connections"), "postgres.connections is %d; it must be between %d and %d", c.Connections, postgresConnectionsLeast, postgresConnectionsMost)
	}
}
