package views

import (
	"math"
	"strconv"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// aggregate is a compiled count, sum, avg, min or max over the rows of a join that match its where, ignoring its limit.
// As in SQL, nulls are ignored, the count of no rows is 0, and their other aggregates are null. It can also be a value
// or a list; see copiesInputs.
type aggregate struct {
	op       string
	distinct bool
	join     *join
	path     []*join  // nested joins, which lead from the rows of join to the rows that have the input
	joins    []*join  // join, and then path
	slot     int      // of the input in those rows; -1 for the count of rows, and with computed
	computed *field   // of those rows, if that is the input
	of       row.Type // of the input
	typ      row.Type // of the result, or of each element of a list
	index    int      // in the aggregates of the join's reduction
	inReals  bool     // a plain sum is rounded to a real after each row

	order    sqlvalue.Order    // of the inputs of min, max and a distinct list
	hasTies  bool              // inputs with different texts can be equal in order
	equality sqlvalue.Equality // of distinct inputs
}

// isPlain reports whether appendText can compute the aggregate. Any other needs an accumulator.
func (a *aggregate) isPlain() bool {
	if a.op == "avg" || a.op == "sum" && (a.of.Class == row.Money || a.of.Class == row.Interval) {
		return false
	}
	return !a.distinct && a.computed == nil && len(a.path) == 0
}

// aggregateText appends the text of an aggregate of the instance to dst. It returns false if the result is null. The
// aggregate must not be a list.
func (in *instance) aggregateText(dst []byte, a *aggregate) ([]byte, bool, error) {
	if a.op == "value" {
		return in.appendPathValue(dst, a)
	}
	r, err := in.rows(a.join)
	switch {
	case err != nil:
		return dst, false, err
	case r.reduced != nil:
		v := r.reduced.results[a.index]
		return append(dst, v.Text...), v.Kind == row.Text, nil
	case a.isPlain():
		text, ok := a.appendText(dst, r.all)
		return text, ok, nil
	}
	sum := newAccumulator(in.composer, a, nil)
	for i := range r.all {
		if err := r.all[i].walk(a.path, sum); err != nil {
			return dst, false, in.composer.fail(err)
		}
	}
	text, ok := sum.appendText(dst)
	return text, ok, nil
}

// appendText appends the text of a plain aggregate over rows to dst. It returns false if the result is null.
func (a *aggregate) appendText(dst []byte, rows []instance) ([]byte, bool) {
	switch a.op {
	case "count":
		return strconv.AppendInt(dst, a.count(rows), 10), true
	case "sum":
		return a.sum(dst, rows)
	}
	var best []byte
	for i := range rows {
		v := rows[i].values[a.slot]
		if v.Kind != row.Text {
			continue
		}
		if best != nil {
			if c := a.order.Compare(v.Text, best); c == 0 || (c < 0) != (a.op == "min") {
				continue
			}
		}
		best = v.Text
	}
	return append(dst, best...), best != nil
}

func (a *aggregate) count(rows []instance) int64 {
	if a.slot < 0 {
		return int64(len(rows))
	}
	n := int64(0)
	for i := range rows {
		if rows[i].values[a.slot].Kind == row.Text {
			n++
		}
	}
	return n
}

// sum adds up the values: integers and numerics exactly, floats in the order of the rows.
func (a *aggregate) sum(dst []byte, rows []instance) ([]byte, bool) {
	var exact sqlvalue.DecimalSum
	var float float64
	n, bits := 0, 64
	if a.inReals {
		bits = 32
	}
	isFloat := a.typ.Class == row.Float
	for i := range rows {
		v := rows[i].values[a.slot]
		if v.Kind != row.Text {
			continue
		}
		n++
		if !isFloat {
			exact.Add(v.Text)
			continue
		}
		f, err := strconv.ParseFloat(string(v.Text), bits)
		if err != nil {
			f = math.NaN()
		}
		if float += f; a.inReals {
			float = float64(float32(float))
		}
	}
	if n == 0 {
		return dst, false
	}
	if !isFloat {
		return exact.Append(dst), true
	}
	return row.AppendFloat(dst, float, a.typ.BaseName() == realType.Name), true
}
