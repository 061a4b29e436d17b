package envelopes

import (
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// boundRule is a rule for one version of a table.
type boundRule struct {
	rule     *Rule
	replaced []*compiledRule // its predecessors that fit the version, the oldest first
	compiled *compiledRule   // nil if the rule is broken, or only its predecessors read this table
	broken   error
}

// reads reports whether the rule or a predecessor may make an event of a kind of change.
func (b *boundRule) reads(op event.Op) bool {
	return slices.Contains(b.rule.Ops, op) || slices.ContainsFunc(b.replaced, func(c *compiledRule) bool { return slices.Contains(c.Ops, op) })
}

// bind compiles the rules of a table for one version of it, and adds them to m.
func (t *Translator) bind(m *meaning, v tableVersions) {
	renamed := func(r *Rule) (tableVersions, error) {
		as, err := v.renamed(r.bindings, r.uses())
		m.volatile = m.volatile || as.then != v.then
		return as, err
	}
	for _, r := range t.rules {
		b := boundRule{rule: r}
		for _, was := range r.replaced {
			if was.Table != v.then.QualifiedName() {
				continue
			}
			if as, swap := renamed(was); swap == nil { // its successor reads the changes after a swap
				if compiled, mistakes := was.compile(as.exact()); len(mistakes) == 0 {
					b.replaced = append(b.replaced, compiled)
				}
			}
		}
		named, err := t.isNamed(v, r.Table, r.former)
		as := v
		if named {
			as, err = renamed(r)
		}
		if b.broken = err; named && err == nil {
			compiled, mistakes := r.compile(as)
			if b.broken = v.misfit(mistakes, r.fits); b.broken == nil {
				b.compiled = compiled
			}
		}
		if named || b.broken != nil || len(b.replaced) > 0 {
			m.rules = append(m.rules, b)
		}
	}
}

// isNamed reports whether a rule means a version of a table by a name. It does if the version has the name, or lies
// between two renames that lead to it. former are the tables that the rule's predecessors have named. The error wraps
// ErrUnfit if the table has given up the name, and no other table has taken it.
func (t *Translator) isNamed(v tableVersions, name string, former []string) (bool, error) {
	if v.then.QualifiedName() == name {
		return true, nil
	}
	var had uint32 // the last earlier definition with the name
	wasRead := false
	for _, s := range v.all {
		switch other := s.QualifiedName(); {
		case s.ID > v.then.ID && other == name && wasRead:
			return true, nil
		case s.ID < v.then.ID && other == name:
			had, wasRead = s.ID, true
		case other == name && v.now != nil && !v.isPast(): // the rename to it was taken back
			had = s.ID
		case s.ID <= v.then.ID:
			wasRead = wasRead || slices.Contains(former, other)
		}
	}
	if had != 0 && v.now != nil && v.now.QualifiedName() == name { // see isPast
		return true, nil
	}
	if had == 0 || slices.ContainsFunc(t.current(), func(table *row.Schema) bool {
		return slices.ContainsFunc(t.versions(table.OID), func(s *row.Schema) bool { return s.ID > had && s.QualifiedName() == name })
	}) {
		return false, nil
	}
	return false, fmt.Errorf("%w: %s is now %s", ErrUnfit, name, v.then.QualifiedName())
}

// misfit returns the error of a rule that cannot be compiled for a version, or nil. It wraps ErrUnfit unless the rule
// fits the present definition, because no correction is due then.
func (v tableVersions) misfit(mistakes []ruleMistake, fits func(tableVersions) bool) error {
	err := mistaken(mistakes)
	if err == nil || v.isPast() && fits(tableVersions{then: v.now, all: v.all}) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrUnfit, err)
}

// Unfit returns why rules cannot read the next changes of the captured tables, and the tables that they miss. It does no
// I/O.
func (t *Translator) Unfit(tables []*row.Schema) (reasons []string) {
	for _, r := range t.rules {
		for _, name := range r.Tables() {
			if !slices.ContainsFunc(tables, func(s *row.Schema) bool {
				return s.QualifiedName() == name || (&Outbox{Table: name}).Names(t.versions(s.OID))
			}) {
				reasons = append(reasons, fmt.Sprintf("%v reads %s, which is not captured", r, name))
			}
		}
	}
	for _, s := range tables {
		m := t.meaning(s)
		for _, b := range m.rules {
			if errors.Is(b.broken, ErrUnfit) {
				reasons = append(reasons, fmt.Sprintf("%v %v; its consumers wait at the next change", b.rule, b.broken))
			}
		}
		for i := 0; m.joined && i < len(t.rules); i++ {
			for _, w := range t.rules[i].with {
				if _, err := t.rowData(w, s); errors.Is(err, ErrUnfit) {
					reasons = append(reasons, fmt.Sprintf("%v %v; its consumers wait at the next change", t.rules[i], err))
				}
			}
		}
	}
	return reasons
}
