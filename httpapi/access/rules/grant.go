package rules

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"slices"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// Grant is what one rule allows one end user to read. It is immutable.
type Grant struct {
	rule       *rule
	conditions []Condition
	missing    string
	empty      error
	excess     error
	dropped    []string
}

// Rule returns the name of the rule.
func (g *Grant) Rule() string { return g.rule.Name }

// Conditions returns the conditions that a document must meet, in the order of the rule. They must not be changed.
// Only the last one can have alternatives.
func (g *Grant) Conditions() []Condition { return g.conditions }

// Alternatives returns one or more lists of conditions without Any. The grant has the documents that meet all conditions
// of one list. They must not be changed.
func (g *Grant) Alternatives() (lists [][]Condition) {
	last := len(g.conditions) - 1
	if last < 0 || g.conditions[last].Any == nil {
		return [][]Condition{g.conditions}
	}
	for _, alternative := range g.conditions[last].Any {
		lists = append(lists, slices.Concat(g.conditions[:last], alternative))
	}
	return lists
}

// Filters returns the conditions in the form of query.Restriction.
func (g *Grant) Filters() []query.Filter { return filtersOf(g.conditions) }

func filtersOf(conditions []Condition) (filters []query.Filter) {
	for _, c := range conditions {
		f := query.Filter{Field: c.Field, Op: query.In, Values: c.Values}
		for _, alternative := range c.Any {
			f.Op, f.Alternatives = query.Group, append(f.Alternatives, filtersOf(alternative))
		}
		filters = append(filters, f)
	}
	return filters
}

// Dropped returns the reasons why alternatives of the rule match nothing for this user. Conditions omits those.
func (g *Grant) Dropped() []string { return g.dropped }

// Excess returns the reason if a condition matches nothing because it has too many values, or nil. It quotes no value.
func (g *Grant) Excess() error { return g.excess }

// Missing returns a field of the conditions that the served definition lacks, or has with a type that rules cannot
// compare. No document matches then. It returns "" if the definition has all fields.
func (g *Grant) Missing() string { return g.missing }

// Empty returns the reason why the rule grants this user no documents, or nil. One of the conditions then has no values.
func (g *Grant) Empty() error { return g.empty }

// Matches reports whether the user may read a document.
func (g *Grant) Matches(document []byte) bool {
	s := jsonscan.New(document)
	return g.missing == "" && s.Peek() == '{' && allHold(g.conditions, document)
}

// Project returns a document with only the visible fields. Their order and the text of their values stay the same. It
// returns the document itself if all fields are visible, and never changes it.
func (g *Grant) Project(document []byte) []byte {
	if g.AllFields() {
		return document
	}
	return g.rule.visible.project(document)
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
	sum := g.Digest()
	return hex.EncodeToString(sum[:8])
}

// Digest is the long form of Hash. Grants with equal digests show the same parts of the same documents of a definition.
func (g *Grant) Digest() [sha256.Size]byte {
	data := make([]byte, 0, 256)
	add := func(kind byte, text string) {
		data = append(binary.AppendUvarint(append(data, kind), uint64(len(text))), text...)
	}
	addCondition := func(c Condition) {
		add('c', c.Field)
		for _, value := range c.Values {
			add('v', value)
		}
	}
	for _, c := range g.conditions {
		addCondition(c)
		for _, alternative := range c.Any {
			add('|', "")
			for _, inner := range alternative {
				addCondition(inner)
			}
		}
	}
	if g.AllFields() {
		add('a', "")
	}
	for _, path := range g.rule.Fields {
		add('f', path)
	}
	return sha256.Sum256(data)
}
