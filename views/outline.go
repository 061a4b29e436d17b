package views

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
)

// Line is one statement of a definition and its place in it. Lines are used to compare two definitions of a view.
type Line struct {
	Path string `json:"path"` // "fields.items.sku", "where", "search.settings"
	Text string `json:"text"` // "column sku, text"
	// Follows reports that the line is derived from the others and from the table. It matters only if it differs.
	Follows bool `json:"follows,omitempty"`
}

// Outline lists the statements of the definition, in its order, and covers everything that Hash covers. Two views with
// the same outline and different hashes do not differ in anything that was declared.
func (v *View) Outline() []Line { return v.outline }

// outlineOf returns the outline of a compiled view.
func outlineOf(v *View, def *Definition) []Line {
	o := outliner{}
	switch {
	case def.schemas != nil:
		o.tenants(v, def)
	case len(def.union) > 0:
		for i, b := range v.branches {
			o.root("union."+b.name+".", b.view.root, def.union[i].def)
		}
	default:
		o.root("", v.root, def)
	}
	if v.version != "" {
		o.add("version", v.version)
	}
	o.add("values", "sql") // part of every stored outline, with which plans compare this one
	for _, a := range def.alphabets {
		o.add("alphabetical."+a.path.text, a.collation.Locale)
	}
	for _, path := range v.contains {
		o.add("contains."+path, "yes")
	}
	if def.search != nil {
		o.search(def.search.options)
	}
	if def.cache != nil {
		o.cache(v.cache)
	}
	if v.postgres != nil {
		o.add("postgres", "yes")
		if v.postgres.Language != "" {
			o.add("postgres.language", v.postgres.Language)
		}
		for _, index := range v.postgres.Indexes {
			o.add("postgres.indexes."+strings.Join(index, "+"), "yes")
		}
	}
	if v.text != nil {
		o.text(v.text)
	}
	if v.embedding != nil {
		o.embedding(v.embedding)
	}
	if v.prepared {
		o.add("access", "indexed for the searches of end users")
	}
	if len(v.branches) == 0 {
		o.tables(v.objects, "")
	}
	for _, b := range v.branches {
		o.tables(b.view.objects, b.name)
	}
	return o.lines
}

// root adds the table, the groups, the fields and the filter of a view or of a branch.
func (o *outliner) root(prefix string, root *object, def *Definition) {
	o.add(prefix+"from", root.schema.QualifiedName())
	if g := def.group; g != nil {
		for _, key := range g.keys {
			o.add("group_by."+key.name.text, key.term.text)
		}
		o.expr("rows.where", g.where)
		o.fields("rows.fields.", joinedBy(root, "rows"), g.fields)
	}
	o.fields(prefix+"fields.", root, def.fields)
	o.expr(prefix+"where", def.where)
}

// tenants adds the definition that all schemas share, and one line for each schema.
func (o *outliner) tenants(v *View, def *Definition) {
	o.add("schemas.like", def.schemas.like.text)
	if field := def.schemas.field.text; field != "" {
		o.add("schemas.field", field)
	}
	for _, b := range v.branches {
		o.add("schema "+b.name, "yes")
	}
	o.add("from", def.from.text)
	o.fields("fields.", nil, def.fields)
	o.expr("where", def.where)
}

type outliner struct{ lines []Line }

func (o *outliner) add(path, text string) {
	o.lines = append(o.lines, Line{Path: path, Text: text})
}

func (o *outliner) expr(path string, def *exprDef) {
	if def != nil {
		o.add(path, oneLine(def.text))
	}
}

// oneLine returns an expression for display, with one blank for each run of white space.
func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

func (o *outliner) fields(prefix string, of *object, defs []*fieldDef) {
	for _, def := range defs {
		path := prefix + def.name.text
		switch def.kind {
		case columnField:
			o.add(path, o.column(of, def)+optionsText(def))
		case aggregateField:
			o.add(path, def.op.text+" "+def.of.text+optionsText(def))
		case exprField:
			o.add(path, "cel "+oneLine(def.expr.text)+optionsText(def))
		case mergeField:
			o.add(path, mergeText(def.merge)+optionsText(def))
		case joinField:
			o.add(path, joinText(def.join))
			o.fields(path+".", joinedBy(of, def.name.text), def.join.fields)
		}
	}
}

// joinedBy returns the object that a join of the name leads to; nil if no join has this name.
func joinedBy(of *object, name string) *object {
	if of == nil {
		return nil
	}
	for _, j := range of.joins {
		if j.name == name {
			return j.target
		}
	}
	return nil
}

func (o *outliner) column(of *object, def *fieldDef) string {
	text := "column " + def.column.text
	if of != nil {
		if i := of.column(def.column.text); i >= 0 {
			text += ", " + typeName(&of.schema.Columns[i].Type)
		}
	}
	return text
}

// optionsText returns the options of a field that is not a join.
func optionsText(def *fieldDef) (text string) {
	if def.distinct {
		text += ", distinct"
	}
	if def.as != "" {
		text += ", as " + def.as
	}
	if def.hidden {
		text += ", hidden"
	}
	return text
}

// mergeText returns a merge as one line.
func mergeText(m *mergeDef) string {
	text := "merge " + m.of.text
	add := func(key string, words ...word) {
		for i, w := range words {
			switch {
			case w.text == "":
			case i == 0:
				text += ", " + key + " " + w.text
			default:
				text += " " + w.text
			}
		}
	}
	add("by", m.by)
	add("at", m.at...)
	add("source", m.source)
	add("prefer", m.prefer...)
	add("removed", m.removed)
	add("tag", m.tag)
	add("value", m.value)
	if m.expr != nil {
		text += ", cel " + oneLine(m.expr.text)
	}
	return text
}

// joinText returns a join as one line.
func joinText(j *joinDef) string {
	var b strings.Builder
	switch {
	case j.ancestors:
		b.WriteString("ancestors ")
	case j.many:
		b.WriteString("many ")
	default:
		b.WriteString("one ")
	}
	b.WriteString(j.table.text)
	if j.through.text != "" {
		b.WriteString(" through " + j.through.text)
	}
	b.WriteString(" on " + pairsText(j.on))
	if len(j.to) > 0 {
		b.WriteString(" to " + pairsText(j.to))
	}
	for _, column := range j.parent {
		b.WriteString(", parent " + column.text)
	}
	if j.when != nil {
		b.WriteString(", when " + oneLine(j.when.text))
	}
	if j.throughWhere != nil {
		b.WriteString(", through where " + oneLine(j.throughWhere.text))
	}
	if j.where != nil {
		b.WriteString(", where " + oneLine(j.where.text))
	}
	if len(j.orderBy) > 0 {
		var by []string
		for _, column := range j.orderBy {
			name := column.column.text
			if column.descending {
				name = "-" + name
			}
			by = append(by, name)
		}
		b.WriteString(", order by " + strings.Join(by, " "))
	}
	if j.limit > 0 {
		b.WriteString(", limit " + strconv.Itoa(j.limit))
	}
	if j.value.text != "" {
		b.WriteString(", value " + j.value.text)
	}
	if j.key.text != "" {
		b.WriteString(", key " + j.key.text + ", value " + j.member.text)
	}
	if j.hidden {
		b.WriteString(", hidden")
	}
	return b.String()
}

func pairsText(pairs []pairDef) string {
	texts := make([]string, len(pairs))
	for i, p := range pairs {
		texts[i] = p.joined.text + " = " + p.from.text
	}
	return strings.Join(texts, " and ")
}

func (o *outliner) search(options SearchOptions) {
	o.add("search", "yes")
	for _, part := range []struct {
		name  string
		value map[string]any
	}{{"settings", options.Settings}, {"mappings", options.Mappings}, {"analysis", options.Analysis}} {
		if part.value == nil {
			continue
		}
		text, err := json.Marshal(part.value)
		if err != nil {
			text = fmt.Appendf(nil, "%v", part.value) // Parse refuses what cannot be marshalled
		}
		o.add("search."+part.name, string(text))
	}
	if options.Dynamic != "" {
		o.add("search.dynamic", options.Dynamic)
	}
}

func (o *outliner) cache(options *CacheOptions) {
	o.add("cache", "yes")
	if options.TTL > 0 {
		o.add("cache.ttl", options.TTL.String())
	}
	for _, l := range options.Lookups {
		how := "yes"
		if l.byValue() {
			how = "by equal values, whatever their texts"
		}
		o.add("cache.lookups."+strings.Join(l.Fields, "+"), how)
	}
}

// tables adds the tables of a view, or of one of its branches.
func (o *outliner) tables(objects []*object, branch string) {
	for _, of := range objects {
		o.table(of, branch)
	}
}

// table adds what documents depend on besides the declaration: the key, and the types of the columns in use.
func (o *outliner) table(of *object, branch string) {
	at := of.schema.QualifiedName()
	if path := strings.TrimSuffix(joinPath(branch, of.path), "."); path != "" {
		at += " (" + path + ")"
	}
	var key []string
	for _, i := range of.schema.Key {
		key = append(key, of.schema.Columns[i].Name)
	}
	o.lines = append(o.lines, Line{Path: "key of " + at, Text: strings.Join(key, ", "), Follows: true})
	names := make([]string, 0, len(of.slots))
	types := map[string]string{}
	for _, s := range of.declaredSlots() {
		names, types[s.name] = append(names, s.name), fullType(&s.typ)
	}
	slices.Sort(names)
	for _, name := range names {
		o.lines = append(o.lines, Line{Path: "type of " + name + " in " + at, Text: types[name], Follows: true})
	}
}

// fullType returns a type's name with everything that Hash covers.
func fullType(t *row.Type) string {
	name := typeName(t)
	switch {
	case name != t.Name || t.Mod < 0:
		return name
	case t.Class == row.String && t.Mod >= 4: // the modifier of character types is their length and four
		return name + "(" + strconv.Itoa(int(t.Mod)-4) + ")"
	}
	return name + ", modifier " + strconv.Itoa(int(t.Mod))
}
