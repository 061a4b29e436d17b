package query

import (
	"fmt"
	"slices"
)

// A path in a flattened object has the texts of all its values. A generation with Index.Numbers also has the JSON numbers
// at each path. A Field that is Keyed and of KindNumber stands for them. A string is never a number.

// A bound that is a number applies only to the texts from NumericTextsFrom to below NumericTextsTo. These begin with a digit
// or a sign, as "2026-01-31" does. By their bytes, "skipped" would be greater than any number, and "" less.
const (
	NumericTextsFrom = "+"
	NumericTextsTo   = ":"
)

// IsJSONNumber reports whether the field stands for the numbers at a path in a flattened object.
func (f *Field) IsJSONNumber() bool { return f.Keyed && f.Kind == KindNumber }

// numbers returns the numbers of a Keyed field.
func (f *Field) numbers() *Field {
	numbers := *f
	numbers.Kind, numbers.Many, numbers.Lossy = KindNumber, f.Nest != "", false
	return &numbers
}

// orNumbers replaces a Keyed field by its numbers. It takes the results of a function that finds a field.
func (c *Catalog) orNumbers(f *Field, err error) (*Field, error) {
	switch {
	case err != nil || !f.Keyed:
		return f, err
	case !c.Numbers:
		return nil, fmt.Errorf("the numbers in %q are not indexed, because %s", f.Path, c.NumbersObstacle)
	}
	return f.numbers(), nil
}

// noteText adds the note that the numbers in a field are compared as text.
func (p *Plan) noteText(f *Field, reason string) {
	note := fmt.Sprintf("the numbers in %q are compared as text, so 10 is less than 9 and 9.0 is not 9, because %s", f.Path, reason)
	if !slices.Contains(p.Notes, note) {
		p.Notes = append(p.Notes, note)
	}
}

// compareNumbers sets PlannedFilter.Numbers if a filter compares a path with a number.
func (p *Plan) compareNumbers(f *PlannedFilter) {
	switch {
	case f.Op > Lte || !slices.ContainsFunc(f.Values, isNumber):
	case f.On.Keyed && p.Fields.Numbers:
		f.Numbers = &PlannedFilter{Field: f.Field, Op: f.Op, On: f.On.numbers()}
		f.Numbers.Values = slices.DeleteFunc(slices.Clone(f.Values), func(value string) bool { return !isNumber(value) })
	case f.On.Keyed:
		p.noteText(f.On, p.Fields.NumbersObstacle)
	case f.Op != In && p.Fields.isOpen(f.On.Path):
		p.noteText(f.On, "it is a whole object; name a path in it")
	}
}

// sortNumbers adds the sort key that precedes the texts of a Keyed field.
func (p *Plan) sortNumbers(s PlannedSort) {
	if p.Fields.Numbers {
		p.Sorts = append(p.Sorts, PlannedSort{Sort: s.Sort, On: s.On.numbers(), Ordering: "JSON numbers"})
	} else {
		p.noteText(s.On, p.Fields.NumbersObstacle)
	}
}
