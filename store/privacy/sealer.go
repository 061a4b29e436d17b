package privacy

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/privacy/keys"
)

// Sealer encrypts the personal data in events with the keys of its subjects. It implements journal.Sealer.
type Sealer struct {
	rules    Rules
	keys     *keys.Store
	versions Versions

	plans sync.Map // *cachedPlan, by ID of the definition
}

// cachedPlan is valid until the next rename, which can make columns of other tables personal.
type cachedPlan struct {
	columns []personalColumns
	renames int
}

// NewSealer makes a sealer. It does no I/O. versions may be nil; then a renamed column is not recognized.
func NewSealer(rules Rules, k *keys.Store, versions Versions) *Sealer {
	return &Sealer{rules: rules, keys: k, versions: versions}
}

// plan returns the personal data that rows of a definition have.
func (s *Sealer) plan(schema *row.Schema) ([]personalColumns, error) {
	renames := len(renamesOf(s.versions))
	if plan, ok := s.plans.Load(schema.ID); ok && plan.(*cachedPlan).renames == renames {
		return plan.(*cachedPlan).columns, nil
	}
	plan, err := s.rules.plan(schema, s.versions)
	if err == nil {
		s.plans.Store(schema.ID, &cachedPlan{plan, renames})
	}
	return plan, err
}

// Seal implements journal.Sealer.
func (s *Sealer) Seal(parts []journal.Part) ([]journal.Part, error) {
	stored := parts
	var w writer
	for i := range parts {
		events := parts[i].Events
		for k := range parts[i].Events {
			e := &parts[i].Events[k]
			if e.Schema == nil || e.Before == nil && e.After == nil {
				continue
			}
			plan, err := s.plan(e.Schema)
			if err != nil {
				return nil, err
			}
			if len(plan) == 0 {
				continue
			}
			before, after, err := s.seal(&w, e, plan)
			if err != nil {
				return nil, fmt.Errorf("change %d of transaction %d: %w", e.Ordinal, parts[i].XID, err)
			}
			if !isSealed(before) && !isSealed(after) {
				continue
			}
			if &events[0] == &parts[i].Events[0] {
				events = slices.Clone(events)
			}
			events[k].Before, events[k].After = before, after
		}
		if len(events) > 0 && &events[0] != &parts[i].Events[0] {
			if &stored[0] == &parts[0] {
				stored = slices.Clone(parts)
			}
			stored[i].Events = events
		}
	}
	if w.sealed {
		if err := s.keys.Sync(); err != nil {
			return nil, err
		}
	}
	return stored, nil
}

// seal returns an event's rows as they are stored.
func (s *Sealer) seal(w *writer, e *event.Event, plan []personalColumns) (before, after row.Row, err error) {
	w.before, w.after = e.Before.Values(w.before[:0]), e.After.Values(w.after[:0])
	if before = e.Before; before != nil {
		if before, err = s.row(w, e, before, w.before, w.after, !e.BeforeComplete, plan); err != nil {
			return nil, nil, err
		}
	}
	if after = e.After; after != nil {
		if after, err = s.row(w, e, after, w.after, w.before, false, plan); err != nil {
			return nil, nil, err
		}
	}
	return before, after, nil
}

// writer is memory that is used again from row to row.
type writer struct {
	before, after []row.Value
	texts         [][]byte // by holding
	names         [][]byte // of subjects, by holding; empty: no subject
	sealed        bool     // anything
}

// row returns a row as it is stored. That is r itself when it has nothing personal. other are the values of the
// event's other row: only they may name the subject, when the value was not sent or is not known. partial means
// that the row lacks columns.
func (s *Sealer) row(w *writer, e *event.Event, r row.Row, values, other []row.Value, partial bool, plan []personalColumns) (row.Row, error) {
	if !w.take(values, other, partial, plan) {
		return r, nil
	}
	stored := appendHead(make([]byte, 0, len(r)+64*(1+len(plan))), row.New(values...))
	bound := bound(e.Schema.ID, stored)
	for i := range plan {
		if len(w.texts[i]) == 0 {
			continue
		}
		key, err := s.keys.Of(w.names[i])
		if err != nil {
			return nil, fmt.Errorf("key of a %s: %w", plan[i].kind, err)
		}
		stored = appendSealed(stored, key, w.texts[i], bound)
		w.sealed = true
	}
	return stored, nil
}

// take takes the personal values out of a row, and keeps them by holding, with the names of the subjects. It reports
// false if there are none.
func (w *writer) take(values, other []row.Value, partial bool, plan []personalColumns) (changed bool) {
	w.texts = slices.Grow(w.texts[:0], len(plan))[:len(plan)]
	w.names = slices.Grow(w.names[:0], len(plan))[:len(plan)]
	for i, h := range plan {
		w.texts[i] = w.texts[i][:0]
		name, known := h.subject(w.names[i][:0], values, other, partial)
		w.names[i] = name
		for _, column := range h.columns {
			switch {
			case column >= len(values) || !values[column].IsText():
			case len(name) > 0:
				w.texts[i] = appendText(w.texts[i], column, values[column].Text)
				values[column] = row.Value{Kind: row.Erased}
				changed = true
			case !known: // a column that is not known is null in a partial row
				values[column] = row.Value{Kind: row.Null}
				changed = true
			}
		}
	}
	return changed
}

// subject appends the name of the subject that a row belongs to, or nothing if there is none. It reports false if the
// subject is not known.
func (h *personalColumns) subject(dst []byte, values, other []row.Value, partial bool) ([]byte, bool) {
	id := row.Value{Kind: row.Null}
	if h.id < len(values) {
		id = values[h.id]
	}
	if unknown := id.Kind == row.Unchanged || partial && id.Kind == row.Null; unknown {
		if h.id >= len(other) || !other[h.id].IsText() {
			return dst, false
		}
		id = other[h.id]
	}
	if !id.IsText() || !bytes.HasPrefix(id.Text, []byte(h.prefix)) || len(id.Text) == len(h.prefix) {
		return dst, true
	}
	dst = append(append(dst, h.subjects...), 0)
	return append(dst, id.Text[len(h.prefix):]...), true
}

// Personal reports whether rows of a definition may have personal data.
func (s *Sealer) Personal(schema *row.Schema) (bool, error) {
	plan, err := s.plan(schema)
	return len(plan) > 0, err
}

// HasPersonalData reports whether a row has personal data of a subject. schema is the definition of the row. now is
// the present definition of its table, which decides the tenant.
func (s *Sealer) HasPersonalData(now, schema *row.Schema, r row.Row, who Subject) (bool, error) {
	present, err := s.plan(now)
	if err != nil {
		return false, err
	}
	plan, err := s.plan(schema)
	if err != nil || len(plan) == 0 {
		return false, err
	}
	values := r.Values(nil)
	for _, h := range plan {
		if i := slices.IndexFunc(present, func(p personalColumns) bool { return p.kind == h.kind }); i >= 0 {
			h.subjects = present[i].subjects
		}
		if name, _ := h.subject(nil, values, nil, false); string(name) != who.Name() {
			continue
		}
		if slices.ContainsFunc(h.columns, func(i int) bool { return i < len(values) && values[i].IsText() }) {
			return true, nil
		}
	}
	return false, nil
}

// Open implements journal.Sealer.
func (s *Sealer) Open(e *event.Event) (err error) {
	if e.Schema == nil {
		return fmt.Errorf("%w of no table", errMalformed)
	}
	if e.Before, err = s.open(e.Schema.ID, e.Before); err != nil {
		return fmt.Errorf("before: %w", err)
	}
	if e.After, err = s.open(e.Schema.ID, e.After); err != nil {
		return fmt.Errorf("after: %w", err)
	}
	return nil
}

func isSealed(r row.Row) bool { return bytes.HasPrefix(r, []byte(journal.SealedMark)) }

// open returns the original row, without the values that were erased.
func (s *Sealer) open(schema uint32, r row.Row) (row.Row, error) {
	if !isSealed(r) {
		return r, nil
	}
	stored, err := parse(r)
	if err != nil {
		return nil, err
	}
	var values []row.Value
	size := len(stored.without)
	for {
		ref, sealed, more, err := stored.next()
		if err != nil {
			return nil, err
		}
		if !more {
			break
		}
		key, err := s.keys.Get(ref)
		if errors.Is(err, keys.ErrErased) {
			continue
		}
		if err != nil && s.keys.Shared() {
			return nil, err
		}
		if err != nil {
			return nil, fmt.Errorf("%w; restore the folder of keys (privacy.keys.dir) as it was last", err)
		}
		text, err := key.Open(nil, nil, sealed, bound(schema, stored.head))
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errMalformed, err)
		}
		if values == nil {
			values = stored.without.Values(make([]row.Value, 0, stored.without.Len()))
		}
		if err := fill(values, text); err != nil {
			return nil, err
		}
		size += len(text) + 4*len(values)
	}
	if values == nil {
		return stored.without, nil
	}
	opened := row.AppendHeader(make([]byte, 0, size), len(values))
	for _, v := range values {
		opened = row.AppendValue(opened, v)
	}
	return opened, nil
}
