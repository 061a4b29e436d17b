package rules

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"

	"github.com/lanternist/lanternist/internal/base/jsonscan"
	"github.com/lanternist/lanternist/views"
)

// Grant is what one rule allows one end user to read. It is immutable.
type Grant struct {
	rule       *rule
	conditions []Condition
	missing    string
	empty      error
}

// Rule returns the name of the rule.
func (g *Grant) Rule() string { return g.rule.Name }

// Conditions returns the conditions that a document must meet, in the order of the rule. They must not be changed.
func (g *Grant) Conditions() []Condition { return g.conditions }

// Missing returns a field of the conditions that the served definition lacks, or has with a type that rules cannot
// compare. No document matches then. It returns "" if the definition has all fields.
func (g *Grant) Missing() string { return g.missing }

// Empty returns the reason why the rule grants this user no documents, or nil. One of the conditions then has no values.
func (g *Grant) Empty() error { return g.empty }

// Matches reports whether the user may read a document.
func (g *Grant) Matches(document []byte) bool {
	s := jsonscan.New(document)
	if g.missing != "" || s.Peek() != '{' {
		return false
	}
	for i := range g.conditions {
		if !g.conditions[i].Holds(document) {
			return false
		}
	}
	return true
}

// Project returns a document with only the visible fields. Their order and the text of their values stay the same. It
// returns the document itself if all fields are visible, and never changes it.
func (g *Grant) Project(document []byte) []byte {
	if g.AllFields() {
		return document
	}
	s := jsonscan.New(document)
	if s.Peek() != '{' {
		return []byte("{}")
	}
	return g.rule.visible.appendObject(make([]byte, 0, len(document)), &s)
}

// AllFields reports whether the rule has fields: all.
func (g *Grant) AllFields() bool { return g.rule.visible.whole }

// History reports whether the rule has history: true.
func (g *Grant) History() bool { return g.rule.History }

// Visible reports whether the whole value at a path is visible.
func (g *Grant) Visible(path string) bool { return g.rule.visible.covers(path) }

// Fields returns the description of projected documents, given that of whole ones.
func (g *Grant) Fields(all []views.Field) []views.Field {
	visible, _ := g.rule.visible.divide(all)
	return visible
}

// Hidden returns the paths of the fields that Project removes.
func (g *Grant) Hidden(all []views.Field) []string {
	_, hidden := g.rule.visible.divide(all)
	return hidden
}

// Hash returns 16 hexadecimal digits that change with the conditions and with the visible fields. They are the same in
// every process.
func (g *Grant) Hash() string {
	data := make([]byte, 0, 256)
	add := func(kind byte, text string) {
		data = append(binary.AppendUvarint(append(data, kind), uint64(len(text))), text...)
	}
	for _, c := range g.conditions {
		add('c', c.Field)
		for _, value := range c.Values {
			add('v', value)
		}
	}
	if g.AllFields() {
		add('a', "")
	}
	for _, path := range g.rule.Fields {
		add('f', path)
	}
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:8])
}
