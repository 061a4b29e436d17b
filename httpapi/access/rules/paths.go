package rules

import (
	"strings"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/views"
)

// pathTree has the visible parts of a value.
type pathTree struct {
	whole    bool                 // all of it is visible
	children map[string]*pathTree // otherwise these members of its objects
}

func newPathTree(whole bool, paths []string) *pathTree {
	root := &pathTree{whole: whole, children: map[string]*pathTree{}}
	for _, path := range paths {
		t := root
		for name := range strings.SplitSeq(path, ".") {
			if t.children[name] == nil {
				t.children[name] = &pathTree{children: map[string]*pathTree{}}
			}
			t = t.children[name]
		}
		t.whole = true
	}
	return root
}

// covers reports whether the whole value at a path is visible.
func (t *pathTree) covers(path string) bool {
	for name := range strings.SplitSeq(path, ".") {
		if t.whole {
			break
		}
		if t = t.children[name]; t == nil {
			return false
		}
	}
	return t.whole
}

// divide returns the visible fields of an object, and the paths of the others.
func (t *pathTree) divide(fields []views.Field) (visible []views.Field, hidden []string) {
	if t.whole {
		return fields, nil
	}
	for _, f := range fields {
		switch child := t.children[f.Name]; {
		case child == nil || !child.whole && len(f.Children) == 0:
			hidden = append(hidden, f.Path)
		default:
			var below []string
			f.Children, below = child.divide(f.Children)
			visible, hidden = append(visible, f), append(hidden, below...)
		}
	}
	return visible, hidden
}

// appendObject appends the visible members of the next value, which is an object.
func (t *pathTree) appendObject(dst []byte, s *jsonscan.Scanner) []byte {
	dst = append(dst, '{')
	begin := len(dst)
	for s.Enter(); s.More(); {
		name := s.Name()
		child := t.children[string(jsonscan.Unquote(name))]
		if !child.shows(s.Peek()) {
			s.Value()
			continue
		}
		if len(dst) > begin {
			dst = append(dst, ',')
		}
		dst = child.appendValue(append(append(dst, name...), ':'), s)
	}
	return append(dst, '}')
}

// shows reports whether anything is visible of a value with this first byte. A text or a number has no members, so it
// is hidden where only some members are visible. t may be nil.
func (t *pathTree) shows(first byte) bool {
	return t != nil && (t.whole || first == '{' || first == '[' || first == 'n')
}

// appendValue appends the visible parts of the next value, which shows has accepted.
func (t *pathTree) appendValue(dst []byte, s *jsonscan.Scanner) []byte {
	switch first := s.Peek(); {
	case t.whole || first == 'n':
		return append(dst, s.Value()...)
	case first == '{':
		return t.appendObject(dst, s)
	}
	dst = append(dst, '[')
	begin := len(dst)
	for s.Enter(); s.More(); {
		if !t.shows(s.Peek()) {
			s.Value()
			continue
		}
		if len(dst) > begin {
			dst = append(dst, ',')
		}
		dst = t.appendValue(dst, s)
	}
	return append(dst, ']')
}
