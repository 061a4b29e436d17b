package envelopes

import (
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// rememberedTypes bounds the answers that a function of Candidates keeps, because producers can write any type.
const rememberedTypes = 4096

// Candidates returns a function that reports whether an event may have an envelope of a wanted type. It costs much less
// than Append. The function is not safe for concurrent use.
// If recovered is set, it also selects recovered changes, for AppendWithRecovered.
func (t *Translator) Candidates(wants func(eventType string) bool, recovered bool) func(*event.Event) bool {
	c := &candidates{translator: t, wants: wants, recovered: recovered, changes: map[changeKind]candidacy{}, types: map[string]bool{}}
	return c.has
}

type candidates struct {
	translator *Translator
	wants      func(string) bool
	recovered  bool
	changes    map[changeKind]candidacy
	types      map[string]bool
	lastKind   changeKind
	last       candidacy // of lastKind
}

type changeKind struct {
	schema *row.Schema
	op     event.Op
}

// candidacy is what the table and the operation of a change decide.
type candidacy struct {
	always     bool // the type of the change, or that of one of its rules, is wanted
	typeColumn int  // of the event that the row is; -1 if it is none
}

func (c *candidates) has(ev *event.Event) bool {
	switch {
	case ev.Op == event.Gap:
		return c.translator.misses(ev.GapTable(), c.wants)
	case !c.recovered && c.translator.isRecoveredChange(ev):
		return false
	case ev.Schema == nil || c.translator.see != nil:
		return true
	}
	if kind := (changeKind{ev.Schema, ev.Op}); kind != c.lastKind {
		c.lastKind, c.last = kind, c.candidacy(kind)
	}
	if c.last.always || c.last.typeColumn < 0 {
		return c.last.always
	}
	name := ev.After.Column(c.last.typeColumn).Text
	wanted, known := c.types[string(name)]
	if !known {
		if wanted = c.wants(string(name)); len(c.types) < rememberedTypes {
			c.types[string(name)] = wanted
		}
	}
	return wanted
}

func (c *candidates) candidacy(kind changeKind) candidacy {
	if known, ok := c.changes[kind]; ok {
		return known
	}
	m := c.translator.meaning(kind.schema)
	result := candidacy{typeColumn: -1}
	result.always = m.partial || c.wants(event.Type(kind.op, kind.schema)) ||
		slices.ContainsFunc(m.rules, func(r boundRule) bool { return r.reads(kind.op) && c.wants(r.rule.Event) })
	if m.written != nil && (kind.op == event.Insert || kind.op == event.Existing) {
		result.typeColumn = m.written.typ
	}
	if len(c.changes) < rememberedTypes {
		c.changes[kind] = result
	}
	return result
}
