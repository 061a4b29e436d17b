package jsonscan

import "strings"

// Any reports whether match accepts one of the strings, numbers and booleans at a path such as "items.sku". Each element
// of a list counts, also on the way to the path. match gets the JSON text of the value, and never null or an object.
func Any(text []byte, path string, match func(value []byte) bool) bool {
	s := New(text)
	return s.find(path, match)
}

// find is Any for the next value. If it reports false, it has moved over the value.
func (s *Scanner) find(path string, match func(value []byte) bool) bool {
	switch first := s.Peek(); {
	case first == '[':
		for s.Enter(); s.More(); {
			if s.find(path, match) {
				return true
			}
		}
	case first == '{' && path != "":
		name, rest, _ := strings.Cut(path, ".")
		for s.Enter(); s.More(); {
			if string(Unquote(s.Name())) != name {
				s.Value()
			} else if s.find(rest, match) {
				return true
			}
		}
	case path != "" || first == '{' || first == 'n':
		s.Value()
	default:
		value := s.Value()
		return len(value) > 0 && match(value)
	}
	return false
}

// Text returns the value of a JSON string, as Unquote does, and any other JSON text unchanged.
func Text(value []byte) []byte {
	if len(value) > 0 && value[0] == '"' {
		return Unquote(value)
	}
	return value
}
