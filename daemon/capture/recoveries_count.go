package capture

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/mirror"
)

// count adds an event to the figures if the recovery has found it.
func (e *StoredRecovery) count(ev *event.Event) {
	if !ev.Transaction.Recovered || ev.Derived {
		return
	}
	switch ev.Op {
	case event.Gap:
		if info, err := event.GapOf(ev); err == nil && slices.Contains(info.Reasons, mirror.GapTableReplaced) {
			e.table(info.Table).Repeated = true
		}
	case event.Insert, event.Update, event.Delete:
		table := e.table(ev.Schema.QualifiedName())
		if table.Changes++; table.Repeated {
			e.Repeated++
		} else {
			e.Differences++
		}
	}
}

// otherTables stands for the tables beyond maxTables.
const otherTables = "(others)"

// table returns the figures of a table, which it adds if they are missing.
func (e *StoredRecovery) table(name string) *wire.RecoveredTable {
	at, found := slices.BinarySearchFunc(e.Tables, name, func(t wire.RecoveredTable, name string) int { return strings.Compare(t.Table, name) })
	if !found && len(e.Tables) >= maxTables && name != otherTables {
		return e.table(otherTables)
	}
	if !found {
		e.Tables = slices.Insert(e.Tables, at, wire.RecoveredTable{Table: name})
	}
	return &e.Tables[at]
}
