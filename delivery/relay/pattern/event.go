package pattern

import (
	"strings"
)

// node is a name on the way to a field of the pattern.
type node struct {
	conditions []*condition // those of the field that ends here
	below      []step       // every field below, also over several names
	names      map[string]*node
}

// step leads to a node below by the name that an event may use: "b" or "b.c".
type step struct {
	name string
	to   *node
}

// index returns the tree of all fields.
func index(conditions []*condition) *node {
	root := &node{names: map[string]*node{}}
	for _, c := range conditions {
		at := []*node{root} // the nodes on the way
		names := strings.Split(c.path, ".")
		for depth, name := range names {
			next := at[depth].names[name]
			if next == nil {
				next = &node{names: map[string]*node{}}
				for i, above := range at {
					above.connect(strings.Join(names[i:depth+1], "."), next)
				}
			}
			at = append(at, next)
		}
		end := at[len(names)]
		end.conditions = append(end.conditions, c)
	}
	return root
}

func (n *node) connect(name string, to *node) {
	n.below = append(n.below, step{name, to})
	n.names[name] = to
}

// scope is what an event has for the conditions of a pattern: the whole event, or one element of a list.
type scope struct {
	present fieldSet // conditions whose field has a value, outside lists of objects
	matched fieldSet // those that one of these values matches
	lists   []list
}

// list is a list of objects or lists. No two lists of a scope have values for the same field.
type list struct {
	present  fieldSet // conditions whose field has a value in an element
	elements []scope
}

// read adds a value of the event to a scope.
func (s *scope) read(v any, at *node) {
	switch v := v.(type) {
	case map[string]any:
		if len(at.below) <= len(v) {
			for _, step := range at.below {
				if child, ok := v[step.name]; ok {
					s.read(child, step.to)
				}
			}
			return
		}
		for name, child := range v {
			if to, ok := at.names[name]; ok {
				s.read(child, to)
			}
		}
	case []any:
		var l list
		for _, element := range v {
			switch element.(type) {
			case map[string]any, []any:
				var e scope
				e.read(element, at)
				l.add(e)
			default:
				s.readScalar(element, at)
			}
		}
		s.addList(l)
	default:
		s.readScalar(v, at)
	}
}

func (s *scope) readScalar(v any, at *node) {
	if len(at.conditions) == 0 {
		return
	}
	value := newScalar(v)
	for _, c := range at.conditions {
		s.present.add(c.index)
		if !s.matched.has(c.index) && c.matches(&value) {
			s.matched.add(c.index)
		}
	}
}

// alikeMax is the number of elements with which a new one is compared. Long lists have few kinds of elements.
const alikeMax = 16

// add adds an element, unless it has no field of the pattern or another element is equal for the pattern.
func (l *list) add(e scope) {
	l.present = l.present.or(e.present)
	for _, below := range e.lists {
		l.present = l.present.or(below.present)
	}
	if len(e.lists) == 0 {
		if e.present.isEmpty() {
			return
		}
		for i := range min(len(l.elements), alikeMax) {
			if other := &l.elements[i]; len(other.lists) == 0 && other.present == e.present && other.matched == e.matched {
				return
			}
		}
	}
	l.elements = append(l.elements, e)
}

// addList adds a list. If an event writes a field in two ways, as "a.b" and as b in a, its lists become one.
func (s *scope) addList(l list) {
	if l.present.isEmpty() {
		return
	}
	others := s.lists[:0]
	for _, other := range s.lists {
		if other.present.and(l.present).isEmpty() {
			others = append(others, other)
			continue
		}
		l.present = l.present.or(other.present)
		l.elements = append(l.elements, other.elements...)
	}
	s.lists = append(others, l)
}
