package sensitive

import (
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
	"github.com/lanternist/lanternist/views"
)

// Secrets decides which columns no event may have: those that look like secrets and are not reviewed.
type Secrets struct {
	reviewed Columns
	outboxes config.Outboxes
}

// SecretsOf returns the secrets of a configuration.
func SecretsOf(cfg *config.Config) Secrets {
	return Secrets{ParseColumns(cfg.Source.ReviewedColumns), cfg.Events.Outbox}
}

// IsWhole reports whether a table is the daemon's own, or an outbox. Such a table has no secrets.
func (l Secrets) IsWhole(s *row.Schema) bool {
	return s.Namespace == "lanternist" || folds.Owns(s.OID) || tablename.IsLedger(s.Name) ||
		slices.ContainsFunc(l.outboxes, func(o config.Outbox) bool { return o.Table == s.QualifiedName() })
}

// Has reports whether a column is a secret. versions are the definitions of its table, and each of its names counts.
func (l Secrets) Has(c *row.Column, versions []*row.Schema) bool {
	return views.WasSecret(c, versions) && !slices.ContainsFunc(versions, func(s *row.Schema) bool {
		at, _ := s.Locate(c)
		return l.IsWhole(s) || at >= 0 && l.reviewed.Has(s, s.Columns[at].Name)
	})
}

// Mark returns copies of definitions in which the stored secrets are row.Column.Secret. versions are the other
// definitions of their table, if these are known.
func (l Secrets) Mark(list []*row.Schema, versions ...*row.Schema) (marked []*row.Schema) {
	for _, s := range list {
		as, all := *s, append(slices.Clip(versions), s)
		as.Columns = slices.Clone(s.Columns)
		for i := range as.Columns {
			c := &as.Columns[i]
			c.Secret = !c.Unused() && !slices.Contains(s.Key, i) && l.Has(c, all)
		}
		marked = append(marked, &as)
	}
	return marked
}

// SecretKey returns a column of a table's key that looks like a secret and is not in the list, or "".
func (l Columns) SecretKey(s *row.Schema) string {
	for _, at := range s.Key {
		if c := s.Columns[at]; s.Namespace != "lanternist" && views.IsSecret(s, c) && !l.Has(s, c.Name) {
			return c.Name
		}
	}
	return ""
}

// secretWarnings returns the columns of keys that look like secrets, and the stored columns that another tenant excludes.
func (f family) secretWarnings(excluded, reviewed Columns) (warnings []Warning) {
	for _, column := range f.columns() {
		siblings := f.where(func(s *row.Schema) bool { return excluded.Has(s, column) })
		found := f.where(func(s *row.Schema) bool {
			at := s.Column(column)
			return at >= 0 && (len(siblings) > 0 || slices.Contains(s.Key, at) && views.IsSecret(s, s.Columns[at])) && !reviewed.Has(s, column) && !excluded.Has(s, column)
		})
		if len(found) == 0 {
			continue
		}
		entry, what := entryOf(f.schema, f.name, column), " is in the key, and so in the subject of events, although it may be a secret"
		fix := "list the tables in source.tables without " + f.schema + "." + f.name + ", or give it another primary key and exclude the column"
		if !slices.Contains(found[0].Key, found[0].Column(column)) {
			what = " is stored and sent in events, although it is excluded in " + siblings[0].Namespace
			fix = "add " + yamlText(entry) + " to source.exclude_columns and run lanternist apply"
		}
		warnings = append(warnings, Warning{"source", describe(found, column) + what, fix + orReviewed(entry)})
	}
	return warnings
}
