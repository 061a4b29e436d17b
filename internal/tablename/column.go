package tablename

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// This file parses the entries of source.exclude_columns. It does not look at a database.

// Column is a parsed entry.
type Column struct {
	Schema, Table, Column string
	// Optional reports whether the entry ends with "if exists", so that the column need not exist yet.
	Optional bool
}

// part matches a name in double quotes, or one without dots and double quotes.
const part = `("(?:[^"]|"")+"|[^."]+?)`

var entry = regexp.MustCompile(`^` + part + `\.` + part + `\.` + part + `((?i: if exists))?$`)

// ParseColumn parses "schema.table.column", which may be followed by " if exists". A part in double quotes may contain dots,
// and doubled double quotes. A * in the schema stands for any text.
func ParseColumn(text string) (Column, error) {
	found := entry.FindStringSubmatch(text)
	switch {
	case found == nil && entry.MatchString("public."+text):
		return Column{}, fmt.Errorf("%q must be schema.table.column; did you mean %q?", text, "public."+text)
	case found == nil:
		return Column{}, fmt.Errorf("%q must be schema.table.column, with a part that has a dot or a double quote in double quotes", text)
	case found[2] == "*" || found[3] == "*":
		return Column{}, errors.New(`"` + text + `" is a pattern of tables or columns, but only the schema may have a *: name each column`)
	}
	return Column{Schema: unquote(found[1]), Table: unquote(found[2]), Column: unquote(found[3]), Optional: found[4] != ""}, nil
}

// String returns the entry without "if exists". Entries for the same column have the same text.
func (n Column) String() string {
	return quote(n.Schema, `." `) + "." + quote(n.Table, `."* `) + "." + quote(n.Column, `."* `)
}

// IsPattern reports whether the schema is a pattern.
func (n Column) IsPattern() bool { return IsSchemaPattern(n.Schema) }

// MatchesTable reports whether the entry names a column of a table.
func (n Column) MatchesTable(schema, table string) bool {
	return n.Table == table && (n.Schema == schema || MatchSchema(n.Schema, schema))
}

func quote(name, special string) string {
	if !strings.ContainsAny(name, special) {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}

func unquote(name string) string {
	if name[0] != '"' {
		return name
	}
	return strings.ReplaceAll(name[1:len(name)-1], `""`, `"`)
}
