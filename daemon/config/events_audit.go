package config

import "regexp"

// What one index of events can hold.
const (
	Month = "month"
	Day   = "day"
)

// Audit keeps all events in Elasticsearch, in indices by time.
type Audit struct {
	// Index begins the names of the indices, after the prefix of the elasticsearch section. Default
	// "lanternist-events".
	Index string `yaml:"index"`
	// Period is what one index holds: a month or a day. Default month.
	Period string `yaml:"period"`
	// Retention is how long events are kept: an index is deleted when its last one is older. Default: for ever.
	Retention Duration `yaml:"retention"`
	// Lifecycle is the index lifecycle policy of Elasticsearch that determines this instead. Default none.
	Lifecycle string `yaml:"lifecycle"`
}

var indexName = regexp.MustCompile(`^[a-z0-9][a-z0-9_.-]*$`)

func (p *parser) validateAudit(a *Audit, cluster bool) {
	if !cluster {
		p.add(p.line("events.audit"), "events.audit keeps events in Elasticsearch: add an elasticsearch section with its url")
	}
	if !indexName.MatchString(a.Index) {
		p.add(p.line("events.audit.index"), "events.audit.index is %q; want lower-case letters, digits, _ . and -, beginning with a letter or digit", a.Index)
	}
	p.oneOf("events.audit.period", a.Period, Month, Day)
	if a.Lifecycle != "" && a.Retention != 0 {
		p.add(p.line("events.audit.lifecycle"), "events.audit.lifecycle and events.audit.retention both say how long events are kept; keep one of them")
	}
}
