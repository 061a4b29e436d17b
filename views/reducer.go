package views

import (
	"container/heap"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// reducer computes the first rows and the aggregates of a join from rows in any order. Its memory does not grow with the
// number of rows, except for distinct counts.
type reducer struct {
	composer     *Composer
	join         *join
	rows         int64
	first        rowHeap
	bytes        int // of first
	accumulators []*accumulator
}

func newReducer(c *Composer, j *join) *reducer {
	r := &reducer{composer: c, join: j, first: rowHeap{order: j.order}}
	for _, a := range j.reduction.aggregates {
		r.accumulators = append(r.accumulators, newAccumulator(c, a, j.order))
	}
	return r
}

// add takes one row that matches the join's where. It keeps no reference to the row.
func (r *reducer) add(in *instance) error {
	r.rows++
	for _, a := range r.accumulators {
		if err := in.walk(a.aggregate.path, a); err != nil {
			return err
		}
	}
	h := &r.first
	switch n := len(h.rows); {
	case n < r.join.reduction.first:
		held := &heldRow{}
		held.set(in.values)
		r.bytes += held.size()
		heap.Push(h, held)
	case n > 0 && compareRows(in.values, h.rows[0].values, h.order) < 0:
		r.bytes -= h.rows[0].size()
		h.rows[0].set(in.values)
		r.bytes += h.rows[0].size()
		heap.Fix(h, 0)
	}
	if r.bytes > r.composer.maxRowBytes() {
		return r.composer.tooManyRows()
	}
	return nil
}

// finish returns the results, and adds the first rows to the composer.
func (r *reducer) finish() (joined, error) {
	c, result := r.composer, &reduced{rows: r.rows, results: make([]row.Value, len(r.accumulators))}
	for i, a := range r.accumulators {
		result.results[i] = valueOf(a.appendText(nil))
	}
	slices.SortFunc(r.first.rows, func(a, b *heldRow) int { return compareRows(a.values, b.values, r.first.order) })
	from := len(c.instances)
	for _, held := range r.first.rows {
		at := len(c.values)
		c.values, c.arena = appendCopies(c.values, c.arena, held.values)
		c.instances = append(c.instances, instance{object: r.join.target, values: slices.Clip(c.values[at:]), composer: c})
	}
	if c.rowBytes() > c.maxRowBytes() {
		return joined{}, c.tooManyRows()
	}
	return joined{all: slices.Clip(c.instances[from:]), reduced: result}, nil
}

// valueOf returns a text as a value, or null if ok is false.
func valueOf(text []byte, ok bool) row.Value {
	if !ok {
		return row.Value{Kind: row.Null}
	}
	return row.Value{Kind: row.Text, Text: text}
}

// appendCopies appends copies of values to dst, and their texts to arena.
func appendCopies(dst []row.Value, arena []byte, values []row.Value) ([]row.Value, []byte) {
	for _, v := range values {
		if v.Kind == row.Text {
			at := len(arena)
			arena = append(arena, v.Text...)
			v.Text = slices.Clip(arena[at:])
		}
		dst = append(dst, v)
	}
	return dst, arena
}

// heldRow is a copy of the values of a row, in memory that is reused for the next copy.
type heldRow struct {
	values []row.Value
	texts  []byte
}

func (h *heldRow) set(values []row.Value) {
	h.values, h.texts = appendCopies(h.values[:0], h.texts[:0], values)
}

func (h *heldRow) size() int { return len(h.texts) + len(h.values)*valueBytes + instanceBytes }

// rowHeap implements heap.Interface. The row that is last in the order is at the top.
type rowHeap struct {
	rows  []*heldRow
	order []orderColumn
}

func (h *rowHeap) Len() int      { return len(h.rows) }
func (h *rowHeap) Swap(i, j int) { h.rows[i], h.rows[j] = h.rows[j], h.rows[i] }
func (h *rowHeap) Push(x any)    { h.rows = append(h.rows, x.(*heldRow)) }

func (h *rowHeap) Less(i, j int) bool {
	return compareRows(h.rows[i].values, h.rows[j].values, h.order) > 0
}

func (h *rowHeap) Pop() any {
	last := h.rows[len(h.rows)-1]
	h.rows = h.rows[:len(h.rows)-1]
	return last
}
