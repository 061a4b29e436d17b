package relay

import (
	"encoding/json"
	"regexp"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// Follow makes the route read the changes of tables with the names that its rules and a consumer have. It must be
// called before the route is used. The projector must hand on only the events for which Names.Table succeeds.
func (r *Route) Follow(c *consumers.Consumer, tables consumers.Tables) *consumers.Names {
	columns := r.rules.Columns()
	r.consumer, r.names = c, consumers.NewNames(consumers.Reading{
		Reads:    func(eventType string) bool { return c.Wants(eventType) && !r.excludes(eventType) },
		Mentions: r.mentions,
		Columns: func(eventType string) envelopes.ColumnUses {
			if c.Version(eventType) != 0 { // a cast may provide them
				return nil
			}
			return columns
		},
	}, tables)
	return r.names
}

// Rename returns an envelope of a change with the names that the rules have. That may be e itself.
func (r *Route) Rename(change *Change, e *event.Envelope) *event.Envelope {
	if r.names == nil || change.event == nil {
		return e
	}
	return r.names.Rename(change.event, e)
}

// tableOf returns the table of an event with the names that the rules have. See consumers.Names.Table.
func (r *Route) tableOf(ev *event.Event) (*row.Schema, error) {
	if r.names == nil {
		return ev.Schema, nil
	}
	return r.names.Table(ev)
}

// excludes reports whether the type alone makes the condition false.
func (r *Route) excludes(eventType string) bool {
	return r.when != nil && r.when.isFalseFor([]string{eventType})
}

// mentions reports whether a text in the filter begins with a type or a subject of a table.
func (r *Route) mentions(s *row.Schema) bool {
	quote := func(name string) string { // a regular expression may escape the dots
		return regexp.MustCompile(`\\\.`).ReplaceAllLiteralString(regexp.QuoteMeta(name), `\\*\.`)
	}
	typ := event.Type(event.Insert, s)
	name := regexp.MustCompile(`['"^](` + quote(s.QualifiedName()) + `['"/$]|` +
		quote(typ[:len(typ)-len("created")]) + `(created|updated|deleted|truncated|existing|\W))`)
	pattern, _ := json.Marshal(r.rules.Pattern) // NewRoute has accepted it
	return name.MatchString(r.rules.When) || name.Match(pattern)
}
