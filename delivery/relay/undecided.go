package relay

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/delivery/relay/pattern"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
)

// reconsider decides about an event that a setting has not matched. The event may lack what the setting needs to
// decide. It is then refused, or sent to a copy, whose receiver expects rows that do not match.
func (r *Route) reconsider(setting string, v *variables) (selected bool, err error) {
	e := v.envelope
	if r.consumer != nil {
		if want := r.consumer.Version(e.Type); want != 0 && want != e.Version && !r.excludes(e.Type) {
			return false, sink.Permanentf("%s cannot be applied, because the event cannot be cast from version %d to %d", setting, e.Version, want)
		}
	}
	if v.change == nil || v.change.event == nil {
		return false, nil
	}
	ev := v.change.event
	table, err := r.tableOf(ev)
	if err != nil { // a dead letter is redriven with another file
		return false, sink.Permanentf("%w", err)
	}
	emptiesCopy := r.rules.KeepsCopy && ev.Op == event.Truncate
	at := slices.IndexFunc(r.columns, func(u columnUse) bool { return u.Setting == setting && (emptiesCopy || u.isUnknownIn(ev, table)) })
	if at < 0 || e.Type != event.Type(ev.Op, table) || r.excludes(e.Type) {
		return false, nil
	}
	switch use := r.columns[at]; {
	case r.rules.KeepsCopy:
		return true, nil
	case setting == "when" && !r.when.needsUnknown(e), setting == "pattern" && !failsOnlyAt(r.pattern, e, use):
		return false, nil
	default:
		return false, sink.Permanentf("%s reads %s of data.%s, which is not known in this event; for old rows during a load, "+
			"give the table REPLICA IDENTITY FULL", setting, use.Column, use.member)
	}
}

// ReadsValue reports whether the rules read a column in the row before or after a change.
func (r Rules) ReadsValue(column string) bool {
	return slices.ContainsFunc(r.columnUses(), func(u columnUse) bool { return u.Column == column && u.member != inChanged })
}

// isUnknownIn reports whether a row has the column, but a change does not say its value.
func (u columnUse) isUnknownIn(ev *event.Event, table *row.Schema) bool {
	at := table.Column(u.Column)
	if at < 0 || u.member == inKey || u.Optional && u.member != inChanged {
		return false
	}
	lacks := func(r row.Row) bool { return table.Columns[at].Omitted() || r.Column(at).Kind == row.Unchanged }
	switch {
	case u.member == inAfter:
		return ev.After != nil && lacks(ev.After)
	case u.member == inChanged:
		return ev.Op == event.Update && !ev.BeforeComplete
	case ev.Op != event.Update && ev.Op != event.Delete:
		return false
	}
	return ev.Before == nil || lacks(ev.Before) || !ev.BeforeComplete && !ev.Before.Column(at).IsText()
}

// needsUnknown reports whether the result of a condition depends on a value that a change lacks.
func (x *expression) needsUnknown(e *event.Envelope) bool {
	data, _ := decode(e.Data).(map[string]any)
	if data[inBefore] == nil && strings.HasSuffix(e.Type, ".updated") { // null would give its columns a value
		data[inBefore] = map[string]any{}
	}
	if data[inChanged] == nil {
		delete(data, inChanged)
	}
	lacking := *e
	lacking.Data, _ = json.Marshal(data) // it was decoded from JSON
	_, err := x.evaluate(&variables{envelope: &lacking})
	return errors.Is(err, errNoField)
}

// failsOnlyAt reports whether all fields of a pattern that do not match are in the member that has an unknown value.
func failsOnlyAt(p *pattern.Pattern, e *event.Envelope, use columnUse) bool {
	place := "." + use.member
	if use.member == inAfter {
		place += "." + use.Column
	}
	return !slices.ContainsFunc(p.Explain(patternForm(e)), func(m pattern.Mismatch) bool { return !strings.Contains(m.Path, place) })
}
