package relay

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"

	"cel.dev/cel-go/cel"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/relay/pattern"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
)

// Rules select the events of a relay by content, and say where each goes.
type Rules struct {
	// When is a CEL condition, such as "data.amount > 1000". Default: all events.
	When string
	// Pattern is an event pattern of Amazon EventBridge, as read from YAML. Default: all events. If both are set, both must
	// match.
	Pattern any
	// Key is a CEL expression for the key. Events with the same key stay in order. Default: subject.
	Key string
	// Topic is a text with CEL expressions in braces, such as "orders.{data.country}". Default: what the address names.
	Topic string
	// Headers are texts like Topic, by the names of the headers. Default: none.
	Headers map[string]string
	// KeepsCopy reports that the receiver keeps a copy of tables. NewRoute then refuses a filter that would leave wrong rows
	// in it, and no filter on rows hides a truncation.
	KeepsCopy bool
}

// Route is a compiled Rules. It is safe for concurrent use.
type Route struct {
	when    *expression // nil: all
	pattern *pattern.Pattern
	key     *expression // nil: the default
	headers []headerRule
	topic   *template // nil: the address has it
	rules   Rules
	columns []columnUse

	// Follow sets these.
	consumer *consumers.Consumer
	names    *consumers.Names
}

// NewRoute compiles rules. Its error has every problem.
func NewRoute(r Rules) (*Route, error) {
	route := &Route{rules: r, columns: r.columnUses()}
	var errs [5]error
	if r.When != "" {
		route.when, errs[0] = compile(r.When, "when", cel.BoolType)
	}
	if r.Pattern != nil {
		if route.pattern, errs[1] = pattern.FromValue(r.Pattern); errs[1] != nil {
			errs[1] = fmt.Errorf("pattern: %w", errs[1])
		}
	}
	if r.Key != "" {
		route.key, errs[2] = compile(r.Key, "key", cel.StringType, cel.IntType)
	}
	if r.Topic != "" {
		route.topic, errs[3] = parseTemplate(r.Topic, "topic")
	}
	route.headers, errs[4] = compileHeaders(r.Headers)
	if err := errors.Join(errs[:]...); err != nil || !r.KeepsCopy {
		return route, err
	}
	return route, route.checkCopy()
}

// Order returns the order of an envelope of a change, or none if it is not selected. If an expression fails, it returns
// the error together with an order, so that later events can wait.
func (r *Route) Order(change *Change, e *event.Envelope) (Order, error) {
	return r.orderOf(change, &variables{envelope: e}, e.Subject)
}

// orderOf is Order with the key of an event for which no expression computes one.
func (r *Route) orderOf(change *Change, v *variables, key string) (Order, error) {
	v.change = change
	selected, failure := r.selects(v)
	if !selected && failure == nil {
		return Order{}, nil
	}
	e := v.envelope
	o := Order{Key: key, row: change.row, oldRow: change.oldRow, table: change.table}
	if r.key != nil {
		if e.Subject != change.row {
			o.subject = e.Subject
		}
		switch computed, err := r.key.string(v); {
		case err == nil:
			o.Key = computed
		case !change.lacksRow(e):
			o.whole, failure = subjectScope, cmp.Or(failure, err)
		}
	}
	switch {
	case change.op == event.Truncate:
		o.whole = tableScope
	case isGap(e):
		o.whole = changesScope
	}
	o.Key = cmp.Or(o.Key, e.ID) // an event without a key has none in common with another
	return o, failure
}

// selects reports whether an event is sent. A gap always is.
func (r *Route) selects(v *variables) (bool, error) {
	if isGap(v.envelope) {
		return true, nil
	}
	if v.envelope.Failure != nil {
		return false, sink.Permanentf("%w", v.envelope.Failure)
	}
	if r.when != nil {
		ok, err := r.when.matches(v)
		if err == nil && !ok {
			ok, err = r.reconsider("when", v)
		}
		if !ok {
			return false, err
		}
	}
	if r.pattern == nil || r.pattern.Match(patternForm(v.envelope)) {
		return true, nil
	}
	return r.reconsider("pattern", v)
}

// Explain returns why an event is not selected, or nothing if it is.
func (r *Route) Explain(e *event.Envelope) (reasons []string) {
	if isGap(e) {
		return nil
	}
	v := &variables{envelope: e}
	if r.when != nil {
		switch ok, err := r.when.matches(v); {
		case err != nil:
			reasons = append(reasons, "when: "+err.Error())
		case !ok:
			reasons = append(reasons, "when: "+r.when.text+" is false")
		}
	}
	if r.pattern != nil {
		for _, m := range r.pattern.Explain(patternForm(e)) {
			reasons = append(reasons, fmt.Sprintf("pattern: %s is %s, want %s", m.Path, m.Got, m.Want))
		}
	}
	return reasons
}

// patternForm returns an event with the fields of EventBridge, so that existing patterns match, and with the members that
// events have in JSON.
func patternForm(e *event.Envelope) map[string]any {
	data := decode(e.Data)
	return map[string]any{
		"source": e.Source, "detail-type": e.Type, "time": e.Time.UTC().Format("2006-01-02T15:04:05Z"), "resources": []any{e.Subject}, "detail": data,
		"event_id": e.ID, "event_type": e.Type, "event_version": json.Number(fmt.Sprint(e.Version)), "subject": e.Subject, "data": data,
		"metadata": decode(e.Metadata), "key": decode(e.Key), "correlation_id": e.CorrelationID, "causation_id": e.CausationID,
		"recovered": e.Recovered,
	}
}

// decode returns JSON with exact numbers.
func decode(text json.RawMessage) (value any) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if d.Decode(&value) != nil {
		return nil // there is none
	}
	return value
}
