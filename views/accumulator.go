package views

import (
	"bytes"
	"strconv"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// distinctBytes is the approximate size of an entry in the set of a distinct count, without its text.
const distinctBytes = 48

// accumulator computes one aggregate from one row at a time. It keeps no reference to a row.
type accumulator struct {
	composer  *Composer
	aggregate *aggregate
	order     []orderColumn // decides between equal minima or maxima; nil if the rows arrive in order

	count int64          // of the inputs that are not null
	total sqlvalue.Total // sum and avg

	best    []byte // min and max
	bestRow heldRow

	seen      map[string]struct{} // distinct: the identities of the inputs
	seenBytes int
	identity  []byte
}

func newAccumulator(c *Composer, a *aggregate, order []orderColumn) *accumulator {
	s := &accumulator{composer: c, aggregate: a, order: order}
	s.total.Kind = sqlvalue.TotalKindOf(&a.of)
	if a.distinct {
		s.seen = map[string]struct{}{}
	}
	return s
}

// inputSink takes the rows at the end of an aggregate's path.
type inputSink interface {
	addInput(*instance) error
}

// walk passes to s the rows at the end of path. In a one join, it follows only the row that is shown. The rows of a
// join without inOrder arrive in any order, and are valid only during the call.
func (in *instance) walk(path []*join, s inputSink) error {
	if len(path) == 0 {
		return s.addInput(in)
	}
	j := path[0]
	if j.many && !j.inOrder && !in.holdsAll(j) {
		return in.composer.each(in, j, func(below *instance) error { return below.walk(path[1:], s) })
	}
	r, err := in.rows(j)
	if err != nil {
		return err
	}
	rows := r.all
	if !j.many {
		rows = r.shown(j)
	}
	for i := range rows {
		if err := rows[i].walk(path[1:], s); err != nil {
			return err
		}
	}
	return nil
}

// holdsAll reports whether the instance has all rows of a join in memory.
func (in *instance) holdsAll(j *join) bool {
	return in.joined != nil && in.joined[j.index].done && in.joined[j.index].reduced == nil
}

// addInput implements inputSink.
func (s *accumulator) addInput(in *instance) error {
	a := s.aggregate
	v, err := a.input(in)
	if err != nil || v.Kind != row.Text {
		return err
	}
	s.count++
	switch a.op {
	case "sum", "avg":
		s.total.Add(v.Text)
	case "min", "max":
		if s.count == 1 || s.isBetter(in, v.Text) {
			s.best = append(s.best[:0], v.Text...)
			if s.order != nil {
				s.bestRow.set(in.values)
			}
		}
	}
	if a.distinct {
		return s.addDistinct(v.Text)
	}
	return nil
}

// isBetter reports whether the input of a row replaces the minimum or maximum. Among equal values such as 1.0 and 1.00,
// the first in the join's order wins. Rows of nested joins have no common order, so the first text wins.
func (s *accumulator) isBetter(in *instance, text []byte) bool {
	a := s.aggregate
	if c := a.order.Compare(text, s.best); c != 0 {
		return (c < 0) == (a.op == "min")
	}
	if len(a.path) > 0 {
		return bytes.Compare(text, s.best) < 0
	}
	return compareRows(in.values, s.bestRow.values, s.order) < 0
}

func (s *accumulator) addDistinct(text []byte) error {
	s.identity = s.aggregate.equality.Append(s.identity[:0], text)
	if _, known := s.seen[string(s.identity)]; known {
		return nil
	}
	s.seen[string(s.identity)] = struct{}{}
	if s.seenBytes += len(s.identity) + distinctBytes; s.seenBytes > s.composer.maxRowBytes() {
		return s.composer.tooManyRows()
	}
	return nil
}

// appendText appends the text of the result to dst. It returns false if the result is null.
func (s *accumulator) appendText(dst []byte) ([]byte, bool) {
	switch a := s.aggregate; {
	case a.distinct:
		return strconv.AppendInt(dst, int64(len(s.seen)), 10), true
	case a.op == "count":
		return strconv.AppendInt(dst, s.count, 10), true
	case a.op == "sum":
		return s.total.AppendSum(dst)
	case a.op == "avg":
		return s.total.AppendAverage(dst)
	}
	return append(dst, s.best...), s.count > 0
}
