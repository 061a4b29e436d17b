package typegen

import (
	"strconv"
	"strings"
)

// names gives out the names of types in one file. A name that is taken is true.
type names map[string]bool

// newNames returns names that differ from the reserved ones.
func newNames(reserved ...string) names {
	n := names{}
	for _, name := range reserved {
		n[name] = true
	}
	return n
}

// take returns a new name for a type: the ASCII letters and digits of the parts, in upper camel case. A name that is
// taken gets "_2", "_3" and so on. The first part must begin with a letter, as the name of a view does.
func (n names) take(parts ...string) string {
	var b strings.Builder
	isSeparator := func(r rune) bool { return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') }
	for _, word := range strings.FieldsFunc(strings.Join(parts, " "), isSeparator) {
		b.WriteString(strings.ToUpper(word[:1]) + word[1:])
	}
	name := b.String()
	for i := 2; n[name]; i++ {
		name = b.String() + "_" + strconv.Itoa(i)
	}
	n[name] = true
	return name
}
