package config

import (
	"cmp"
	"os"
	"strconv"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/base/edition"
	"github.com/lanternist/lanternist/internal/base/yamlfile"
)

// LoadInEdition is like Load, but reads the file as if it named an edition.
func LoadInEdition(file string, year int) (*Config, error) {
	p := newParser(file, os.LookupEnv)
	p.edition = year
	return p.load()
}

// applyEdition sets the defaults of the file's edition that differ from those of SetDefaults.
func (p *parser) applyEdition(root *yaml.Node, c *Config) {
	if n := yamlfile.Find(root, edition.Key); n == nil || !yamlfile.IsText(n) {
		c.Edition = edition.Of2026
	}
	c.Edition = cmp.Or(p.edition, c.Edition)
	if _, err := edition.Parse(strconv.Itoa(c.Edition)); err != nil {
		p.add(p.line(edition.Key), "%v", err)
	}
	if c.Edition != edition.Of2027 {
		c.Edition = 0 // so that naming the default changes nothing
		return
	}
	orString(&c.Source.SchemaChange, "follow")
	orString(&c.Source.OnGap, "recover")
	orString(&c.HTTP.WaitFor, "mirror")
	or(&c.Snapshot.RangeRows, 1_000_000)
	if n := yamlfile.Find(yamlfile.Find(root, "mirror"), "index_columns"); n == nil || !yamlfile.IsText(n) {
		c.Mirror.IndexColumns = true
	}
	if c.Projectors.BackoffFirst == 0 {
		c.redelivery = Duration(10 * time.Second)
	}
}

// FirstRedelivery returns the limit of the first pause after a worker has failed a message of a queue.
func (c *Config) FirstRedelivery(projector string) Duration {
	policy := c.Projectors.Policy(projector)
	return min(cmp.Or(c.Projectors.Overrides[projector].BackoffFirst, c.redelivery, policy.BackoffFirst), policy.BackoffMax)
}
