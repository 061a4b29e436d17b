// Package starter guesses what a new deployment needs: the settings and the views that `lanternist init` writes, the
// fields that the console's designer proposes, and the columns that look like secrets.
package starter

import (
	"fmt"
	"strings"
)

// Config has the parts of lanternist.yaml that differ between deployments.
type Config struct {
	// Name is a part of the slot and the prefixes. So several databases of one server can be captured into the same
	// Elasticsearch and Redis.
	Name   string
	Listen string

	Tables               []string // as YAML
	Elasticsearch, Redis string   // URLs, as YAML; "" for none
}

// Text returns the text of lanternist.yaml.
func (c Config) Text() string {
	var b strings.Builder
	fmt.Fprintf(&b, `# ${NAME} is a variable of the environment. To see all settings, run: lanternist config

source:
  url: ${DATABASE_URL}
  slot: lanternist_%s   # must differ for each database of a server
  tables:
`, c.Name)
	for _, table := range c.Tables {
		fmt.Fprintf(&b, "    - %s\n", table)
	}
	b.WriteString("  # exclude_columns: [public.users.password]   # never copied\n")
	b.WriteString("\n# Where the results are stored.\n")
	if c.Elasticsearch != "" {
		fmt.Fprintf(&b, "elasticsearch: {url: %s, prefix: %s-}\n", c.Elasticsearch, c.Name)
	}
	if c.Redis != "" {
		fmt.Fprintf(&b, "redis: {url: %s, prefix: \"lanternist:%s:\"}\n", c.Redis, c.Name)
	}
	if c.Elasticsearch == "" || c.Redis == "" { // Postgres holds the views of a service that is not configured.
		b.WriteString("postgres: {url: \"${DATABASE_URL}\"}   # this database or another\n")
	}
	fmt.Fprintf(&b, "\nhttp: {listen: %q}\nviews: [views/*.yaml]\n", c.Listen)
	return b.String()
}
