package plan

import (
	"cmp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views"
)

// Deployment describes the captured tables, the views and the settings, as they are or as a configuration asks for.
type Deployment struct {
	Unused []string `json:"unused_columns,omitempty" doc:"The columns that are not stored because no file uses them: secrets, and with source.columns: used all others."`

	Tables []Table `json:"tables"`
	// Folds are tables that are made of streams of events, as far as views use them. They are not captured.
	Folds      []Table     `json:"folds,omitempty"`
	Projectors []Projector `json:"projectors"`
	// Consumers are the relays and queues.
	Consumers []Consumer `json:"consumers,omitempty"`
	// Objects are the consumers, relays, queues and processes. It is nil if they are not known.
	Objects []Object `json:"objects,omitzero"`
	// Access has the keys, issuers, limits and rules in force. It is not recorded.
	Access []Object `json:"access,omitempty" doc:"Keys, issuers, limits and the rules of views, such as key.mailer or rules.orders."`
	// Searches has the settings of views that concern only queries. It is not recorded.
	Searches []Object `json:"searches,omitempty" doc:"Synonyms and other settings of the searches of views, such as search.products."`
	// Settings are all but the tables and the files of views. Secrets are masked.
	Settings []Setting `json:"settings,omitempty"`
	// Names is not recorded.
	Names string `json:"names,omitempty" doc:"For the commands of the same version: what the names in the files have referred to."`
	// Respelled has the wanted views whose files were only corrected after renames.
	Respelled []string `json:"-"`
}

// Table is a captured table.
type Table struct {
	OID  uint32 `json:"oid"` // identifies the table: one that was dropped and created again is another one
	Name string `json:"name"`
	Rows int64  `json:"rows" doc:"About how many rows the table has; -1 when that is not known."`
}

// Projector is one view in one sink.
type Projector struct {
	Name string `json:"name"` // "order_summary.search"
	View string `json:"view"`
	Sink string `json:"sink"`
	Hash string `json:"hash" doc:"Hash of the definition by which the documents that readers see were composed."`
	// Binding identifies the tables and columns that the view reads. Records of older versions have none.
	Binding string   `json:"binding,omitempty"`
	Root    uint32   `json:"root" doc:"The table that has a row for each document."`
	Tables  []uint32 `json:"tables" doc:"The tables from which the documents are composed, including the root."`
	// roots has the root table of each branch of a union. It is not recorded, and nil for any other view.
	roots []uint32
	// Indexes are those of the mirror that the view needs.
	Indexes []Index `json:"indexes,omitempty"`
	// Outline is the definition, line by line.
	Outline []views.Line `json:"outline,omitempty"`
	// Generations are those that the sink holds, as far as that is known.
	Generations []int `json:"generations,omitempty"`
}

// Index is an index of the mirror.
type Index struct {
	OID     uint32   `json:"oid"`
	Columns []string `json:"columns"`
}

func (ix Index) compare(other Index) int {
	return cmp.Or(cmp.Compare(ix.OID, other.OID), slices.Compare(ix.Columns, other.Columns))
}

// Setting is a setting with its value. Secrets are masked.
type Setting struct {
	Name  string `json:"name"` // "http.listen"
	Value string `json:"value"`
}

// Describe returns the projector of a view in a sink, without Generations.
func Describe(v *views.View, sink string) Projector {
	p := Projector{
		Name: v.Name() + "." + sink, View: v.Name(), Sink: sink, Hash: v.Hash(), Binding: v.Binding(), Root: v.Root().OID,
		Tables: v.Tables(), Outline: v.Outline(),
	}
	if roots := v.Roots(); len(roots) > 1 {
		for _, root := range roots {
			p.roots = append(p.roots, root.OID)
		}
	}
	for _, ix := range v.Indexes() {
		p.Indexes = append(p.Indexes, Index{OID: ix.OID, Columns: ix.Terms()})
	}
	return p
}

// table returns a captured table. It reports false if the table is not captured.
func (d *Deployment) table(oid uint32) (Table, bool) {
	i := slices.IndexFunc(d.Tables, func(t Table) bool { return t.OID == oid })
	if i < 0 {
		return Table{OID: oid, Rows: -1}, false
	}
	return d.Tables[i], true
}

// named returns a table that views use: one that is captured, or that of a fold.
func (d *Deployment) named(oid uint32) Table {
	if i := slices.IndexFunc(d.Folds, func(t Table) bool { return t.OID == oid }); i >= 0 {
		return d.Folds[i]
	}
	t, _ := d.table(oid)
	return t
}

// rootRows returns about how many rows the root tables of a projector have; -1 when that is not known.
func (d *Deployment) rootRows(p Projector) int64 {
	if p.roots == nil {
		return d.named(p.Root).Rows
	}
	total := int64(0)
	for _, oid := range p.roots {
		rows := d.named(oid).Rows
		if rows < 0 {
			return -1
		}
		total += rows
	}
	return total
}

// projector finds a projector by name.
func (d *Deployment) projector(name string) (Projector, bool) {
	i := slices.IndexFunc(d.Projectors, func(p Projector) bool { return p.Name == name })
	if i < 0 {
		return Projector{}, false
	}
	return d.Projectors[i], true
}

// setting returns the value of a setting. It reports false if there is no such setting.
func (d *Deployment) setting(name string) (string, bool) {
	i := slices.IndexFunc(d.Settings, func(s Setting) bool { return s.Name == name })
	if i < 0 {
		return "", false
	}
	return d.Settings[i].Value, true
}

// hasSection reports whether a section of the configuration has settings.
func (d *Deployment) hasSection(section string) bool {
	return slices.ContainsFunc(d.Settings, func(s Setting) bool { return strings.HasPrefix(s.Name, section+".") })
}

// indexes lists the indexes that the projectors need, each once, sorted.
func (d *Deployment) indexes() []Index {
	var all []Index
	for _, p := range d.Projectors {
		all = append(all, p.Indexes...)
	}
	slices.SortFunc(all, Index.compare)
	return slices.CompactFunc(all, func(a, b Index) bool { return a.compare(b) == 0 })
}

// viewsOf lists the views that depend on a table, each once, sorted.
func (d *Deployment) viewsOf(oid uint32) []string {
	var names []string
	for _, p := range d.Projectors {
		if slices.Contains(p.Tables, oid) {
			names = append(names, p.View)
		}
	}
	slices.SortFunc(names, strings.Compare)
	return slices.Compact(names)
}
