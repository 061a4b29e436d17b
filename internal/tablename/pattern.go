package tablename

import "strings"

// IsSchemaPattern reports whether the name of a schema is a pattern, such as "tenant_*".
func IsSchemaPattern(schema string) bool { return strings.Contains(schema, "*") }

// MatchSchema reports whether a schema has the given name, or matches it as a pattern in which * stands for any text.
// Lanternist's own schemas, "lanternist" and those that begin with "lanternist_", match no pattern.
func MatchSchema(pattern, schema string) bool {
	first, rest, isPattern := strings.Cut(pattern, "*")
	if !isPattern {
		return pattern == schema
	}
	if schema == "lanternist" || strings.HasPrefix(schema, "lanternist_") {
		return false
	}
	schema, ok := strings.CutPrefix(schema, first)
	for ok {
		var part string
		if part, rest, isPattern = strings.Cut(rest, "*"); !isPattern {
			return strings.HasSuffix(schema, part)
		}
		_, schema, ok = strings.Cut(schema, part)
	}
	return false
}
