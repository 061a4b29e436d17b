package views

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
)

// MayRead reports whether the definition names a column in a place that refers to its table. It needs no compilation,
// and so cannot tell a column from another word of the same expression.
func (d *Definition) MayRead(table *row.Schema, column string) bool {
	found := false
	visit := func(of word, texts ...word) {
		found = found || tablename.Match(d.tableName(of.text), table.Namespace, table.Name) && slices.ContainsFunc(texts, func(w word) bool { return w.has(column) })
	}
	for _, b := range append([]branchDef{{def: d}}, d.union...) {
		fields := b.def.fields
		visit(b.def.from, b.def.where.word())
		if g := b.def.group; g != nil {
			fields = slices.Concat(fields, g.fields)
			visit(b.def.from, g.where.word())
			for _, key := range g.keys {
				visit(b.def.from, key.term)
			}
		}
		eachColumnText(b.def.from, fields, nil, visit)
	}
	return found
}

// tableName returns a table's name with its schema, or with the view's pattern of schemas.
func (d *Definition) tableName(name string) string {
	if strings.Contains(name, ".") {
		return name
	} else if d.schemas != nil {
		return d.schemas.like.text + "." + name
	}
	return "public." + name
}

// eachColumnText visits the texts that may name columns, with their table, for the fields of a table at any depth. above has
// the texts of the aggregates and merges that can reach these fields' rows.
func eachColumnText(table word, fields []*fieldDef, above []word, visit func(table word, texts ...word)) {
	for _, f := range fields {
		above = append(slices.Clip(above), f.of)
		if m := f.merge; m != nil {
			above = slices.Concat(above, m.at, []word{m.of, m.source, m.removed, m.tag, m.value, m.expr.word()})
		}
		if visit(table, f.expr.word()); f.kind == columnField {
			visit(table, f.column)
		}
	}
	visit(table, above...)
	for _, f := range fields {
		j := f.join
		if j == nil {
			continue
		}
		first := cmp.Or(j.through, j.table)
		for _, pair := range j.on {
			visit(first, pair.joined)
			visit(table, pair.from)
		}
		for _, pair := range j.to {
			visit(j.table, pair.joined)
			visit(j.through, pair.from)
		}
		for _, order := range j.orderBy {
			visit(j.table, order.column)
		}
		visit(table, j.when.word())
		visit(j.through, j.throughWhere.word())
		visit(j.table, append([]word{j.value, j.where.word()}, j.parent...)...)
		eachColumnText(j.table, j.fields, above, visit)
	}
}

// word returns the text of an expression, which may be nil.
func (e *exprDef) word() word {
	if e == nil {
		return word{}
	}
	return word(*e)
}

// has reports whether the text has a name, and not only as a part of a longer one.
func (w word) has(name string) bool {
	spaced := func(text string) string {
		return " " + strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }), " ") + " "
	}
	return strings.Contains(w.text, name) && strings.Contains(spaced(w.text), spaced(name))
}
