package rules

import (
	"encoding/json"
	"slices"

	"github.com/lanternist/lanternist/views"
)

// Version has the rules that were last in force with one definition of a view. It is stored as JSON.
type Version struct {
	Definition string // a digest of its text
	Rules      []views.Rule
}

// storedVersion has the rules under the number of their format. Format 2 adds alternatives. A release without them
// finds no rules in such a version, and so refuses the reads that depend on it.
type storedVersion struct {
	Definition string       `json:"definition"`
	Format1    []views.Rule `json:"rules"`
	Format2    []views.Rule `json:"rules_2,omitempty"`
}

// MarshalJSON writes the oldest format that can hold the rules.
func (v Version) MarshalJSON() ([]byte, error) {
	if slices.ContainsFunc(v.Rules, func(r views.Rule) bool { return r.Choice != nil }) {
		return json.Marshal(storedVersion{Definition: v.Definition, Format2: v.Rules})
	}
	return json.Marshal(storedVersion{Definition: v.Definition, Format1: v.Rules})
}

// UnmarshalJSON reads both formats.
func (v *Version) UnmarshalJSON(text []byte) error {
	var stored storedVersion
	if err := json.Unmarshal(text, &stored); err != nil {
		return err
	}
	*v = Version{Definition: stored.Definition, Rules: slices.Concat(stored.Format1, stored.Format2)}
	return nil
}
