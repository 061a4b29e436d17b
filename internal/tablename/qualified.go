package tablename

import "strings"

// HasSchemaPattern reports whether the schema of "schema.table" is a pattern.
func HasSchemaPattern(name string) bool {
	schema, _, _ := strings.Cut(name, ".")
	return IsSchemaPattern(schema)
}

// Match reports whether "schema.table", whose schema may be a pattern, includes a table.
func Match(name, schema, table string) bool {
	pattern, rest, _ := strings.Cut(name, ".")
	return rest == table && MatchSchema(pattern, schema)
}

// Overlap reports whether one table can match both names.
func Overlap(a, b string) bool {
	a, tableA, _ := strings.Cut(a, ".")
	b, tableB, _ := strings.Cut(b, ".")
	if tableA != tableB {
		return false
	}
	if !IsSchemaPattern(a) || !IsSchemaPattern(b) {
		return MatchSchema(a, b) || MatchSchema(b, a)
	}
	// Each * can take in the middle of the other pattern, so only the ends decide.
	x, y := strings.Split(a, "*"), strings.Split(b, "*")
	endX, endY := x[len(x)-1], y[len(y)-1]
	return (strings.HasPrefix(x[0], y[0]) || strings.HasPrefix(y[0], x[0])) && (strings.HasSuffix(endX, endY) || strings.HasSuffix(endY, endX))
}
