// Package starter has the settings that `lanternist init` writes. Tests take their configuration from the same code.
package starter

import (
	"fmt"
	"strings"
)

// ViewSettings is the line that each new view gets.
const ViewSettings = "values: sql   # compare and sort as Postgres does"

// Config has the parts of lanternist.yaml that differ between deployments.
type Config struct {
	// Name is a part of the slot and the prefixes. So several databases of one server can be captured into the same
	// Elasticsearch and Redis.
	Name   string
	Listen string

	Tables, ExcludeColumns []string // as YAML
	Elasticsearch, Redis   string   // URLs, as YAML; "" for none
}

// Text returns the text of lanternist.yaml.
func (c Config) Text() string {
	var b strings.Builder
	b.WriteString(`# What Lanternist reads, keeps and serves. Secrets are references: ${NAME} from the environment, ${file:/path} from a file.
# Everything that may be set, with what is in force: lanternist config

source:
  url: ${DATABASE_URL}
`)
	fmt.Fprintf(&b, "  slot: lanternist_%s      # each database of a server needs its own\n", c.Name)
	b.WriteString("  schema_change: follow      # views follow renamed columns, changed types and new tenants\n")
	b.WriteString("  spool: 4GiB                # disk space for large transactions, which then arrive before their commit\n")
	b.WriteString("  on_gap: recover            # after a failover or a lost slot, the daemon finds what it has missed\n  tables:\n")
	for _, t := range c.Tables {
		fmt.Fprintf(&b, "    - %s\n", t)
	}
	b.WriteString(c.excludedColumns())
	fmt.Fprintf(&b, `
# The durable stream of changes. What a projector still needs is never dropped.
journal: {dir: data/journal, retention: {age: 7d, size: 50GiB}}

# Indexes of joins also hold the columns that views read: more disk, faster documents.
mirror: {index_columns: true}

# With large ranges, the first load reads the pages of a table with random keys less often.
snapshot: {range_rows: 1000000}

%s
# Another address than loopback needs a token: token: ${LANTERNIST_TOKEN}
# With wait_for: mirror, a read by id with a token does not wait for a view that is behind.
http: {listen: %q, wait_for: mirror}

views: [views/*.yaml]
`, c.sinkSections(), c.Listen)
	return b.String()
}

// excludedColumns returns the text of source.exclude_columns.
func (c Config) excludedColumns() string {
	var lines []string
	for _, entry := range c.ExcludeColumns {
		lines = append(lines, "    - "+entry+"\n")
	}
	if len(lines) == 0 {
		return "  # exclude_columns: [public.users.password]      # the daemon drops their values\n"
	}
	return "  exclude_columns:      # the daemon drops their values, because their names indicate secrets\n" + strings.Join(lines, "")
}

// sinkSections returns the sections of the services that hold views. Views whose service is not configured are held by
// Postgres.
func (c Config) sinkSections() string {
	search, cache := c.Elasticsearch, c.Redis
	text := ""
	if search != "" {
		text += fmt.Sprintf("elasticsearch: {url: %s, prefix: %s-}\n", search, c.Name)
	}
	if cache != "" {
		text += fmt.Sprintf("redis: {url: %s, prefix: \"lanternist:%s:\"}\n", cache, c.Name)
	}
	if text != "" {
		text = "# Names of indices and keys begin with the prefix.\n" + text
	}
	if search == "" || cache == "" {
		text += `# Tables with the views, in a schema of their own. Any Postgres will do: this one, or another. To move the views to other services later, add the
# sections elasticsearch: {url: …} and redis: {url: …} and run: lanternist apply
postgres: {url: "${DATABASE_URL}", schema: lanternist_views}
`
	}
	return text
}
