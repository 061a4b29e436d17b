package processes

import (
	"slices"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/eventstore/process"
)

// namesOf returns the names of tables and columns that a process has.
func namesOf(p *process.Process, tables consumers.Tables) *consumers.Names {
	types := p.Types()
	return consumers.NewNames(consumers.Reading{
		Reads: func(eventType string) bool { return slices.Contains(types, eventType) },
		Columns: func(eventType string) (uses envelopes.ColumnUses) {
			for _, use := range p.ColumnUses(eventType) {
				uses = append(uses, envelopes.ColumnUse(use))
			}
			return uses
		},
	}, tables)
}

// columnsOf returns the names of the columns that a process reads in any change.
func columnsOf(p *process.Process) (names []string) {
	for _, eventType := range p.Types() {
		for _, use := range p.ColumnUses(eventType) {
			names = append(names, use.Column)
		}
	}
	return names
}
