package typegen

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	pyNotInName = regexp.MustCompile(`[^A-Za-z0-9_]`)
	// pyAttribute matches names that a class neither mangles nor normalizes, and that differ from those of types.
	pyAttribute = regexp.MustCompile(`^[a-z][A-Za-z0-9_]*$`)
	// pyNoAttributes are the keywords, and the names that the types of later members may need.
	pyNoAttributes = strings.Fields(`and as assert async await break class continue def del elif else except finally for
		from global if import in is lambda nonlocal not or pass raise return try while with yield
		bool datetime decimal dict float int lanternist list str typing`)
)

// pyMember is a key of a TypedDict with the text of its type.
type pyMember struct{ name, text string }

// pyTypedDict returns the declaration of a TypedDict. It is a class if every key can be an attribute, and otherwise a
// call. Unless total is true, all keys are optional.
func pyTypedDict(name string, members []pyMember, total bool) string {
	var options string
	if !total {
		options = ", total=False"
	}
	var b strings.Builder
	isOdd := func(m pyMember) bool {
		return !pyAttribute.MatchString(m.name) || slices.Contains(pyNoAttributes, m.name)
	}
	if len(members) > 0 && !slices.ContainsFunc(members, isOdd) {
		for _, m := range members {
			fmt.Fprintf(&b, "    %s: %s\n", m.name, m.text)
		}
		return fmt.Sprintf("\n\nclass %s(typing.TypedDict%s):\n%s", name, options, &b)
	}
	for _, m := range members {
		fmt.Fprintf(&b, "    %s: %s,\n", pyString(m.name), m.text)
	}
	return fmt.Sprintf("\n\n%s = typing.TypedDict(%q, {\n%s}%s)\n", name, name, &b, options)
}

// pyLiteral returns the type that has exactly these texts, or "" for none.
func pyLiteral(texts []string) string {
	if len(texts) == 0 {
		return ""
	}
	var b strings.Builder
	for _, text := range texts {
		fmt.Fprintf(&b, "    %s,\n", pyString(text))
	}
	return "typing.Literal[\n" + b.String() + "]"
}

// pyString returns a literal in printable ASCII. For valid UTF-8, Python reads every escape of Go as Go does.
func pyString(text string) string { return strconv.QuoteToASCII(strings.ToValidUTF8(text, "\uFFFD")) }
