// Package used computes which columns a deployment stores: all but the secrets that no file reads, or with
// source.columns: used only those that files need. Package sensitive decides which of them are in events.
package used

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/sensitive"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/privacy"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/starter"
)

// Readers has what reads tables besides views.
type Readers struct {
	list     []reader
	privacy  privacy.Rules
	secrets  sensitive.Secrets
	onlyUsed bool
}

// reader is an event rule, a process, a consumer or the audit index.
type reader struct {
	types  []string // of events, or patterns that end in *
	tables []string
	text   string // has the names of the columns that it reads
}

var comment = regexp.MustCompile(`(?m)(^|\s)# .*`)

// ReadersOf reads the files of a configuration. One with errors, which are reported elsewhere, adds nothing.
func ReadersOf(cfg *config.Config) Readers {
	r := Readers{secrets: sensitive.SecretsOf(cfg), onlyUsed: cfg.Source.Columns == config.ColumnsUsed}
	declared, _ := events.DeclaredRules(cfg)
	processes, _ := events.DeclaredProcesses(cfg)
	files, _ := cfg.Texts.Processes.OrRead(cfg.ProcessFiles)
	for _, rule := range declared.Rules {
		keys := rule.Keys()
		r.list = append(r.list, reader{tables: rule.Tables(), text: fmt.Sprintln(keys["when"], keys["subject"], keys["data"], keys["with"])})
	}
	for _, p := range processes {
		one := reader{types: p.Types()}
		for _, source := range p.Rows {
			one.tables = append(one.tables, source.Table)
		}
		if at := slices.IndexFunc(files, func(f config.File) bool { return f.Path == p.File }); at >= 0 {
			one.text = comment.ReplaceAllString(string(files[at].Text), "")
		}
		r.list = append(r.list, one)
	}
	for _, c := range cfg.Events.Consumers {
		one := reader{types: slices.Collect(maps.Keys(c.Types)), text: strings.Join(events.ColumnsOf(&c), " ")}
		if len(c.Types) == 0 && c.View == "" {
			one.types = []string{"*"}
		}
		r.list = append(r.list, one)
	}
	if cfg.Events.Audit != nil {
		r.list = append(r.list, reader{types: []string{"*"}})
	}
	if cfg.Privacy != nil {
		r.privacy = sensitive.PrivacyRules(cfg.Privacy)
	}
	return r
}

// reads reports whether the reader gets the rows of a table.
func (r reader) reads(s *row.Schema) bool {
	for _, op := range []event.Op{event.Insert, event.Update, event.Delete, event.Existing} {
		name := event.Type(op, s)
		if slices.ContainsFunc(r.types, func(wanted string) bool {
			prefix, isPattern := strings.CutSuffix(wanted, "*")
			return wanted == name || isPattern && strings.HasPrefix(name, prefix)
		}) {
			return true
		}
	}
	return slices.Contains(r.tables, s.QualifiedName())
}

// MayOmit reports whether one of the tables has a column that is not stored, or may cease to be.
func (r Readers) MayOmit(tables []*row.Schema) bool {
	return r.onlyUsed || slices.ContainsFunc(tables, func(s *row.Schema) bool {
		return !r.secrets.IsWhole(s) && (len(Omitted(s)) > 0 || len(starter.SecretColumns(s)) > 0)
	})
}

// With returns the columns that are stored for the readers and some views, and for files that cannot be compiled yet.
// registry may be nil.
func (r Readers) With(list []*views.View, registry *schemas.Registry, coming ...*views.Definition) schemas.Use {
	ofViews := columnsOf(list, registry)
	return func(s *row.Schema) (func(*row.Column) bool, bool) {
		var versions privacy.Versions
		names := []*row.Schema{s}
		if registry != nil {
			versions, names = registry, append(names, registry.Lineage(s.OID)...)
		}
		if slices.ContainsFunc(names, r.secrets.IsWhole) {
			return nil, false
		}
		readers := slices.DeleteFunc(slices.Clone(r.list), func(one reader) bool { return !slices.ContainsFunc(names, one.reads) })
		partial, ids := r.onlyUsed && len(readers) == 0, r.privacy.IDColumns(s, versions)
		return func(c *row.Column) bool {
			return !partial && (!r.secrets.Has(c, names) || isNamed(c, names, readers) || slices.Contains(r.privacy.Columns(s, versions), c.Name)) ||
				ofViews.has(s, c) || slices.Contains(ids, c.Name) ||
				slices.ContainsFunc(coming, func(d *views.Definition) bool { return d.MayRead(s, c.Name) })
		}, partial
	}
}

// isNamed reports whether one of some readers has a name of a column.
func isNamed(c *row.Column, versions []*row.Schema, readers []reader) bool {
	return slices.ContainsFunc(versions, func(s *row.Schema) bool {
		at, _ := s.Locate(c)
		if at < 0 {
			return false
		}
		word := regexp.MustCompile(`(^|\W)` + regexp.QuoteMeta(strings.ToValidUTF8(s.Columns[at].Name, "?")) + `(\W|$)`)
		return slices.ContainsFunc(readers, func(one reader) bool { return word.MatchString(one.text) })
	})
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

// Mark returns copies of the catalog's tables in which the columns are row.Column.Unused that the files would not store.
// registry may be nil.
func Mark(cfg *config.Config, registry *schemas.Registry, tables []*row.Schema, compiled []*views.View, coming ...*views.Definition) []*row.Schema {
	use, marked := ReadersOf(cfg).With(compiled, registry, coming...), make([]*row.Schema, len(tables))
	for n, s := range tables {
		marked[n] = new(*s)
		marked[n].Columns = slices.Clone(s.Columns)
		selects, _ := use(s)
		for i := 0; selects != nil && i < len(s.Columns); i++ {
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
