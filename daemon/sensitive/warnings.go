// Package sensitive finds captured columns that probably should be excluded or encrypted: those whose names indicate
// secrets, and those that other tenants protect. It reads no database. The rules for names are those of package views.
package sensitive

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
	"github.com/lanternist/lanternist/store/privacy"
)

// Warning is a finding, with the change of the configuration that ends it.
type Warning struct {
	Where     string // the section of the configuration
	What, Fix string
}

// Warnings examines the captured tables. A finding in several tenants is one warning. versions may be nil.
func Warnings(cfg *config.Config, tables []*row.Schema, versions privacy.Versions) (warnings []Warning) {
	excluded, reviewed := ParseColumns(cfg.Source.ExcludeColumns), ParseColumns(cfg.Source.ReviewedColumns)
	all := families(cfg.Source.Tables, tables)
	for _, f := range all {
		if f.schema == "lanternist" { // the tables of the event store
			continue
		}
		warnings = append(warnings, f.secretWarnings(excluded, reviewed)...)
		if cfg.Privacy != nil {
			warnings = append(warnings, f.privacyWarnings(cfg.Privacy, reviewed, versions)...)
		}
	}
	if cfg.Privacy != nil {
		warnings = append(warnings, copyWarnings(PrivacyRules(cfg.Privacy), all, reviewed, versions)...)
	}
	return warnings
}

// Columns has the entries of a setting, by the names of table and column.
type Columns map[[2]string][]tablename.Column

// ParseColumns reads entries in the form of source.exclude_columns.
func ParseColumns(entries []string) Columns {
	list := Columns{}
	for _, entry := range entries {
		if n, err := tablename.ParseColumn(entry); err == nil { // package config reports the others
			key := [2]string{n.Table, n.Column}
			list[key] = append(list[key], n)
		}
	}
	return list
}

// Has reports whether an entry names a column of a table.
func (l Columns) Has(s *row.Schema, column string) bool {
	return slices.ContainsFunc(l[[2]string{s.Name, column}], func(n tablename.Column) bool { return n.MatchesTable(s.Namespace, s.Name) })
}

// Of returns the columns that the entries name in a table.
func (l Columns) Of(s *row.Schema) (names []string) {
	for key := range l {
		if key[0] == s.Name && l.Has(s, key[1]) {
			names = append(names, key[1])
		}
	}
	return names
}

// describe names a column of the first table, and counts the other tables.
func describe(tables []*row.Schema, column string) string {
	text := entryOf(tables[0].Namespace, tables[0].Name, column)
	if len(tables) > 1 {
		text += fmt.Sprintf(" (one of %d tenants)", len(tables))
	}
	return text
}

func entryOf(schema, table, column string) string {
	return tablename.Column{Schema: schema, Table: table, Column: column}.String()
}

// yamlText returns a name as it is written in the configuration.
func yamlText(name string) string {
	if strings.HasPrefix(name, "*") || strings.ContainsAny(name, "\"'#:,[]{}&!|>%@\n") {
		return strconv.Quote(name)
	}
	return name
}

// orReviewed ends a fix with the way to silence its warning.
func orReviewed(entry string) string {
	return "; if this is intended, add " + yamlText(entry) + " to source.reviewed_columns"
}
