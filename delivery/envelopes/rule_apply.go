package envelopes

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// derive appends the events that rules make of a change, which is the last envelope of dst. The problem of a rule that
// fails is added to that envelope, and its event is returned as missed.
func (t *Translator) derive(ctx context.Context, dst []event.Envelope, ev *event.Event, rules []boundRule) (all, missed []event.Envelope, err error) {
	base := len(dst) - 1
	var variables map[string]any
	for i := range rules {
		r := &rules[i]
		if !r.reads(ev.Op) {
			continue
		}
		if variables == nil {
			variables = variablesOf(ev)
		}
		e, by, err := t.applyBound(ctx, r, ev, variables)
		switch passing, isPassing := errors.AsType[*passingError](err); {
		case isPassing:
			return dst, nil, fmt.Errorf("%v: event %s: %w", r.rule, ev.Offset, passing.cause)
		case err != nil:
			t.problems.add(&dst[base], r.rule.String(), err)
			missed = append(missed, missedEvent(&dst[base], dst[base].ID+"-"+r.rule.Name, r.rule.Event, fmt.Errorf("%v: %w", r.rule, err)))
			if e.Subject != "" {
				missed[len(missed)-1].Subject = e.Subject
			}
		case by != nil:
			e.ID, e.Key = dst[base].ID+"-"+r.rule.Name, dst[base].Key
			if by.subject == nil {
				e.Subject = dst[base].Subject
			}
			e.Attribute(ev, t.source)
			markErased(&e, ev)
			t.noteContractProblem(&e, ev)
			e.Place.Index = len(dst) - base
			dst = append(dst, e)
		}
	}
	return dst, missed, nil
}

// applyBound makes the event of a change with the oldest predecessor that was in force after it, or else with the rule
// itself. It returns the one that has made the event, or nil if there is no event. If a predecessor fails, a later rule
// may make the event, because no file can correct the predecessor.
func (t *Translator) applyBound(ctx context.Context, b *boundRule, ev *event.Event, variables map[string]any) (e event.Envelope, by *compiledRule, failure error) {
	for _, c := range append(slices.Clip(b.replaced), b.compiled) {
		if c == nil {
			if failure == nil && slices.Contains(b.rule.Ops, ev.Op) {
				failure = b.broken
			}
			break
		}
		isReplaced := c != b.compiled
		if isReplaced && !ev.Transaction.CommitTime.Before(c.until) {
			continue
		}
		if !slices.Contains(c.Ops, ev.Op) {
			break
		}
		made, holds, err := t.apply(ctx, c, ev, variables)
		_, passing := errors.AsType[*passingError](err)
		switch {
		case holds:
			return made, c, nil
		case err == nil:
			return e, nil, failure
		case passing || !isReplaced:
			return made, nil, err
		case !errors.Is(err, ErrUnfit): // otherwise a table of its with has changed, and its successor reads that
			e, failure = made, err
		}
	}
	return e, nil, failure
}

// passingError is a failure that is not the rule's: the same event can be translated later.
type passingError struct{ cause error }

func (e *passingError) Error() string { return e.cause.Error() }

// variablesOf returns the variables that a rule's expressions can name.
func variablesOf(ev *event.Event) map[string]any {
	return map[string]any{
		"before": newRow(ev.Schema, ev.Before, ev.BeforeComplete),
		"after":  newRow(ev.Schema, ev.After, true),
		"changed": func() ref.Val {
			filled := *ev
			if ev.After != nil && ev.Before.HasUnchanged() { // a columnTest has refused the columns that were unused
				filled.Before = row.Fill(nil, ev.Before, ev.After)
			}
			names, known := filled.Changed()
			if !known && ev.Op == event.Update {
				return types.NewErr("the changed columns are not known: the row changed before its table was loaded")
			}
			return types.DefaultTypeAdapter.NativeToValue(names)
		},
	}
}

// apply makes the event of one rule. It reports false if the rule's condition does not hold.
func (t *Translator) apply(ctx context.Context, c *compiledRule, ev *event.Event, variables map[string]any) (event.Envelope, bool, error) {
	e := event.Envelope{Type: c.Event, Version: c.Version}
	if c.table.then != ev.Schema { // the rule has other names for some columns
		ev = new(*ev)
		ev.Schema = c.table.then
		variables = variablesOf(ev)
	}
	if c.when != nil {
		if holds, err := c.when.holds(ctx, withSecrets(ev, variables)); !holds || err != nil {
			return e, false, wrap("when", err)
		}
	}
	if c.subject != nil {
		result, err := c.subject.eval(ctx, variables)
		if err == nil {
			err = result.Required()
		}
		if err != nil {
			return e, false, wrap("subject", err)
		}
		text, ok := result.Value.(types.String)
		if !ok {
			return e, false, errors.New("subject: it is no text")
		}
		e.Subject = string(text)
	}
	data, err := c.data.append(ctx, nil, variables, "data")
	if err != nil {
		return e, false, err
	}
	for i, w := range c.with {
		if data[len(data)-2] != '{' {
			data = append(data[:len(data)-1], ',')
		} else {
			data = data[:len(data)-1]
		}
		data = append(row.AppendJSONString(data, []byte(w.name)), ':')
		if data, err = t.appendRows(ctx, data, w, c.ours[i], ev); err != nil {
			return e, false, err
		}
		data = append(data, '}')
	}
	e.Data = data
	return e, true, nil
}

func wrap(what string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", what, err)
}

// append appends the data as JSON.
func (d *compiledData) append(ctx context.Context, dst []byte, variables map[string]any, what string) ([]byte, error) {
	if d.program != nil {
		out, err := d.program.appendJSON(ctx, dst, variables)
		return out, wrap(what, err)
	}
	dst = append(dst, '{')
	for i, member := range d.members {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(row.AppendJSONString(dst, []byte(member.name)), ':')
		var err error
		if dst, err = member.append(ctx, dst, variables, what+"."+member.name); err != nil {
			return dst, err
		}
	}
	return append(dst, '}'), nil
}

// Others calls f with the rows of other tables that rules use when they make events of a change. Its
// errors are those of Append.
func (t *Translator) Others(ctx context.Context, ev *event.Event, f func(*row.Schema, row.Row) error) error {
	if ev.Schema == nil {
		return nil
	}
	var compiled []*compiledRule
	for _, b := range t.meaning(ev.Schema).rules {
		compiled = append(append(compiled, b.replaced...), b.compiled)
	}
	for _, c := range compiled {
		if c == nil || !slices.Contains(c.Ops, ev.Op) {
			continue
		}
		for i, w := range c.with {
			rows, err := t.others(ctx, w, c.ours[i], ev)
			if passing, ok := errors.AsType[*passingError](err); ok {
				return fmt.Errorf("%v: event %s: %w", c.Rule, ev.Offset, passing.cause)
			}
			for _, other := range rows { // none after an error, by which the rule makes no event
				if err := f(other.schema, other.row); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// others returns the rows that the transaction wrote to another table, and that belong to the event's row.
func (t *Translator) others(ctx context.Context, w *withRows, ours []*placedColumn, ev *event.Event) ([]writtenRow, error) {
	r := &rowValue{schema: ev.Schema, values: ev.After.Values(nil), complete: true}
	if ev.After == nil {
		r.values, r.complete = ev.Before.Values(nil), ev.BeforeComplete
	}
	var key []byte
	for i, column := range ours {
		value := column.value(r)
		if !value.IsText() {
			return nil, fmt.Errorf("with.%s: column %s has no value", w.name, w.on[i].ours)
		}
		key = appendPart(key, value.Text)
	}
	rows, err := t.writes.rows(ctx, t, w, string(key), ev)
	return rows, wrap("with."+w.name, err)
}

// appendRows appends the list of others.
func (t *Translator) appendRows(ctx context.Context, dst []byte, w *withRows, ours []*placedColumn, ev *event.Event) ([]byte, error) {
	rows, err := t.others(ctx, w, ours, ev)
	if err != nil {
		return dst, err
	}
	dst = append(dst, '[')
	for i, other := range rows {
		if i > 0 {
			dst = append(dst, ',')
		}
		bound, err := t.rowData(w, other.schema)
		if err == nil {
			dst, err = bound.data.append(ctx, dst, map[string]any{"row": newRow(bound.table.then, other.row, true)}, "with."+w.name+".data")
		}
		if err != nil {
			return dst, err
		}
	}
	return append(dst, ']'), nil
}

// appendPart appends one part of a key so that keys differ when a part does.
func appendPart(dst, part []byte) []byte {
	dst = append(dst, part...)
	return append(dst, 0) // no text of Postgres has it
}

// boundData is a rule's template for rows of one version of another table, or why it cannot be compiled.
type boundData struct {
	data   *compiledData // nil: the rule does not read this table
	table  tableVersions // with the column names that the rule uses
	broken error
	stamp  stamp
}

type withVersion struct {
	with   *withRows
	schema *row.Schema
}

// rowData compiles the template for a row, once for each version of its table. The result has no data for a table
// that w does not name. It compiles again in the same cases as Translator.meaning.
func (t *Translator) rowData(w *withRows, s *row.Schema) (*boundData, error) {
	if known, ok := t.withData.Load(withVersion{w, s}); ok {
		bound := known.(*boundData) // nothing else is stored there
		if bound.broken == nil && !hasEnum(s) && bound.table.then == s || bound.stamp == t.stampOf(s) {
			return bound, bound.broken
		}
	}
	bound := &boundData{stamp: t.stampOf(s)}
	v := t.versionsAt(s, bound.stamp)
	named, err := t.isNamed(v, w.table, w.former)
	if bound.table = v; named {
		bound.table, err = v.renamed(w.bindings, w.uses())
	}
	if bound.broken = err; named && err == nil {
		data, mistakes := w.compile(bound.table)
		bound.data, bound.broken = data, v.misfit(mistakes, w.fits)
	}
	t.withData.Store(withVersion{w, s}, bound)
	return bound, bound.broken
}
