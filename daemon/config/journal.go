package config

import (
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/tablename"
)

// DefaultJournalDir is the journal's folder if the file sets neither journal.dir nor journal.url.
const DefaultJournalDir = "data/journal"

// InPostgres reports whether the journal and the control store are in a Postgres database.
func (j Journal) InPostgres() bool {
	return strings.HasPrefix(j.URL.Reveal(), "postgres://") || strings.HasPrefix(j.URL.Reveal(), "postgresql://")
}

// OnNATS reports whether the journal and the control store are on NATS servers.
func (j Journal) OnNATS() bool { return !j.URL.IsZero() && !j.InPostgres() }

func (j *Journal) setDefaults() {
	or(&j.Retention.Age, Duration(7*24*time.Hour))
	if j.InPostgres() {
		or(&j.Schema, "lanternist_state")
		or(&j.Retention.Size, 5<<30)
		return
	}
	if j.URL.IsZero() {
		or(&j.Dir, DefaultJournalDir)
	}
	or(&j.Stream, "lanternist")
	or(&j.Replicas, 1)
	if j.StreamSize >= streamSizeMin {
		or(&j.Retention.Size, min(50<<30, j.retentionMax()))
	}
	or(&j.Retention.Size, 50<<30)
}

func (p *parser) validateJournal(c *Config) {
	j := c.Journal
	if !j.URL.IsZero() && p.lines["journal.dir"] != 0 {
		p.addAt("journal.dir", "journal.dir and journal.url exclude each other")
	}
	if p.refused["journal.url"] {
		return // it is unknown which settings apply
	}
	if size := j.Retention.Size; size > 0 && size < 1<<20 {
		p.add(p.line("journal.retention.size"), "journal.retention.size is %s; want at least 1MiB", size)
	}
	p.validateStreamSize(j)
	if !j.InPostgres() {
		p.atLeast("journal.replicas", j.Replicas, 1)
		if url := j.URL.Reveal(); !strings.Contains(url, "://") && strings.Contains(url, "=") {
			p.addAt("journal.url", "journal.url must be a URL, such as postgres://db.example.com/lanternist; keywords such as host= are not accepted")
		} else if j.Schema != "" {
			p.addAt("journal.schema", "journal.schema applies only to a journal in Postgres; remove it, or set journal.url to postgres://…")
		}
		return
	}
	if j.Stream != "" {
		p.add(p.line("journal.stream"), "journal.stream applies only to a journal on NATS; remove it. In Postgres, journal.schema separates deployments")
	}
	if j.Replicas != 0 {
		p.add(p.line("journal.replicas"), "journal.replicas applies only to a journal on NATS; remove it. In Postgres, a synchronous standby keeps the second copy")
	}
	p.validateJournalSchema(c)
}

const streamSizeMin Size = 3 << 20

// retentionMax returns the largest retention, in whole MiB, at which the journal is trimmed before its stream is full.
// NATS also counts subjects and headers, which can be larger than a small batch.
func (j Journal) retentionMax() Size { return j.StreamSize / 3 >> 20 << 20 }

func (p *parser) validateStreamSize(j Journal) {
	switch line := p.line("journal.stream_size"); {
	case j.StreamSize == 0:
	case !j.OnNATS():
		p.add(line, "journal.stream_size applies only to a journal on NATS; remove it, and set journal.retention.size")
	case j.StreamSize < streamSizeMin:
		p.add(line, "journal.stream_size is %s; want at least %s", j.StreamSize, streamSizeMin)
	case j.Retention.Size > j.StreamSize/3:
		p.add(p.line("journal.retention.size"), "journal.retention.size is %s; want at most %s, a third of journal.stream_size, "+
			"or the stream can be full before the journal is trimmed", j.Retention.Size, j.retentionMax())
	}
}

func (p *parser) validateJournalSchema(c *Config) {
	name := c.Journal.Schema
	includesState := func(table string) bool {
		schema, _, _ := strings.Cut(table, ".")
		return tablename.MatchSchema(schema, name)
	}
	switch {
	case len(name) > 63:
		p.addAt("journal.schema", "journal.schema is %q: a name in Postgres has at most 63 bytes", name)
	case slices.Contains([]string{"public", "information_schema", "lanternist"}, name) || strings.HasPrefix(name, "pg_"):
		p.addAt("journal.schema", "journal.schema is %q: the journal needs a schema of its own, such as lanternist_state", name)
	case c.Postgres != nil && c.Postgres.Schema == name && !p.omits("postgres.schema"):
		p.addAt("journal.schema", "journal.schema and postgres.schema are both %q: the journal needs a schema of its own, such as lanternist_state", name)
	case slices.ContainsFunc(c.Source.Tables, includesState):
		p.add(p.line("source.tables"), "source.tables includes the schema %s, which holds the journal and cannot be captured; "+
			"no pattern includes a schema whose name begins with lanternist_", name)
	}
}
