package cdc

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
)

// tableName names one table, or all tables of a schema when Name is "*". A * in Namespace stands for any text.
type tableName struct{ Namespace, Name string }

func (t tableName) String() string { return t.Namespace + "." + t.Name }

func (t tableName) isPattern() bool { return t.Name == "*" || tablename.IsSchemaPattern(t.Namespace) }

// includes reports whether the name or pattern includes a table.
func (t tableName) includes(namespace, name string) bool {
	return (t.Name == name || t.Name == "*") && tablename.MatchSchema(t.Namespace, namespace)
}

// isEventStore reports whether the name includes the table of events that the migrations create.
func (t tableName) isEventStore() bool {
	return t.Namespace == "lanternist" && (t.Name == "events" || t.isPattern())
}

// sql returns the name for use in a statement.
func (t tableName) sql() string { return quoteIdentifier(t.Namespace) + "." + quoteIdentifier(t.Name) }

// TableNames returns the names of tables in the form of Config.Tables.
func TableNames(tables []*row.Schema) []string {
	names := make([]string, len(tables))
	for i, s := range tables {
		names[i] = quoteIdentifier(s.Namespace) + "." + quoteIdentifier(s.Name)
	}
	return names
}

// Captures returns a function that reports whether the names of Config.Tables include a table. A pattern also includes
// tables and schemas that are created later.
func Captures(tables []string) (func(*row.Schema) bool, error) {
	names, err := parseTables(tables)
	if err != nil {
		return nil, err
	}
	return func(s *row.Schema) bool {
		return slices.ContainsFunc(names, func(name tableName) bool { return name.includes(s.Namespace, s.Name) })
	}, nil
}

// parseTable parses "schema.table", "table" (in public) and "schema.*". A part in double quotes may contain
// dots, and doubled double quotes. Without quotes, the schema ends at the first dot.
func parseTable(s string) (tableName, error) {
	if schema, table, ok := strings.Cut(s, "."); ok && schema != "" && table != "" && !strings.Contains(s, `"`) {
		return tableName{schema, table}, nil
	}
	parts := []string{}
	rest := s
	for {
		var part string
		if strings.HasPrefix(rest, `"`) {
			var ok bool
			if part, rest, ok = unquote(rest); !ok {
				return tableName{}, fmt.Errorf("table %q: a double quote is not closed", s)
			}
			if rest != "" && rest[0] != '.' {
				return tableName{}, fmt.Errorf("table %q: want a dot after a quoted name", s)
			}
		} else if dot := strings.IndexByte(rest, '.'); dot >= 0 {
			part, rest = rest[:dot], rest[dot:]
		} else {
			part, rest = rest, ""
		}
		if part == "" {
			return tableName{}, fmt.Errorf("table %q: a name is empty", s)
		}
		parts = append(parts, part)
		if rest == "" {
			break
		}
		rest = rest[1:]
	}
	switch len(parts) {
	case 1:
		return tableName{"public", parts[0]}, nil
	case 2:
		return tableName{parts[0], parts[1]}, nil
	}
	return tableName{}, fmt.Errorf("table %q: want schema.table", s)
}

// unquote takes a leading quoted name off s.
func unquote(s string) (name, rest string, ok bool) {
	var b strings.Builder
	for i := 1; i < len(s); i++ {
		switch {
		case s[i] != '"':
			b.WriteByte(s[i])
		case i+1 < len(s) && s[i+1] == '"':
			b.WriteByte('"')
			i++
		default:
			return b.String(), s[i+1:], true
		}
	}
	return "", "", false
}

func parseTables(names []string) ([]tableName, error) {
	tables := make([]tableName, len(names))
	for i, name := range names {
		var err error
		if tables[i], err = parseTable(name); err != nil {
			return nil, err
		}
	}
	return tables, nil
}
