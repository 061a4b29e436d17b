package views

import (
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// maxHeldRows is the number of rows of a join that the composer holds and sorts. It reduces a larger join while it
// reads, if that is possible. Floats are added in the order of the rows up to this number, and exactly above it.
const maxHeldRows = 1000

// reduction lists the aggregates and the number of first rows of a join. Documents need nothing else from that join.
type reduction struct {
	first      int          // how many rows are needed, in the order of the join; can be 0
	aggregates []*aggregate // by aggregate.index
	held       int          // maxHeldRows; less in tests
}

// reduced has the results of a join whose rows were not all kept.
type reduced struct {
	rows    int64       // that match the join's where
	results []row.Value // by aggregate.index: the text of a value of the type aggregate.typ, or null
}

// reduce gives each reducible join its reduction. It is called when all expressions of the view are compiled.
func (c *compiler) reduce(v *View) {
	for _, o := range v.objects {
		c.keyOrders(o)
		for _, j := range o.joins {
			if j.reduction = reductionOf(o, j); j.reduction == nil {
				continue
			}
			c.compileCheap(j.target, j.where)
			for _, a := range j.reduction.aggregates {
				if a.computed != nil && len(a.path) == 0 {
					c.compileCheap(j.target, a.computed.program)
				}
			}
		}
	}
	for _, o := range v.objects {
		o.guardFold() // after the last other slot, and before summaries take their signatures
	}
	c.summarize(v)
}

// reductionOf returns nil if documents need all rows of a join of o, or if it has at most one row.
func reductionOf(o *object, j *join) *reduction {
	r := &reduction{held: maxHeldRows}
	switch {
	case j.unique || j.ownOrder || j.inOrder:
		return nil
	case !j.many:
		r.first = 1
	case j.hidden && !j.inExpr:
	case j.limit > 0:
		r.first = j.limit
	default:
		return nil
	}
	for _, f := range o.fields {
		switch {
		case f.kind == mergeField && f.merge.join == j:
			return nil
		case f.kind == aggregateField && f.aggregate.join == j && !f.aggregate.copiesInputs():
			f.aggregate.index = len(r.aggregates)
			r.aggregates = append(r.aggregates, f.aggregate)
		}
	}
	return r
}

// addsInOrder reports whether a result depends on the order of addition in a join of up to maxHeldRows rows.
func (r *reduction) addsInOrder() bool {
	return slices.ContainsFunc(r.aggregates, func(a *aggregate) bool {
		return a.op == "sum" && a.isPlain() && a.of.Class == row.Float
	})
}

// byRow reports whether the input of every aggregate is a function of the joined row alone.
func (r *reduction) byRow() bool {
	return !slices.ContainsFunc(r.aggregates, func(a *aggregate) bool {
		return len(a.path) > 0 || a.computed != nil && (a.computed.kind != exprField || a.computed.program.usesDoc)
	})
}
