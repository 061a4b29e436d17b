package postgres

import (
	"strings"
	"unicode/utf8"

	"github.com/lanternist/lanternist/internal/jsonscan"
)

// fieldTree finds the column of each field while a document is read once from left to right.
type fieldTree struct {
	column   int    // index; -1 for an object, or a field without a column
	whole    int    // index of the column that stores a place, or the values of a flattened object; -1 for other fields
	nest     string // the path, if the field is a nested list
	children map[string]*fieldTree
}

func newFieldTree(columns []column) *fieldTree {
	root := &fieldTree{column: -1, whole: -1}
	for i := range columns {
		c := &columns[i]
		switch {
		case c.isKey():
		case c.As == asFlattened || c.Type == sqlPoint:
			root.at(c.Path).whole = i
		default:
			root.at(c.Path).column = i
		}
		if c.Nest != "" {
			root.at(c.Nest).nest = c.Nest
		}
	}
	return root
}

// at returns the node of a path, which it adds if necessary.
func (t *fieldTree) at(path string) *fieldTree {
	for name := range strings.SplitSeq(path, ".") {
		if t.children == nil {
			t.children = map[string]*fieldTree{}
		}
		if t.children[name] == nil {
			t.children[name] = &fieldTree{column: -1, whole: -1}
		}
		t = t.children[name]
	}
	return t
}

// scanner reads a JSON document that the composer has written, and is therefore valid.
type scanner struct {
	json jsonscan.Scanner
	// found is called for each scalar that has a column. Of a string it gets the value, of anything else the JSON text.
	// null is left out.
	found func(column int, value string, quoted bool)
	// whole is called with the JSON of each place and each flattened object. It may be nil.
	whole func(column int, value []byte)
	// element is called after each element of a nested list. It may be nil.
	element func(nest string)
}

// scan visits the values of a document.
func scan(doc []byte, tree *fieldTree, found func(column int, value string, quoted bool)) {
	s := scanner{json: jsonscan.New(doc), found: found}
	s.value(tree)
}

// value reads one value. tree is nil for a value without columns.
func (s *scanner) value(tree *fieldTree) {
	if tree == nil {
		s.json.Value()
		return
	}
	before := s.json
	s.members(tree)
	if tree.whole >= 0 && s.whole != nil {
		s.whole(tree.whole, before.Value())
	}
}

// members reads a scalar, an object, or each element of a list.
func (s *scanner) members(tree *fieldTree) {
	switch first := s.json.Peek(); {
	case first == '{' && tree.children != nil:
		for s.json.Enter(); s.json.More(); {
			s.value(tree.children[string(jsonscan.Unquote(s.json.Name()))])
		}
		if tree.nest != "" && s.element != nil {
			s.element(tree.nest)
		}
	case first == '[':
		for s.json.Enter(); s.json.More(); {
			s.members(tree)
		}
	case first == '{' || tree.column < 0:
		s.json.Value()
	case first == '"':
		s.found(tree.column, string(jsonscan.Unquote(s.json.Value())), true)
	default:
		if text := s.json.Value(); string(text) != "null" {
			s.found(tree.column, string(text), false)
		}
	}
}

// isStorable reports whether Postgres can store a text: it is valid UTF-8 without the character U+0000.
func isStorable(text string) bool { return strings.IndexByte(text, 0) < 0 && utf8.ValidString(text) }

// storable returns a text without what Postgres cannot store. The result must not be compared with stored values,
// because it can be equal to another text.
func storable(text string) string {
	return strings.ReplaceAll(strings.ToValidUTF8(text, "\ufffd"), "\x00", "")
}
