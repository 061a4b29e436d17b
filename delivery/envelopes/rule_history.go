package envelopes

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/row"
)

// HistoryFormat is the format of a stored History. Format 1 has no bindings; see History.Migrate.
const HistoryFormat = 2

// History has the rules and outboxes in force, and the replaced ones that earlier changes still need. It is stored as
// JSON. The zero value has none.
type History struct {
	Format         int                 `json:"format"`
	Rules          []ruleHistory       `json:"rules,omitempty"`
	Outboxes       []Outbox            `json:"outboxes,omitempty"`        // the oldest first
	OutboxBindings map[string]Bindings `json:"outbox_bindings,omitempty"` // of those in force, by table
}

// ruleHistory is a rule in force, and its predecessors.
type ruleHistory struct {
	storedRule
	// Since is the ID of the newest definition of any table when the rule took over from the last one of Replaced.
	Since    uint32         `json:"since"`
	Replaced []replacedRule `json:"replaced,omitempty"` // the oldest first
}

// replacedRule translates the changes that were committed before a time.
type replacedRule struct {
	storedRule
	Until time.Time `json:"until"`
}

// storedRule is a rule, and the columns that its names are bound to.
type storedRule struct {
	Text     string              `json:"text"`
	Bindings map[string]Bindings `json:"bindings,omitempty"` // by "on" or "with.<name>"
}

// Migrate adds bindings to a history of format 1, so that the events of earlier changes stay the same. It binds each
// name to the first column that had it, and to the one that has it in tables. Replaced rules find columns by name.
func (h History) Migrate(cfg Config, tables []*row.Schema) (History, error) {
	h.Rules = slices.Clone(h.Rules)
	cfg.Tables = func() []*row.Schema { return nil } // the inner calls bind to the first columns
	for i, was := range h.Rules {
		r, err := was.parse()
		if err != nil {
			return h, err
		}
		h.Rules[i].storedRule = cfg.bindRule(r, cfg.bindRule(r, was.storedRule, nil), tables)
	}
	h.OutboxBindings = cfg.bindOutboxes(h.Outboxes, cfg.bindOutboxes(h.Outboxes, nil, nil), tables)
	return h, nil
}

// BoundColumns returns a text that changes when a name in a rule or an outbox is bound to other columns.
func (h History) BoundColumns() string {
	text := fmt.Sprint(h.OutboxBindings)
	for _, r := range h.Rules {
		text += fmt.Sprint(r.Bindings)
	}
	return text
}

// Next returns the history after the declarations of a configuration have taken effect at a time. A replaced rule stays
// in it if it has read a definition of a table that its successor cannot read. Otherwise the successor is a correction,
// which also applies to the past.
//
// applied has the tables that an apply has checked the declarations against, and all names are bound to their columns.
// It is nil at a start, which binds only the names of changed declarations.
func (h History) Next(cfg Config, at time.Time, applied []*row.Schema) (next History, err error) {
	rules, err := declared(cfg.Rules, cfg.Contracts)
	if err != nil {
		return next, err
	}
	before := make([]*Rule, len(h.Rules))
	for i, was := range h.Rules {
		if before[i], err = was.parse(); err != nil {
			return next, err
		}
	}
	tables, newest := cfg.definitions()
	for _, r := range rules {
		was, i := ruleHistory{Since: newest}, r.predecessor(before, rules)
		if i >= 0 {
			was = h.Rules[i]
		}
		now := ruleHistory{cfg.bindRule(r, was.storedRule, applied), was.Since, was.Replaced}
		r.setBindings(now.storedRule)
		if i >= 0 && was.Text != now.Text && before[i].outlasts(r, tables, was.Since) {
			now.Since, now.Replaced = newest, append(slices.Clip(was.Replaced), replacedRule{was.storedRule, at.UTC()})
		}
		next.Rules = append(next.Rules, now)
	}
	next.Outboxes = append(slices.DeleteFunc(slices.Clone(h.Outboxes), func(was Outbox) bool {
		return slices.ContainsFunc(cfg.Outboxes, func(o Outbox) bool { return o.Table == was.Table && maps.Equal(o.Columns, was.Columns) })
	}), cfg.Outboxes...)
	next.OutboxBindings = cfg.bindOutboxes(cfg.Outboxes, h.OutboxBindings, applied)
	if len(next.Rules)+len(next.Outboxes) > 0 { // otherwise it stays the zero value, which need not be stored
		next.Format = HistoryFormat
	}
	return next, nil
}

// bindRule returns the stored form of r. It derives the bindings from those of the predecessor was.
func (cfg *Config) bindRule(r *Rule, was storedRule, applied []*row.Schema) storedRule {
	now := storedRule{r.text(), map[string]Bindings{}}
	now.Bindings["on"] = cfg.bindColumns(was.Bindings["on"], now.Text, r.Table, r.uses(), applied)
	for _, w := range r.with {
		now.Bindings["with."+w.name] = cfg.bindColumns(was.Bindings["with."+w.name], now.Text, w.table, w.uses(), applied)
	}
	return now
}

// bindOutboxes returns the updated bindings of each outbox, by table. was has the previous ones.
func (cfg *Config) bindOutboxes(all []Outbox, was map[string]Bindings, applied []*row.Schema) map[string]Bindings {
	now := map[string]Bindings{}
	for _, o := range all {
		now[o.Table] = cfg.bindColumns(was[o.Table], fmt.Sprint(o.Columns), o.Table, o.uses(), applied)
	}
	return now
}

// definitions returns the definitions of each table, the oldest first, and the highest of their IDs.
func (cfg *Config) definitions() (byOID map[uint32][]*row.Schema, newest uint32) {
	byOID = map[uint32][]*row.Schema{}
	if cfg.Tables == nil || cfg.Versions == nil {
		return nil, 0
	}
	for _, table := range cfg.Tables() {
		byOID[table.OID] = cfg.Versions(table.OID)
		for _, s := range byOID[table.OID] {
			newest = max(newest, s.ID)
		}
	}
	return byOID, newest
}

// predecessor returns the index of the earlier rule that r replaces, or -1. That has the same type and name, and the
// same table or one that the present rules have given up.
func (r *Rule) predecessor(earlier, present []*Rule) int {
	isOn := func(table string) func(*Rule) bool {
		return func(other *Rule) bool { return other.Event == r.Event && other.Name == r.Name && other.Table == table }
	}
	if i := slices.IndexFunc(earlier, isOn(r.Table)); i >= 0 {
		return i
	}
	left := func(was *Rule) bool { return isOn(was.Table)(was) && !slices.ContainsFunc(present, isOn(was.Table)) }
	_, name, _ := strings.Cut(r.Table, ".")
	if i := slices.IndexFunc(earlier, func(was *Rule) bool { return left(was) && strings.HasSuffix(was.Table, "."+name) }); i >= 0 {
		return i
	}
	return slices.IndexFunc(earlier, left)
}

// outlasts reports whether the rule reads a definition that next cannot read. Definitions that were outdated at the ID
// since do not count.
func (r *Rule) outlasts(next *Rule, tables map[uint32][]*row.Schema, since uint32) bool {
	for _, versions := range tables {
		for i, s := range versions {
			if i+1 < len(versions) && versions[i+1].ID <= since {
				continue
			}
			v := tableVersions{then: s, all: versions}
			if r.fits(v) && !next.fits(v) || slices.ContainsFunc(r.with, func(w *withRows) bool {
				return w.fits(v) && slices.ContainsFunc(next.with, func(n *withRows) bool { return n.name == w.name && !n.fits(v) })
			}) {
				return true
			}
		}
	}
	return false
}

// fits reports whether a definition has the table's name and all columns that the rule reads, under the rule's
// names.
func (r *Rule) fits(v tableVersions) bool {
	if as, swap := v.renamed(r.bindings, r.uses()); swap != nil || as.then != v.then || v.then.QualifiedName() != r.Table {
		return false
	}
	_, mistakes := r.compile(v)
	return len(mistakes) == 0
}

// fits is like Rule.fits.
func (w *withRows) fits(v tableVersions) bool {
	if as, swap := v.renamed(w.bindings, w.uses()); swap != nil || as.then != v.then || v.then.QualifiedName() != w.table {
		return false
	}
	_, mistakes := w.compile(v)
	return len(mistakes) == 0
}

// addReplaced gives a rule its bindings and its predecessors.
func (h History) addReplaced(r *Rule) error {
	text := r.text()
	i := slices.IndexFunc(h.Rules, func(stored ruleHistory) bool { return stored.Text == text })
	if i < 0 {
		return nil
	}
	var tables []string
	for _, stored := range h.Rules[i].Replaced {
		was, err := stored.parse()
		if err != nil {
			return err
		}
		was.until = stored.Until
		r.replaced, tables = append(r.replaced, was), append(tables, was.Tables()...)
	}
	r.setBindings(h.Rules[i].storedRule)
	r.former = tables
	for _, w := range r.with {
		w.former = tables
	}
	return nil
}

// setBindings gives r the stored bindings. It copies r.with, which r shares with the configuration.
func (r *Rule) setBindings(stored storedRule) {
	r.bindings, r.with = stored.Bindings["on"], slices.Clone(r.with)
	for i, w := range r.with {
		r.with[i] = new(*w)
		r.with[i].bindings = stored.Bindings["with."+w.name]
	}
}

func (s storedRule) parse() (*Rule, error) {
	rules, err := ParseRules("replaced", []byte(s.Text))
	if err != nil {
		return nil, fmt.Errorf("read a stored event rule: %w", err)
	}
	rules[0].setBindings(s)
	return rules[0], nil
}
