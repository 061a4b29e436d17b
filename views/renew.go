package views

import (
	"cmp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// Renews reports whether all documents of an earlier compilation are also valid for v. Unlike Same, it allows new
// labels in an enum, and a changed collation on which no document depends. The earlier view cannot continue in these
// cases, and v replaces it without a build. Renews also allows different postgres.indexes.
func (v *View) Renews(earlier *View) bool {
	return v.binding == earlier.binding && (v.hash == earlier.hash || v.reindexes(earlier)) && v.sameTypes(earlier, keepsLabelOrder)
}

// UsesLabels reports whether the view must be compiled again when an enum gets a label.
func (v *View) UsesLabels() bool {
	return slices.ContainsFunc(v.objects, func(o *object) bool {
		return slices.ContainsFunc(o.slots, func(s slot) bool { return s.typ.Element().Class == row.Enum })
	})
}

// sameTypes compares the types of the columns of two views with the same hash. The types can differ in properties that
// hash and binding do not cover.
func (v *View) sameTypes(other *View, same func(a, b *row.Type) bool) bool {
	return v == other || slices.EqualFunc(v.objects, other.objects, func(a, b *object) bool {
		return slices.EqualFunc(a.slots, b.slots, func(a, b slot) bool { return same(&a.typ, &b.typ) })
	})
}

// comparesAlike reports whether two types of one class have the same labels, collation and equality.
func comparesAlike(a, b *row.Type) bool { return comparisonChange(a, b) == "" }

// comparisonChange returns why a column's new type changes the equality or the order of its values, or "".
func comparisonChange(was, now *row.Type) string {
	switch was, now = was.Element(), now.Element(); {
	case was.Labels != now.Labels:
		return "has other labels"
	case was.Collation != now.Collation:
		return "has another collation"
	case sqlvalue.IsCaseless(was) != sqlvalue.IsCaseless(now) || sqlvalue.IsPadded(was) != sqlvalue.IsPadded(now):
		return "was " + typeText(was) + " and is now " + typeText(now)
	case was.Casing != now.Casing:
		return "has other rules for lower case"
	case was.Shift != now.Shift:
		return "has another currency"
	}
	return ""
}

// comparisonChange returns why the view must be compiled again although a column has kept its kind of type, or "".
func (s *slot) comparisonChange(now *row.Schema, at int) string {
	if now.Incomplete {
		return ""
	}
	// Releases before 0.5.0 stored no casing and no currency. The view continues while it is rebuilt with them.
	was, is := *s.typ.Element(), now.Columns[at].Type.Element()
	was.Casing, was.Shift = cmp.Or(was.Casing, is.Casing), cmp.Or(was.Shift, is.Shift)
	return comparisonChange(&was, is)
}

// keepsLabelOrder reports whether the labels that both types have are in the same order. A row whose label was renamed
// gets an event, so no other document changes.
func keepsLabelOrder(a, b *row.Type) bool {
	return slices.Equal(sharedLabels(a.Element(), b.Element()), sharedLabels(b.Element(), a.Element()))
}

// sharedLabels returns the labels of t that other has, too.
func sharedLabels(t, other *row.Type) []string {
	others := sqlvalue.Labels(other)
	return slices.DeleteFunc(sqlvalue.Labels(t), func(label string) bool { return !slices.Contains(others, label) })
}

// hasNewerLabels reports whether rows of a version of the table can have a label that was added after the object was
// compiled. An enum never loses one.
func (o *object) hasNewerLabels(s *row.Schema) bool {
	return slices.ContainsFunc(o.slots, func(used slot) bool {
		at, _ := s.Locate(&used.column)
		if at < 0 {
			return false
		}
		was, now := used.typ.Element(), s.Columns[at].Type.Element()
		return was.OID == now.OID && strings.Count(now.Labels, "\x00") > strings.Count(was.Labels, "\x00")
	})
}

// checkComplete refuses a table if its collations and labels are not known.
func (c *compiler) checkComplete(line int, s *row.Schema) {
	if s.Incomplete {
		c.failf(line, "the view needs the collations of %s, which an earlier version has not stored: let the daemon connect to the source first", s.QualifiedName())
	}
}
