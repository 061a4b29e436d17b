package envelopes

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/row"
)

// History has the rules and outboxes in force, and the replaced ones that earlier changes still need. It is stored as
// JSON. The zero value has none.
type History struct {
	Rules    []ruleHistory `json:"rules,omitempty"`
	Outboxes []Outbox      `json:"outboxes,omitempty"` // the oldest first
}

// ruleHistory is a rule in force, and its predecessors.
type ruleHistory struct {
	Text string `json:"text"`
	// Since is the ID of the newest definition of any table when the rule took over from the last one of Replaced.
	Since    uint32         `json:"since"`
	Replaced []replacedRule `json:"replaced,omitempty"` // the oldest first
}

// replacedRule translates the changes that were committed before a time.
type replacedRule struct {
	Text  string    `json:"text"`
	Until time.Time `json:"until"`
}

// Next returns the history after the declarations of a configuration have taken effect at a time. A replaced rule stays
// in it if it has read a definition of a table that its successor cannot read. Otherwise the successor is a correction,
// which also applies to the past.
func (h History) Next(cfg Config, at time.Time) (next History, err error) {
	rules, err := declared(cfg.Rules, cfg.Contracts)
	if err != nil {
		return next, err
	}
	before := make([]*Rule, len(h.Rules))
	for i, was := range h.Rules {
		if before[i], err = parseStored(was.Text); err != nil {
			return next, err
		}
	}
	tables, newest := cfg.definitions()
	for _, r := range rules {
		now := ruleHistory{Text: r.text(), Since: newest}
		if i := r.predecessor(before, rules); i >= 0 {
			was := h.Rules[i]
			now.Since, now.Replaced = was.Since, was.Replaced
			if was.Text != now.Text && before[i].outlasts(r, tables, was.Since) {
				now.Since, now.Replaced = newest, append(slices.Clip(was.Replaced), replacedRule{was.Text, at.UTC()})
			}
		}
		next.Rules = append(next.Rules, now)
	}
	next.Outboxes = append(slices.DeleteFunc(slices.Clone(h.Outboxes), func(was Outbox) bool {
		return slices.ContainsFunc(cfg.Outboxes, func(o Outbox) bool { return o.Table == was.Table && maps.Equal(o.Columns, was.Columns) })
	}), cfg.Outboxes...)
	return next, nil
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

// fits reports whether a definition has the table's name and all columns that the rule reads.
func (r *Rule) fits(v tableVersions) bool {
	if v.then.QualifiedName() != r.Table {
		return false
	}
	_, mistakes := r.compile(v)
	return len(mistakes) == 0
}

// fits is like Rule.fits.
func (w *withRows) fits(v tableVersions) bool {
	if v.then.QualifiedName() != w.table {
		return false
	}
	_, mistakes := w.compile(v)
	return len(mistakes) == 0
}

// addReplaced gives a rule its predecessors.
func (h History) addReplaced(r *Rule) error {
	text := r.text()
	i := slices.IndexFunc(h.Rules, func(stored ruleHistory) bool { return stored.Text == text })
	if i < 0 {
		return nil
	}
	var tables []string
	for _, stored := range h.Rules[i].Replaced {
		was, err := parseStored(stored.Text)
		if err != nil {
			return err
		}
		was.until = stored.Until
		r.replaced, tables = append(r.replaced, was), append(tables, was.Tables()...)
	}
	r.former, r.with = tables, slices.Clone(r.with)
	for i, w := range r.with {
		r.with[i] = new(*w)
		r.with[i].former = tables
	}
	return nil
}

func parseStored(text string) (*Rule, error) {
	rules, err := ParseRules("replaced", []byte(text))
	if err != nil {
		return nil, fmt.Errorf("read a stored event rule: %w", err)
	}
	return rules[0], nil
}
