package views

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// term is a column or a key form of one: a side of a pair, or a key of a group.
type term struct {
	column int // index into the columns of the object's table
	form   keyform.Form
	typ    row.Type     // of the values
	by     keyform.Form // gives equal values the same text; it depends on what the term is compared with
}

// key returns the form of the texts by which rows are found.
func (t *term) key() keyform.Form { return t.form.Comparing(t.by) }

// columnTerm returns the term for a column as it is.
func columnTerm(o *object, column int) term {
	return term{column: column, typ: o.schema.Columns[column].Type}
}

// term finds a column of an object's table, or compiles a form of one. A column of exactly that name takes precedence.
// On a mistake, it reports a problem and returns false. It adds no slot.
func (c *compiler) term(o *object, w word) (term, bool) {
	name, form := w.text, keyform.Form{}
	if o.column(name) < 0 && unsent(o.schema, name) == "" {
		var err error
		if name, form, err = keyform.Parse(w.text); err != nil {
			hint := cmp.Or(sqlHint(w.text), err.Error())
			if hint == computedColumn {
				hint = computedKey
			}
			c.failf(w.line, "%q is not a column of %s or a form of one: %s", w.text, o.schema.QualifiedName(), hint)
			return term{}, false
		}
	}
	if name == "" && w.text != "" {
		c.noColumn(o, word{line: w.line})
	}
	if slices.ContainsFunc(o.schema.Unsent, func(u row.Unsent) bool { return u.Name == name && u.Generated && !u.Excluded }) {
		c.failf(w.line, "column %q of %s is generated, and Postgres does not send it: use the columns that it is computed from, "+
			"or a key form of one, or make it an ordinary column that a trigger sets; from Postgres 18 on, a stored one can be published "+
			"(ALTER PUBLICATION … SET (publish_generated_columns = stored))", name, o.schema.QualifiedName())
		return term{}, false
	}
	column := c.column(o, word{name, w.line})
	if column < 0 {
		return term{}, false
	}
	typ, err := form.Check(&o.schema.Columns[column].Type)
	if err != nil {
		c.failf(w.line, "%s of %s: %v", w.text, o.schema.QualifiedName(), err)
		return term{}, false
	}
	if form.Step > 0 && sqlvalue.IsCaseless(&typ) { // left() gives text
		collation := typ.Collation
		typ = textType
		typ.Collation = collation
	}
	if form = form.For(&o.schema.Columns[column].Type); form.Trim {
		c.dependsOn("forms without padding")
	}
	if form.Casing != sqlvalue.SimpleCasing {
		c.dependsOn(w.text + " with casing " + string(form.Casing))
	}
	return term{column: column, form: form, typ: typ}, true
}

// columnIn returns the name of the column that a column or a form refers to.
func columnIn(o *object, text string) string {
	if name, _, err := keyform.Parse(text); err == nil && o.column(text) < 0 {
		return name
	}
	return text
}

// text returns the term as a definition has it.
func (t *term) text(o *object) string { return t.form.Format(o.schema.Columns[t.column].Name) }

// qualified returns the term with the name of its table.
func (t *term) qualified(o *object) string {
	return t.form.Format(o.schema.QualifiedName() + "." + o.schema.Columns[t.column].Name)
}

// flowText returns a column or a form as it can stand between braces in YAML.
func flowText(text string) string {
	if strings.ContainsAny(text, "(,") {
		return strconv.Quote(text)
	}
	return text
}

// joinHint suggests the forms with which two terms can be joined. It returns "" if no form makes their types match.
func joinHint(child *object, a *term, parent *object, b *term) string {
	for _, x := range a.variants(child) {
		for _, y := range b.variants(parent) {
			bothCast := x.form.Text && y.form.Text
			if !bothCast && (!x.form.Several() || !y.form.Several()) && comparisonOf(&x.typ, &y.typ).refusal == "" &&
				x.form.Lower == y.form.Lower {
				return fmt.Sprintf("; did you mean {%s: %s}?", flowText(x.text(child)), flowText(y.text(parent)))
			}
		}
	}
	return ""
}

// variants returns the term, and those with each(), text() or lower() added that fit its column.
func (t *term) variants(o *object) []term {
	list := []term{*t}
	for _, add := range []keyform.Form{{Elements: true}, {Text: true}, {Elements: true, Text: true}, {Lower: true}} {
		f := t.form
		f.Elements, f.Text, f.Lower = f.Elements || add.Elements, f.Text || add.Text, f.Lower || add.Lower
		if typ, err := f.Check(&o.schema.Columns[t.column].Type); err == nil && t.form.Step == 0 && t.form.Period == "" {
			list = append(list, term{column: t.column, form: f, typ: typ})
		}
	}
	return list
}
