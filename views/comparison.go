package views

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// comparison describes how SQL's = compares the values of two types. Rows are found by their texts, so each side has a
// form. Two values are equal if the forms give them the same text.
type comparison struct {
	left, right keyform.Form
	refusal     string // why the types cannot be compared, or ""
	inexact     error  // why the forms ignore a collation, or nil
}

func (c comparison) isExact() bool { return c.refusal == "" && c.inexact == nil }

// JoinsExactly reports whether a join on columns of two types finds the same rows as in SQL.
func JoinsExactly(a, b *row.Type) bool { return comparisonOf(a, b).isExact() }

// comparisonOf returns the comparison of two types. Its forms are plain if equal values have the same text.
func comparisonOf(a, b *row.Type) comparison {
	switch {
	case isExactNumber(a) && isExactNumber(b):
		return compareNumbers(a, b)
	case a.Class != b.Class:
		return comparison{refusal: "the types cannot be compared"}
	case a.Class == row.String:
		return compareStrings(a, b)
	}
	equality, err := sqlvalue.EqualityOf(a)
	switch {
	case err != nil:
		return comparison{refusal: "values of this type can be equal and look different"}
	case hasSeveralTypes(a.Class) && a.Name != b.Name && a.BaseName() != b.BaseName():
		return comparison{refusal: "the types are not the same"}
	}
	return comparison{left: keyform.Form{Equal: equality}, right: keyform.Form{Equal: equality}}
}

// looseForm returns the form that compares values as a column of type t does, regardless of their length or scale.
func looseForm(t row.Type) keyform.Form {
	t.Mod = -1
	return comparisonOf(&t, &t).left
}

func isExactNumber(t *row.Type) bool { return t.Class == row.Int || t.Class == row.Numeric }

// hasSeveralTypes reports whether a class has types whose texts cannot be compared with each other.
func hasSeveralTypes(class row.Class) bool {
	switch class {
	case row.Enum, row.Time, row.Network, row.Float, row.Range, row.Other:
		return true
	}
	return false
}

// compareNumbers compares integers and numerics. The shortest text of a whole numeric is that of the integer.
func compareNumbers(a, b *row.Type) (c comparison) {
	if a.Class == b.Class && a.Mod >= 4 && b.Mod >= 4 && scale(a) == scale(b) {
		return c
	}
	if a.Class == row.Numeric {
		c.left.Equal = sqlvalue.Number
	}
	if b.Class == row.Numeric {
		c.right.Equal = sqlvalue.Number
	}
	return c
}

// compareStrings follows the operator that Postgres chooses. The citext operator needs citext on both sides. The
// character(n) operator also accepts varchar, and then ignores its trailing blanks. All other pairs are cast to text.
func compareStrings(a, b *row.Type) (c comparison) {
	if sqlvalue.IsCaseless(a) && sqlvalue.IsCaseless(b) {
		by := keyform.Form{Lower: true, Casing: sqlvalue.Casing(cmp.Or(a.Casing, b.Casing))}
		return comparison{left: by, right: by}
	}
	c.left.Equal, c.inexact = collationEquality(a.Collation, b.Collation)
	c.right.Equal = c.left.Equal
	paddedA, paddedB := sqlvalue.IsPadded(a), sqlvalue.IsPadded(b)
	if paddedA && paddedB && a.Mod == b.Mod && a.Mod >= 4 && c.left.Equal == sqlvalue.Same {
		return c // equal values have the same padding
	}
	c.left.Trim, c.right.Trim = paddedA || paddedB && sqlvalue.IsVarchar(a), paddedB || paddedA && sqlvalue.IsVarchar(b)
	return c
}

// collationEquality returns the equality of texts with two collations. A nondeterministic collation takes precedence.
func collationEquality(a, b row.Collation) (sqlvalue.Equality, error) {
	of := func(collation row.Collation) (sqlvalue.Equality, error) {
		t := textType
		t.Collation = collation
		return sqlvalue.EqualityOf(&t)
	}
	switch {
	case !a.Nondeterministic:
		return of(b)
	case !b.Nondeterministic || a == b:
		return of(a)
	}
	return sqlvalue.Same, errors.New("the columns have different nondeterministic collations")
}

// equate sets how the two terms of a pair are compared. It reports a problem and returns false if they cannot be.
func (c *compiler) equate(line int, child *object, a *term, parent *object, b *term) bool {
	by := comparisonOf(&a.typ, &b.typ)
	left := fmt.Sprintf("%s (%s)", a.qualified(child), typeName(&a.typ))
	right := fmt.Sprintf("%s (%s)", b.qualified(parent), typeName(&b.typ))
	switch {
	case by.refusal != "":
		c.failf(line, "%s cannot be joined to %s: %s%s", left, right, by.refusal, joinHint(child, a, parent, b))
		return false
	case by.inexact != nil && (!a.form.Lower || !b.form.Lower):
		c.failf(line, "%s is joined to %s by the bytes of their texts, because %v; to ignore case, write lower() on both sides",
			left, right, by.inexact)
	case sqlvalue.IsCaseless(&a.typ) != sqlvalue.IsCaseless(&b.typ):
		c.warnf(line, "%s is joined to %s as text, as in SQL, so case matters; write lower() on both sides to ignore case, "+
			"or text() of the citext to keep it", left, right)
	}
	a.by, b.by = by.left, by.right
	return true
}

// dependsOnComparisons records the comparisons of a join's or group_by's terms as a dependency. It records nothing if
// each term is plain, or is a citext that has the simple casing and is not the base of a domain.
func (c *compiler) dependsOnComparisons(what string, terms []term) {
	if !slices.ContainsFunc(terms, func(t term) bool { return !t.by.Plain() && (!t.by.Lower || t.typ.Base != "" || t.by.Casing != "") }) {
		return
	}
	for _, t := range terms {
		what += ", " + t.by.Describe("c")
	}
	c.dependsOn(what)
}
