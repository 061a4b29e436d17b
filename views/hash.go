package views

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views/words"
)

// hashFormat must change when this package begins to compose different documents from the same definition.
const hashFormat = "view 1"

// hashOf returns the hash of a compiled view. It covers what was declared in the order it was declared, since fields
// have an order in a document, and for each table its name, its key and the types of the columns in use. Line
// numbers, comments and columns not in use do not change it.
func hashOf(v *View, def *Definition) string { return hasher{sha256.New()}.view(v, def) }

func (h hasher) view(v *View, def *Definition) string {
	h.add(hashFormat, def.Name)
	for _, o := range v.objects {
		h.add("table", o.path, o.schema.QualifiedName())
		for _, i := range o.schema.Key {
			h.add("key", o.schema.Columns[i].Name)
		}
		for _, s := range o.declaredSlots() {
			name, size := shownAs(&s.typ), s.typ.Mod
			if _, ok := h.Hash.(masked); ok && resizesFreely(&s.typ) {
				name, size = "", 0
			}
			h.add("column", s.name, name, size, s.typ.Class)
			for e := s.typ.Elem; e != nil; e = e.Elem {
				if e.Class > row.Network { // classes added after the hash format; older ones differ by name
					h.add("element", e.Class)
				}
			}
		}
	}
	h.fields(def.fields)
	h.expr("where", def.where)
	h.shape(v, def)
	if v.version != "" {
		h.add("version", v.version)
	}
	h.add("values", "sql") // part of every stored hash
	for _, a := range def.alphabets {
		h.add("alphabetical", a.path.text, a.collation.Locale)
	}
	for _, path := range v.contains {
		h.add("contains", path)
	}
	if def.search != nil {
		h.json("search", def.search.options)
	}
	if c := def.cache; c != nil {
		h.add("cache", c.ttl)
		for _, lookup := range v.cache.Lookups {
			h.add("lookup", lookup.Name())
		}
	}
	if v.postgres != nil {
		h.json("postgres", v.postgres)
	}
	if v.text != nil {
		h.json("text", words.Settings{Language: v.text.Language, Fields: v.text.Fields}) // the layout has the format
	}
	if v.embedding != nil {
		h.json("embedding", v.embedding)
	}
	if v.prepared {
		h.add("access", accessPrepared)
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}

// shownAs returns a type's name for the hash. It returns "domain" for types whose names make no difference to
// documents; see shownAlike.
func shownAs(t *row.Type) string {
	last := t
	for last.Elem != nil {
		last = last.Elem
	}
	switch last.Class {
	case row.Enum, row.Composite, row.Range, row.Other:
		return t.Name
	}
	if strings.Contains(t.Name, ".") {
		return "domain"
	}
	return t.Name
}

// hasher writes values so that different lists of values never give the same bytes.
type hasher struct{ hash.Hash }

func (h hasher) add(values ...any) {
	for _, v := range values {
		text := fmt.Sprint(v)
		if m, ok := h.Hash.(masked); ok {
			text = m.mask(text)
		}
		fmt.Fprintf(h, "%d:%s", len(text), text)
	}
	h.Write([]byte{'\n'})
}

func (h hasher) json(name string, v any) {
	text, err := json.Marshal(v)
	if err != nil {
		text = fmt.Appendf(nil, "%v", v) // Parse refuses what cannot be marshalled
	}
	h.add(name, string(text))
}

func (h hasher) expr(name string, def *exprDef) {
	if def != nil {
		h.add(name, def.text)
	}
}

// shape adds the groups or branches of a view. It adds nothing for a view with one document for each row of a table.
func (h hasher) shape(v *View, def *Definition) {
	if g := def.group; g != nil {
		for _, key := range g.keys {
			h.add("group", key.name.text, key.term.text)
		}
		h.expr("rows", g.where)
		h.fields(g.fields)
	}
	if s := def.schemas; s != nil {
		h.add("schemas", s.like.text, s.field.text)
	}
	for _, b := range v.branches {
		own := b.view.hash
		if m, ok := h.Hash.(masked); ok {
			own = hashWithout(m.names, b.view)
		}
		h.add("branch", b.name, own)
	}
}

func (h hasher) fields(defs []*fieldDef) {
	h.add("fields", len(defs))
	for _, f := range defs {
		h.add("field", f.name.text, f.kind, f.as)
		switch f.kind {
		case columnField:
			h.add(f.column.text)
		case aggregateField:
			h.add(f.op.text, f.of.text)
		case exprField:
			h.expr("cel", f.expr)
		case joinField:
			h.join(f.join)
		case mergeField:
			h.merge(f.merge)
		}
		if f.distinct {
			h.add("distinct")
		}
		if f.hidden && f.kind != joinField { // a join has it among its options
			h.add("hidden")
		}
	}
}

func (h hasher) merge(m *mergeDef) {
	h.add("merge", m.of.text, m.by.text, m.source.text, m.removed.text, m.tag.text, m.value.text)
	for _, at := range m.at {
		h.add("at", at.text)
	}
	for _, source := range m.prefer {
		h.add("prefer", source.text)
	}
	h.expr("cel", m.expr)
}

func (h hasher) join(j *joinDef) {
	h.add("join", j.many, j.table.text, j.through.text, j.value.text, j.limit, j.hidden)
	for _, pair := range j.on {
		h.add("on", pair.joined.text, pair.from.text)
	}
	for _, pair := range j.to {
		h.add("to", pair.joined.text, pair.from.text)
	}
	for _, by := range j.orderBy {
		h.add("order", by.column.text, by.descending)
	}
	h.expr("where", j.where)
	h.expr("when", j.when)
	h.expr("through_where", j.throughWhere)
	for _, column := range j.parent { // only ancestors have one
		h.add("parent", column.text)
	}
	if j.key.text != "" {
		h.add("keyed", j.key.text, j.member.text)
	}
	h.fields(j.fields)
}
