package envelopes

import (
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// ErasedMember is the member of an envelope's metadata that names the columns whose values were erased from its row. In
// the data these values are null, or missing.
const ErasedMember = "lanternist.erased"

// markErased adds ErasedMember to an envelope if its row has erased values.
func markErased(e *event.Envelope, ev *event.Event) {
	if !ev.After.HasErased() {
		return
	}
	var names []string
	for i, c := range ev.Schema.Columns {
		if ev.After.Column(i).Kind == row.Erased {
			names = append(names, c.Name)
		}
	}
	SetMember(e, ErasedMember, names)
}
