package jsonscan

import "strings"

// Paths finds the values at several paths while a text is read once. It is immutable.
type Paths struct {
	index int // of the path that ends here, or -1
	below map[string]*Paths
}

// NewPaths returns the finder of distinct paths such as "items.sku".
func NewPaths(paths []string) *Paths {
	root := &Paths{index: -1}
	for i, path := range paths {
		at := root
		for name := range strings.SplitSeq(path, ".") {
			if at.below == nil {
				at.below = map[string]*Paths{}
			}
			if at.below[name] == nil {
				at.below[name] = &Paths{index: -1}
			}
			at = at.below[name]
		}
		at.index = i
	}
	return root
}

// Each visits the values that Any would offer for each path, in the order of the text. path is an index of the list
// that NewPaths got.
func (p *Paths) Each(text []byte, visit func(path int, value []byte)) {
	s := New(text)
	p.walk(&s, visit)
}

func (p *Paths) walk(s *Scanner, visit func(path int, value []byte)) {
	switch first := s.Peek(); {
	case p == nil:
		s.Value()
	case first == '[':
		for s.Enter(); s.More(); {
			p.walk(s, visit)
		}
	case first == '{' && p.below != nil:
		for s.Enter(); s.More(); {
			p.below[string(Unquote(s.Name()))].walk(s, visit)
		}
	case first == '{' || first == 'n' || p.index < 0:
		s.Value()
	default:
		if value := s.Value(); len(value) > 0 {
			visit(p.index, value)
		}
	}
}

// Members visits the whole value of each member at one of the paths, with the offset of its end in the text. No path may
// continue another one.
func (p *Paths) Members(text []byte, visit func(path int, value []byte, end int)) {
	s := New(text)
	p.members(&s, visit)
}

func (p *Paths) members(s *Scanner, visit func(path int, value []byte, end int)) {
	switch first := s.Peek(); {
	case p != nil && p.index >= 0:
		value := s.Value()
		visit(p.index, value, s.at)
	case p != nil && first == '[':
		for s.Enter(); s.More(); {
			p.members(s, visit)
		}
	case p != nil && first == '{':
		for s.Enter(); s.More(); {
			p.below[string(Unquote(s.Name()))].members(s, visit)
		}
	default:
		s.Value()
	}
}

// At returns the whole value at a path that leads through objects only, or nil.
func At(text []byte, path string) []byte {
	s := New(text)
	for name := range strings.SplitSeq(path, ".") {
		if !s.seek(name) {
			return nil
		}
	}
	return s.Value()
}

// seek moves to a member of the next value. It reports false if that is no object, or lacks the member.
func (s *Scanner) seek(name string) bool {
	if s.Peek() != '{' {
		return false
	}
	for s.Enter(); s.More(); s.Value() {
		if string(Unquote(s.Name())) == name {
			return true
		}
	}
	return false
}
