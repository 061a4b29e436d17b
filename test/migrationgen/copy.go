package migrationgen

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Table is a table whose copy a consumer keeps.
//
// No event reports a new name, a new type with equal values, or a new column with a constant default. A consumer
// applies such a migration to its copy, and Compare does the same. Every other change of a value needs an event.
type Table struct {
	// SQL returns two JSON objects for each row: its values, and the constant defaults of the added columns.
	SQL string

	names   []string
	columns map[string][]string // all names of each captured column, by the current one
}

// Row has the values of a row by column, as encoding/json decodes them.
type Row = map[string]any

// SourceRow is a result of Table.SQL.
type SourceRow struct{ Values, Defaults Row }

// Event is a row event, as a CloudEvent in structured mode.
type Event struct {
	ID, Type string
	Data     struct{ Before, After Row }
}

func (m *model) expectedTables() (all []Table) {
	for _, t := range filter(m.tables, func(t *table) bool { return t.names != nil && !t.dropped && !m.sequence.Has(Used) }) {
		expected := Table{names: slices.Clone(t.names), columns: map[string][]string{}}
		var defaults []string
		for _, c := range filter(t.columns, func(c *column) bool { return t.role(c) != "secret" }) {
			expected.columns[c.name] = slices.Clone(c.names)
			if c.initial != "" {
				defaults = append(defaults, "'"+c.name+"', "+c.initial)
			}
		}
		expected.SQL = fmt.Sprintf("SELECT to_jsonb(r), jsonb_build_object(%s) FROM %s r", strings.Join(defaults, ", "), t)
		all = append(all, expected)
	}
	return all
}

// Compare applies the table's events to an empty copy, and returns its first difference from the rows.
func (t Table) Compare(events []Event, rows []SourceRow) error {
	copied := t.replay(events)
	for _, r := range rows {
		code := codeOf(r.Values)
		if copied[code] == nil {
			return fmt.Errorf("the copy of %s lacks row %s", t.names[0], code)
		}
		for name, names := range t.columns {
			if want := r.Values[name]; !holds(copied[code], want, names...) && !holds(r.Defaults, want, name) {
				return fmt.Errorf("%s of row %s of %s is %.20s, but the copy has %.20v",
					name, code, t.names[0], fmt.Sprint(want), copied[code])
			}
		}
		delete(copied, code)
	}
	if len(copied) > 0 {
		return fmt.Errorf("the copy of %s still has the rows %v", t.names[0], slices.Sorted(maps.Keys(copied)))
	}
	return nil
}

// replay returns the copy's rows by their code. It skips an event whose id it has seen.
func (t Table) replay(events []Event) map[string]Row {
	copied, seen := map[string]Row{}, map[string]bool{}
	for _, e := range events {
		table := e.Type[:max(0, strings.LastIndexByte(e.Type, '.'))]
		if seen[e.ID] || !slices.Contains(t.names, table) && !slices.Contains(t.names, public+"."+table) {
			continue
		}
		seen[e.ID] = true
		if e.Type == table+".truncated" {
			clear(copied)
		}
		old := codeOf(e.Data.Before)
		if old == "" {
			old = codeOf(e.Data.After)
		}
		row := Row{}
		maps.Copy(row, copied[old]) // during a load, an update can lack an unchanged TOASTed value
		maps.Copy(row, e.Data.After)
		delete(copied, old)
		if e.Data.After != nil {
			copied[codeOf(e.Data.After)] = row
		}
	}
	return copied
}

// codeOf returns the code of a row that has at least its key, or "" for no row.
func codeOf(r Row) string {
	if code, ok := r["code"].(string); ok {
		return code
	}
	for name, value := range r {
		if strings.HasPrefix(name, "id") {
			return fmt.Sprintf("c%v", value)
		}
	}
	return ""
}

// holds reports whether a row has a value, of any type, under one of the names.
func holds(r Row, want any, names ...string) bool {
	text := func(value any) string { return strings.TrimSuffix(fmt.Sprint(value), "+00:00") }
	return slices.ContainsFunc(names, func(name string) bool {
		value, ok := r[name]
		return ok && text(value) == text(want)
	})
}
