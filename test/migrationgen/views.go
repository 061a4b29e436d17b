package migrationgen

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// reference is the use of a table or column in a definition.
type reference struct{ table, column, mark string }

var referencePattern = regexp.MustCompile(`<(\w+)(?:\.(\w+))?([?~]?)>`)

func (c clause) references() (all []reference) {
	for _, match := range referencePattern.FindAllStringSubmatch(c.yaml, -1) {
		all = append(all, reference{match[1], match[2], match[3]})
	}
	return all
}

func (d *definition) references() (all []reference) {
	for _, b := range d.branches {
		for _, c := range slices.Concat([]clause{b.from}, b.fields, b.where) {
			all = append(all, c.references()...)
		}
	}
	return all
}

func (d *definition) tables() []string {
	names := texts(d.references(), func(r reference) string { return r.table })
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// tableOf returns the table that a first name stands for in the branch of a tenant, or nil.
func (m *model) tableOf(tenant, first string) *table {
	if slices.Contains(tenantTables, first) {
		return m.table(tenant + "/" + first)
	}
	return m.table(first)
}

// missing returns the names of what a reference lacks, or nil. A join lacks a column that is no integer.
func (m *model) missing(tenant string, r reference) []string {
	t := m.tableOf(tenant, r.table)
	if t == nil || t.dropped {
		return []string{r.table}
	}
	if b := t.binding(r.column); b != nil && (b.column == nil || b.joins && b.column.sqlType.family != integers) {
		return []string{b.first, b.inFile}
	}
	return nil
}

// intact reports whether a clause lacks nothing in the shared tables.
func (m *model) intact(c clause) bool {
	return !slices.ContainsFunc(c.references(), func(r reference) bool {
		return !slices.Contains(tenantTables, r.table) && m.missing("", r) != nil
	})
}

func (m *model) expectedViews() (all []View) {
	for _, d := range m.views {
		all = append(all, m.expectedView(d))
	}
	return all
}

func (m *model) expectedView(d *definition) View {
	v, compiles, tenants := View{Name: d.name, Restricted: d.restricted}, true, []string{""}
	if d.tenants {
		tenants = m.tenants()
	}
	var queries []string
	for _, tenant := range tenants {
		for _, r := range d.references() {
			switch names := m.missing(tenant, r); {
			case names == nil || r.mark == "?":
			case slices.Contains(tenantTables, r.table):
				v.Unready = append(v.Unready, tenant)
			default:
				v.Causes, compiles = append(v.Causes, names...), compiles && r.mark == "~"
			}
		}
		if compiles && !slices.Contains(v.Unready, tenant) {
			queries = append(queries, texts(d.branches, func(b *branch) string { return m.query(d, b, tenant) })...)
		}
	}
	if v.SQL = strings.Join(queries, "\nUNION ALL\n"); compiles && v.SQL == "" {
		v.SQL, v.NoneReady = "SELECT '', '{}'::jsonb WHERE false", len(v.Unready) > 0
	}
	return v
}

// query returns the SQL for the documents of a branch.
func (m *model) query(d *definition, b *branch, tenant string) string {
	tables := texts(d.tables(), func(name string) string { return m.tableOf(tenant, name).underFirstNames() })
	members := texts(b.fields, func(c clause) string {
		name, _, _ := strings.Cut(c.yaml, ":")
		return "'" + name + "', " + c.sql
	})
	id, where := "r.doc_id", ""
	if tenant != "" {
		members = append(members, "'tenant', '"+tenant+"'")
	}
	if prefix := tenant + b.name; prefix != "" {
		id = "'" + prefix + ":' || " + id
	}
	for _, c := range b.where {
		where = " WHERE " + c.sql
	}
	return fmt.Sprintf("(WITH %s\nSELECT %s, jsonb_build_object(%s) FROM %s r%s)",
		strings.Join(tables, ",\n"), id, strings.Join(members, ", "), b.from.sql, where)
}

// underFirstNames returns a WITH query that gives the table and its columns their first names.
func (t *table) underFirstNames() string {
	columns := texts(t.bindings, func(b *binding) string {
		if b.column == nil {
			return "NULL::integer AS " + b.first
		}
		return strings.TrimPrefix(b.column.name+" AS ", b.first+" AS ") + b.first
	})
	return fmt.Sprintf("%s AS (SELECT concat_ws(':', %s) AS doc_id, %s FROM %s)",
		t.first, columnNames(t.key), strings.Join(columns, ", "), t)
}

func (m *model) files() Files {
	f := Files{Views: map[string]string{}, Tables: []string{"public.*"}}
	if m.sequence.Has(Listed) {
		existing := filter(m.tables, func(t *table) bool { return t.shared() && !t.dropped })
		f.Tables = texts(existing, (*table).String)
	}
	if len(m.tenants()) > 0 {
		f.Tables = append(f.Tables, "tenant_*.*")
	}
	if m.table("owners") != nil && !m.sequence.Has(Used) {
		f.Excluded = []string{"public.owners.secret"}
	}
	f.Excluded = append(f.Excluded, m.excluded...)
	for _, d := range m.views {
		f.Views[d.name] = shortenFields(referencePattern.ReplaceAllStringFunc(d.yaml(), m.nameInFile))
	}
	return f
}

func (m *model) nameInFile(text string) string {
	r := clause{yaml: text}.references()[0]
	switch t := m.table(r.table); {
	case t == nil && r.column == "":
		return r.table
	case t == nil:
		return r.column
	case r.column == "":
		return public + "." + t.inFile
	default:
		return t.binding(r.column).inFile
	}
}

var columnField = regexp.MustCompile(`(\w+): \{column: (\w+)\}`)

// shortenFields leaves out `column` where it is the name of the field, as users do.
func shortenFields(yaml string) string {
	return columnField.ReplaceAllStringFunc(yaml, func(field string) string {
		if match := columnField.FindStringSubmatch(field); match[1] == match[2] {
			return match[1] + ": "
		}
		return field
	})
}

func (d *definition) yaml() string {
	lines := []string{"view: " + d.name}
	if d.tenants {
		lines = append(lines, `schemas: {like: "tenant_*", field: tenant}`)
	}
	if len(d.branches) == 1 {
		lines = append(lines, d.branches[0].yaml())
	} else {
		lines = append(lines, nested("union", texts(d.branches, func(b *branch) string { return nested(b.name, b.yaml()) })...))
	}
	if d.restricted {
		lines = append(lines, "access: [{rule: regional, rows: {region: user.region}, fields: all}]", "cache: {lookups: [region]}")
	} else {
		lines = append(lines, "cache: {}")
	}
	return strings.Join(lines, "\n") + "\nsearch: {}\n"
}

func (b *branch) yaml() string {
	text := func(c clause) string { return c.yaml }
	lines := []string{b.from.yaml, nested("fields", texts(b.fields, text)...)}
	return strings.Join(append(lines, texts(b.where, text)...), "\n")
}

func nested(key string, lines ...string) string {
	return strings.ReplaceAll(key+":\n"+strings.Join(lines, "\n"), "\n", "\n  ")
}
