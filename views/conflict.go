package views

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// Conflicts are the reasons why a view cannot continue with the newest definitions of its tables. Each has the file and
// the line of the view's definition.
type Conflicts struct {
	// Open conflicts need a decision by a person. Their texts say what can be done.
	Open Problems
	// Replaced conflicts need no decision. A table or a column was replaced by another of the same name, or its values
	// compare differently. The view must be compiled again, and rebuilt unless the new view Renews it.
	Replaced Problems
}

// All lists both kinds.
func (c Conflicts) All() Problems { return slices.Concat(c.Open, c.Replaced) }

// Conflicts compares the view with latest, the newest definitions of tables by OID. A nil definition means that the
// table no longer exists. A table that is not in latest has not changed. Other tables in latest show whether a name has
// been taken over.
func (v *View) Conflicts(latest map[uint32]*row.Schema) Conflicts {
	c := conflicts{view: v, latest: latest}
	for _, o := range v.objects {
		if now, known := o.tableIn(latest); known && now != o.schema && o.group == nil {
			c.table(o, now)
		}
	}
	return Conflicts{Open: c.open.Sorted(), Replaced: c.replaced.Sorted()}
}

var needsAck, needsApply = diag.Cause{Kind: diag.NeedsAck}, diag.Cause{Kind: diag.NeedsApply}

// conflicts collects Conflicts.
type conflicts struct {
	view           *View
	latest         map[uint32]*row.Schema
	open, replaced diag.List
}

// taken reports whether another table has the qualified name.
func (c *conflicts) taken(name string, own *row.Schema) bool {
	for _, s := range c.latest {
		if s != own && s != nil && s.QualifiedName() == name {
			return true
		}
	}
	return false
}

func (c *conflicts) table(o *object, now *row.Schema) {
	file, was := c.view.file, o.schema.QualifiedName()
	taken := c.taken(was, now)
	switch {
	case now == nil && taken:
		c.replaced.Addf(file, o.line, "table %s was dropped and created again", was)
		return
	case now == nil && o.tenant != "" && o.parent == nil:
		c.open.Causef(needsApply, file, o.line, "table %s no longer exists: `lanternist apply`, without an edit, removes the tenant", was)
		return
	case now == nil:
		c.open.Addf(file, o.line, "table %s no longer exists", was)
		return
	case now.QualifiedName() != was && taken:
		c.open.Causef(needsApply, file, o.line, "table %s is now %s, and another table has its name: `lanternist apply`, without an edit, builds the view from that one", was, now.QualifiedName())
	case now.QualifiedName() != was:
		c.open.Addf(file, o.line, "table %s is now %s; did you mean %q?", was, now.QualifiedName(), now.QualifiedName())
	}
	if len(now.Key) == 0 {
		c.open.Addf(file, o.line, "table %s no longer has a primary key, or a replica identity index in its place", was)
	} else if !sameKeyColumns(o.schema, now) {
		c.open.Causef(needsAck, file, o.line, "the key of %s was %v and is now %v: `lanternist schemas ack %s` builds the view with that",
			was, o.schema.KeyNames(), now.KeyNames(), now.QualifiedName())
	}
	for i := range o.slots {
		c.column(o, &o.slots[i], now)
	}
}

func (c *conflicts) column(o *object, s *slot, now *row.Schema) {
	file, line, table := c.view.file, cmp.Or(s.line, o.line), o.schema.QualifiedName()
	at, presence := now.Place(&s.column)
	named := now.Column(s.name)
	onlyKey := s.line == 0 && slices.Contains(o.schema.KeyNames(), s.name) // the file does not name it
	switch {
	case presence == row.NotYet && !s.isDropped():
		return // the column is newer than this definition
	case at < 0 && named < 0 && unsent(now, s.name) != "":
		c.open.Addf(file, line, "column %q of %s %s", s.name, table, unsent(now, s.name))
		return
	case at < 0 && named < 0 && onlyKey:
		return // the conflict for the key already names the fix
	case at < 0 && named < 0:
		c.open.Addf(file, line, "column %q of %s no longer exists%s", s.name, table, diag.Suggestion(s.name, columnNames(now)))
		return
	case at < 0:
		c.replaced.Addf(file, line, "column %q of %s was dropped and added again", s.name, table)
		at = named
	case now.Columns[at].Name != s.name && named >= 0:
		c.open.Causef(needsAck, file, line, "column %q of %s is now %q, and another column has its name: `lanternist schemas ack %s` builds the view from that one",
			s.name, table, now.Columns[at].Name, now.QualifiedName())
	case now.Columns[at].Name != s.name && !onlyKey:
		c.open.Addf(file, line, "column %q of %s was renamed; did you mean %q?", s.name, table, now.Columns[at].Name)
	}
	if t := &now.Columns[at].Type; !sameMeaning(&s.typ, t) {
		c.open.Causef(needsAck, file, line, "column %q of %s was %s and is now %s: `lanternist schemas ack %s` builds the view with that", s.name, table, typeText(&s.typ), typeText(t), now.QualifiedName())
	} else if change := s.comparisonChange(now, at); change != "" {
		c.replaced.Addf(file, line, "column %q of %s %s", s.name, table, change)
	}
}

// sameKeyColumns reports whether two keys have the same columns. A renamed column is a separate conflict.
func sameKeyColumns(was, now *row.Schema) bool {
	return slices.EqualFunc(was.Key, now.Key, func(a, b int) bool {
		at, presence := now.Place(&was.Columns[a])
		return presence == row.Present && at == b || was.Columns[a].Name == now.Columns[b].Name
	})
}

// sameMeaning reports whether a change from one type to the other makes no difference to readers of documents: numbers
// stay numbers, and texts stay texts.
func sameMeaning(a, b *row.Type) bool {
	if !sameKind(a, b) {
		return false
	}
	switch a.Class {
	case row.Array:
		return sameMeaning(a.Elem, b.Elem)
	case row.Composite, row.Range, row.Other:
		return a.Name == b.Name
	}
	return true
}

// Continues reports whether a view that was compiled earlier can be used in place of v. Both must have the same
// definition, tables and columns, and no document, mapping or lookup may differ. A column may have a wider type now.
func (v *View) Continues(earlier *View) bool {
	if v.Same(earlier) {
		return true
	}
	if earlier.outdated || v.source == "" || v.source != earlier.source || v.binding != earlier.binding {
		return false
	}
	for i, o := range v.objects {
		before := earlier.objects[i]
		if before.schema.QualifiedName() != o.schema.QualifiedName() || !sameKeyColumns(before.schema, o.schema) {
			return false
		}
		if o.parent == nil && !sameIDs(before.schema, o.schema) {
			return false
		}
		for k := range o.slots {
			if !shownAlike(&before.slots[k].typ, &o.slots[k].typ) {
				return false
			}
		}
	}
	return v.sameTypes(earlier, comparesAlike)
}

// shownAlike reports whether documents and indexes have values of both types in the same form. A length or precision
// makes no difference to either.
func shownAlike(a, b *row.Type) bool {
	if a.Class != b.Class || a.Delim != b.Delim {
		return false
	}
	if a.OID == b.OID && a.Name == b.Name && a.Mod == b.Mod && a.Class != row.Array {
		return true // even if one was stored by an earlier release, without its Base
	}
	switch a.Class {
	case row.Array:
		return shownAlike(a.Elem, b.Elem)
	case row.Int:
		return isSmall(a) == isSmall(b)
	case row.String:
		padded := sqlvalue.IsPadded(a)
		return sqlvalue.IsCaseless(a) == sqlvalue.IsCaseless(b) && padded == sqlvalue.IsPadded(b) && (!padded || a.Mod == b.Mod)
	case row.Numeric, row.Float, row.Enum:
		return true
	case row.Vector, row.Geometry:
		return a.Name == b.Name && a.Mod == b.Mod
	case row.Composite, row.Range, row.Other:
		return a.Name == b.Name
	}
	sameBase := a.Base == b.Base || a.Base == "" || b.Base == ""
	return sameBase && (a.Name == b.Name || strings.Contains(a.Name, ".") && strings.Contains(b.Name, "."))
}

// isSmall reports whether sinks store values of an integer type in 32 bits. They never do for a domain, because the hash
// does not have its base.
func isSmall(t *row.Type) bool { return t.Name == "smallint" || t.Name == "integer" }

// typeText returns the name of a type for messages, with its modifier if it has one.
func typeText(t *row.Type) string {
	if t.Mod < 0 {
		return t.Name
	}
	return t.Name + modifier(t)
}

// modifier returns a type's modifier as SQL writes it, or its number if that form is unknown.
func modifier(t *row.Type) string {
	const header = 4
	mod := t.Mod - header
	switch {
	case t.Class == row.String && mod >= 0:
		return fmt.Sprintf("(%d)", mod)
	case t.Class == row.Numeric && mod >= 0:
		return fmt.Sprintf("(%d,%d)", mod>>16&0xffff, int16(mod&0x7ff^0x400-0x400))
	}
	return fmt.Sprintf("(%d)", t.Mod)
}
