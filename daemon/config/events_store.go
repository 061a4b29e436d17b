package config

import "strings"

// EventStore is where the API appends events.
type EventStore struct {
	// URL of the source's database, as a role that may append; lanternist migrations print shows its rights. Default
	// none: the API neither appends events nor reads streams.
	URL Secret `yaml:"url"`
	// Connections limits the connections to the database. Default 8.
	Connections int `yaml:"connections"`
}

func (p *parser) validateEventStore(c *EventStore) {
	if url := c.URL.Reveal(); url != "" && !strings.Contains(url, "=") && !strings.HasPrefix(url, "postgres://") && !strings.HasPrefix(url, "postgresql://") {
		p.add(p.line("events.store.url"), "events.store.url must be a Postgres URL, for example ${EVENT_STORE_URL}")
	}
	if c.Connections < 1 {
		p.add(p.line("events.store.connections"), "events.store.connections is %d; it must be at least 1", c.Connections)
	}
}
