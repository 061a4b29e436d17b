package views

import (
	"slices"
	"strings"
)

// The functions of this file let the daemon replace what an earlier version has built.

// InPlaceOf returns the view with the hash and the binding of a generation that an earlier version has built from the
// same text. The result keeps that generation up to date until its successor is live. No other view Continues it.
func (v *View) InPlaceOf(hash, binding string) *View {
	other := *v
	other.hash, other.binding, other.outdated = hash, binding, true
	return &other
}

// Outdated reports whether the view is a result of InPlaceOf.
func (v *View) Outdated() bool { return v.outdated }

// StoredLookups converts the lookup values that an earlier version stored under some names to Document.Lookups. If a
// lookup had another name then, its stored value is plain text, and is converted.
func (v *View) StoredLookups(names, stored []string) []string {
	values := slices.Clone(stored)
	for i, value := range stored {
		l := v.cache.Lookups[i]
		if l.Name() == names[i] {
			continue
		}
		parts := []string{value}
		if len(l.Fields) > 1 && value != "" {
			parts = strings.Split(value, ":")
			for k := range parts {
				parts[k] = partUnescaper.Replace(parts[k])
			}
		}
		values[i] = l.Value(parts...)
	}
	return values
}

// onlyIDs returns a definition with the same ids and sinks, and without fields or conditions.
func (d *Definition) onlyIDs() *Definition {
	bare := &Definition{Name: d.Name, File: d.File, Line: d.Line, node: d.node, from: d.from, schemas: d.schemas}
	if d.group != nil {
		bare.group = &groupDef{keys: d.group.keys}
	}
	for _, b := range d.union {
		bare.union = append(bare.union, branchDef{b.name, b.def.onlyIDs()})
	}
	if d.cache != nil {
		bare.cache = &cacheDef{}
	}
	if d.search != nil || d.postgres != nil {
		bare.search = &searchDef{}
	}
	return bare
}
