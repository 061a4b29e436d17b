// Package listing lists every event type, with the JSON Schema of each of its versions: the declared ones of package
// contracts, and those that follow from tables. It writes them as an AsyncAPI document.
package listing

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/schemas/contracts"
)

// Entry is an event type.
type Entry struct {
	Type        string    `json:"type"`
	Description string    `json:"description,omitempty"`
	Table       string    `json:"table,omitempty"` // that it follows from; empty when it is declared
	View        string    `json:"view,omitempty"`  // whose documents it carries
	Versions    []Version `json:"versions"`        // in their order
}

// Version is one version of a type.
type Version struct {
	Version int `json:"version"`
	// Deprecated says why it should no longer be used, and what instead.
	Deprecated string `json:"deprecated,omitempty"`
	// Schema is the JSON Schema of the event's data.
	Schema json.RawMessage `json:"schema"`
}

// Declared returns the types of the contracts, sorted by name.
func Declared(r *contracts.Registry) []Entry {
	entries := []Entry{}
	for _, t := range r.Types() {
		e := Entry{Type: t.Name, Description: t.Description}
		for _, v := range t.Versions {
			e.Versions = append(e.Versions, Version{Version: v.Number, Deprecated: v.Deprecated, Schema: v.Schema})
		}
		entries = append(entries, e)
	}
	return entries
}

// Derived returns the types that follow from one table, given all its definitions, oldest first. A table that was
// renamed has types of both names.
func Derived(definitions []*row.Schema) ([]Entry, error) {
	entries := []Entry{}
	for _, op := range []event.Op{event.Insert, event.Update, event.Delete, event.Truncate} {
		for _, s := range definitions {
			schema, err := schemas.JSONSchema(s, op)
			if err != nil {
				return nil, fmt.Errorf("describe events of %s: %w", s.QualifiedName(), err)
			}
			name := event.Type(op, s)
			at := slices.IndexFunc(entries, func(e Entry) bool { return e.Type == name })
			if at < 0 {
				at = len(entries)
				entries = append(entries, Entry{Type: name, Table: s.QualifiedName(), Description: fmt.Sprintf("What became of rows of %s: %s.", s.QualifiedName(), op)})
			}
			entries[at].put(Version{Version: s.Version, Schema: schema})
		}
	}
	return entries, nil
}

// put adds a version. Several definitions can have the same version; the last one counts, because only keys and the
// like differ.
func (e *Entry) put(v Version) {
	at, found := slices.BinarySearchFunc(e.Versions, v, func(a, b Version) int { return cmp.Compare(a.Version, b.Version) })
	if found {
		e.Versions[at] = v
		return
	}
	e.Versions = slices.Insert(e.Versions, at, v)
}

// Join returns all entries, sorted by name. Of entries with the same name it keeps the first one. Declared types come
// before derived ones, because consumers see the declared one.
func Join(lists ...[]Entry) []Entry {
	all := slices.Concat(lists...)
	slices.SortStableFunc(all, func(a, b Entry) int { return cmp.Compare(a.Type, b.Type) })
	return slices.CompactFunc(all, func(a, b Entry) bool { return a.Type == b.Type })
}
