package views

import (
	"bytes"
	"cmp"
	"slices"

	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
)

// copiesInputs reports whether the aggregate is a value or a list, which show their inputs unchanged. In every one
// join, including their first, they follow only the row that is shown. They are not part of a reduction.
func (a *aggregate) copiesInputs() bool { return a.op == "value" || a.op == "list" }

// isList reports whether the field is a list of the values at a path.
func (f *field) isList() bool { return f.kind == aggregateField && f.aggregate.op == "list" }

// inputObject returns the object whose rows have the input.
func (a *aggregate) inputObject() *object { return a.joins[len(a.joins)-1].target }

// appendPathValue appends the text of the value at the end of a path of one joins. It returns false if that is null.
func (in *instance) appendPathValue(dst []byte, a *aggregate) ([]byte, bool, error) {
	for _, j := range a.joins {
		r, err := in.rows(j)
		if err != nil || len(r.all) == 0 {
			return dst, false, err
		}
		in = &r.all[0]
	}
	v, err := a.input(in)
	if err != nil {
		return dst, false, in.composer.fail(err)
	}
	return append(dst, v.Text...), v.Kind == row.Text, nil
}

// listValues returns the elements of a list, including nulls. They are in the order of the joins. Distinct ones are in
// ascending order, with null last, as those of array_agg(DISTINCT …) are.
func (in *instance) listValues(a *aggregate) ([]row.Value, error) {
	if _, err := in.rows(a.join); err != nil { // keeps the rows of a small parent for other fields and for Origins
		return nil, err
	}
	l := &valueList{composer: in.composer, aggregate: a}
	if a.distinct {
		l.places = map[string]int{}
	}
	if err := in.walk(a.joins, l); err != nil {
		return nil, in.composer.fail(err)
	}
	if a.distinct {
		slices.SortFunc(l.values, func(x, y row.Value) int {
			return cmp.Or(a.order.Compare(x.Text, y.Text), bytes.Compare(x.Text, y.Text))
		})
	}
	if l.hasNull {
		l.values = append(l.values, row.Value{Kind: row.Null})
	}
	return l.values, nil
}

// valueList collects the elements of a list.
type valueList struct {
	composer  *Composer
	aggregate *aggregate
	values    []row.Value
	bytes     int

	// Only for distinct values:
	places   map[string]int // index into values by identity
	identity []byte
	hasNull  bool // an input was null; nulls are not stored in values
}

// addInput implements inputSink.
func (l *valueList) addInput(in *instance) error {
	v, err := l.aggregate.input(in)
	switch {
	case err != nil:
		return err
	case !l.aggregate.distinct:
		l.values = append(l.values, v) // the composer holds the row
		l.bytes += len(v.Text) + valueBytes
	case v.Kind != row.Text:
		l.hasNull = true
	default:
		l.addDistinct(v.Text)
	}
	if l.bytes > l.composer.maxRowBytes() {
		return l.composer.tooManyRows()
	}
	return nil
}

// addDistinct keeps the least text of equal values, so that the order in which rows are read makes no difference.
func (l *valueList) addDistinct(text []byte) {
	l.identity = l.aggregate.equality.Append(l.identity[:0], text)
	i, known := l.places[string(l.identity)]
	switch {
	case !known:
		l.places[string(l.identity)] = len(l.values)
		l.values = append(l.values, valueOf(bytes.Clone(text), true))
		l.bytes += len(l.identity) + distinctBytes + len(text) + valueBytes
	case bytes.Compare(text, l.values[i].Text) < 0:
		l.bytes += len(text) - len(l.values[i].Text)
		l.values[i].Text = bytes.Clone(text)
	}
}

// appendList appends the JSON value of a list.
func (in *instance) appendList(dst []byte, f *field) ([]byte, error) {
	values, err := in.listValues(f.aggregate)
	if err != nil {
		return dst, err
	}
	dst = appendValues(dst, &f.typ, values)
	return dst, in.composer.checkSize(len(dst))
}

// listValue returns the CEL value of a list.
func (in *instance) listValue(f *field) (ref.Val, error) {
	values, err := in.listValues(f.aggregate)
	if err != nil {
		return nil, err
	}
	return in.composer.celList(len(values), func(i int) (ref.Val, error) { return expr.ColumnValue(&f.typ, values[i]) }), nil
}
