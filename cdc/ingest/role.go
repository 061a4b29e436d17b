package ingest

import "github.com/lanternist/lanternist/internal/row"

// Role is what the rows of a table mean to consumers. It decides how missed changes are recovered.
type Role int

// The roles of tables.
const (
	Ordinary   Role = iota // its rows are state, and may be sent again
	Outbox                 // each inserted row is an event
	EventStore             // the same, and the order of the keys is that of each stream; derived tables are made of it
)

func (p *Pump) roleOf(table *row.Schema) Role {
	if p.cfg.Role == nil {
		return Ordinary
	}
	return p.cfg.Role(table)
}
