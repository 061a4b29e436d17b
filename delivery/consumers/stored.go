package consumers

import (
	"encoding/json"
	"slices"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// RenameStored is Rename for the type and the data of a change that was stored without its table's definition. It returns
// those of other events as they are.
func (n *Names) RenameStored(eventType string, data json.RawMessage) (string, json.RawMessage) {
	types := append([]string{eventType}, n.Synonyms(eventType)...)
	at := slices.IndexFunc(types, n.reading.Reads)
	if at < 0 {
		return eventType, data
	}
	for _, r := range n.tables.Registry.Renames() {
		table := &row.Schema{Namespace: r.To.Namespace, Name: r.To.Name}
		if len(r.Columns) > 0 && slices.ContainsFunc(rowOps, func(op event.Op) bool { return slices.Contains(types, event.Type(op, table)) }) {
			data = renameColumns(data, r, n.reading.Columns(types[at]))
		}
	}
	return types[at], data
}

// renameColumns gives the rows in the data of a change the new names of a rename, unless the old ones are still used.
func renameColumns(data json.RawMessage, r row.Rename, uses envelopes.ColumnUses) json.RawMessage {
	var change map[string]json.RawMessage
	if json.Unmarshal(data, &change) != nil {
		return data // it is no change
	}
	for _, member := range []string{"before", "after"} {
		var values map[string]json.RawMessage
		if json.Unmarshal(change[member], &values) != nil || values == nil {
			continue
		}
		for old, now := range r.Columns {
			if values[old] != nil && values[now] == nil && !slices.ContainsFunc(uses, func(u envelopes.ColumnUse) bool { return u.Column == old }) {
				values[now] = values[old]
				delete(values, old)
			}
		}
		change[member], _ = json.Marshal(values) // both were decoded from JSON
		data, _ = json.Marshal(change)
	}
	return data
}
