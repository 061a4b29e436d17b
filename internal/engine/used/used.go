// Package used computes which columns a deployment with source.columns: used must store.
package used

import (
	"cmp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/folds"
	"github.com/lanternist/lanternist/internal/base/tablename"
	"github.com/lanternist/lanternist/internal/engine/events"
	"github.com/lanternist/lanternist/internal/engine/stores"
	"github.com/lanternist/lanternist/privacy"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/views"
)

// Readers has what reads tables besides views.
type Readers struct {
	types   []string // of events, or patterns that end in *
	tables  []string
	privacy privacy.Rules
}

// ReadersOf reads the files of a configuration. One with errors, which are reported elsewhere, adds nothing.
func ReadersOf(cfg *config.Config) (r Readers) {
	declared, _ := events.DeclaredRules(cfg)
	processes, _ := events.DeclaredProcesses(cfg)
	for _, rule := range declared.Rules {
		r.tables = append(r.tables, rule.Tables()...)
	}
	for _, o := range declared.Outboxes {
		r.tables = append(r.tables, o.Table)
	}
	for _, p := range processes {
		r.types = append(r.types, p.Types()...)
		for _, source := range p.Rows {
			r.tables = append(r.tables, source.Table)
		}
	}
	for _, c := range cfg.Events.Consumers {
		for name := range c.Types {
			r.types = append(r.types, name)
		}
		if len(c.Types) == 0 && c.View == "" {
			r.types = append(r.types, "*")
		}
	}
	if cfg.Events.Audit != nil {
		r.types = append(r.types, "*")
	}
	if cfg.Privacy != nil {
		r.privacy = stores.PrivacyRules(cfg.Privacy)
	}
	return r
}

// needAll reports whether a table is the daemon's own, or has a declared reader of its rows.
func (r Readers) needAll(s *row.Schema) bool {
	for _, op := range []event.Op{event.Insert, event.Update, event.Delete, event.Existing} {
		name := event.Type(op, s)
		if slices.ContainsFunc(r.types, func(wanted string) bool {
			prefix, isPattern := strings.CutSuffix(wanted, "*")
			return wanted == name || isPattern && strings.HasPrefix(name, prefix)
		}) {
			return true
		}
	}
	return s.Namespace == "lanternist" || folds.Owns(s.OID) || tablename.IsLedger(s.Name) || slices.Contains(r.tables, s.QualifiedName())
}

// With returns the columns that the readers and some views use, and those that files may use once they can be compiled.
// registry may be nil.
func (r Readers) With(list []*views.View, registry *schemas.Registry, coming ...*views.Definition) schemas.Use {
	ofViews := columnsOf(list, registry)
	return func(s *row.Schema) func(*row.Column) bool {
		var versions privacy.Versions
		names := []*row.Schema{s}
		if registry != nil {
			versions, names = registry, append(names, registry.Lineage(s.OID)...)
		}
		if slices.ContainsFunc(names, r.needAll) {
			return nil
		}
		ids := r.privacy.IDColumns(s, versions)
		return func(c *row.Column) bool {
			return ofViews.has(s, c) || slices.Contains(ids, c.Name) ||
				slices.ContainsFunc(coming, func(d *views.Definition) bool { return d.MayRead(s, c.Name) })
		}
	}
}

// columns has the columns of views. Numbers find a renamed one. Names find those of a replacement or a new tenant, which
// would otherwise be loaded twice.
type columns struct {
	numbers map[number]bool
	schemas map[name][]string // or patterns of them
}

type number struct {
	table  uint32
	column int16
}

type name struct{ table, column string }

func columnsOf(list []*views.View, registry *schemas.Registry) columns {
	all := columns{map[number]bool{}, map[name][]string{}}
	for _, v := range list {
		v.EachColumn(func(tenants string, s *row.Schema, c *row.Column) {
			all.add(cmp.Or(tenants, s.Namespace), name{s.Name, c.Name})
			if registry != nil && s.ID != 0 && registry.Ended(s) {
				return
			}
			if all.numbers[number{s.OID, c.Number}] = c.Number != 0; registry == nil {
				return
			}
			if now, ok := registry.Latest(s.OID); ok && s.ID != 0 {
				if at, _ := now.Place(c); at >= 0 {
					all.add(cmp.Or(tenants, now.Namespace), name{now.Name, now.Columns[at].Name})
				}
			}
		})
	}
	return all
}

func (all columns) add(schema string, n name) {
	if !slices.Contains(all.schemas[n], schema) {
		all.schemas[n] = append(all.schemas[n], schema)
	}
}

func (all columns) has(s *row.Schema, c *row.Column) bool {
	return all.numbers[number{s.OID, c.Number}] ||
		slices.ContainsFunc(all.schemas[name{s.Name, c.Name}], func(schema string) bool { return tablename.MatchSchema(schema, s.Namespace) })
}

// Mark returns copies of the catalog's tables in which the columns are row.Column.Unused that a new deployment would not
// store. Without source.columns: used, it returns the tables themselves.
func Mark(cfg *config.Config, tables []*row.Schema, compiled []*views.View, coming ...*views.Definition) []*row.Schema {
	if cfg.Source.Columns != config.ColumnsUsed {
		return tables
	}
	use, marked := ReadersOf(cfg).With(compiled, nil, coming...), make([]*row.Schema, len(tables))
	for n, s := range tables {
		marked[n] = new(*s)
		marked[n].Columns = slices.Clone(s.Columns)
		for i, selects := 0, use(s); selects != nil && i < len(s.Columns); i++ {
			if !slices.Contains(s.Key, i) && !selects(&s.Columns[i]) {
				marked[n].Columns[i].Switches = 1
			}
		}
	}
	return marked
}

// Omitted returns the qualified names of a table's unused columns.
func Omitted(s *row.Schema) (names []string) {
	for _, c := range s.Columns {
		if c.Unused() {
			names = append(names, s.QualifiedName()+"."+c.Name)
		}
	}
	return names
}

// Unstored is Omitted with the columns that are not captured, such as excluded ones. No plan loads any of them.
func Unstored(s *row.Schema) []string {
	names := Omitted(s)
	for _, u := range s.Unsent {
		names = append(names, s.QualifiedName()+"."+u.Name)
	}
	return names
}
