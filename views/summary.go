package views

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// IgnoreSummaries makes the composer read all rows of every join. So its documents do not depend on the mirror's
// summaries, and it requests none.
func (c *Composer) IgnoreSummaries() { c.scans = true }

func (c *Composer) usesSummaries() bool { return !c.scans && c.preview == nil }

// summarized returns the first rows and the aggregates of a join from the mirror's summary. It reports false if there is
// none.
func (c *Composer) summarized(in *instance, j *join) (joined, bool, error) {
	if j.summary == nil || !c.usesSummaries() {
		return joined{}, false, nil
	}
	var ok bool
	if c.seek, ok = j.target.down.appendValues(c.seek[:0], in.values); !ok {
		return joined{}, false, nil
	}
	sum, err := c.snapshot.Summary(&j.summary.spec, c.seek)
	if sum == nil {
		return joined{}, false, err
	}
	if c.reads != nil {
		c.reads.add(j.target, c.seek)
	}
	r, err := c.fromSummary(j, sum)
	return r, err == nil, err
}

func (c *Composer) fromSummary(j *join, sum *mirror.Summary) (r joined, err error) {
	if j.reduction.addsInOrder() && sum.Accepted <= int64(j.reduction.held) {
		keys, err := c.snapshot.SummaryKeys(sum, 0)
		if err != nil {
			return r, err
		}
		r.all, err = c.rowsByKey(j.target, keys)
		return r, err
	}
	totals, err := j.summary.decodeTotals(sum.Totals)
	if err != nil {
		return r, err
	}
	r.reduced = &reduced{rows: sum.Accepted, results: make([]row.Value, len(j.reduction.aggregates))}
	for i, a := range j.reduction.aggregates {
		result := &r.reduced.results[i]
		switch place := j.summary.places[i]; {
		case a.distinct:
			*result = valueOf(strconv.AppendInt(nil, sum.Distinct[place], 10), true)
		case a.isExtreme():
			if *result, err = c.firstInput(a, sum.First[place]); err != nil {
				return r, err
			}
		case a.op == "count":
			*result = valueOf(strconv.AppendInt(nil, totals[place].count, 10), true)
		case a.op == "sum":
			*result = valueOf(totals[place].sum.AppendSum(nil))
		default:
			*result = valueOf(totals[place].sum.AppendAverage(nil))
		}
	}
	if j.reduction.first > 0 {
		r.all, err = c.rowsByKey(j.target, sum.First[0])
	}
	return r, err
}

// firstInput returns the input that the first of some rows has for an aggregate, or null if there is no row.
func (c *Composer) firstInput(a *aggregate, keys [][]byte) (row.Value, error) {
	rows, err := c.rowsByKey(a.join.target, keys)
	if len(rows) == 0 {
		return row.Value{Kind: row.Null}, err
	}
	return a.input(&rows[0])
}

// rowsByKey reads rows that a summary names.
func (c *Composer) rowsByKey(o *object, keys [][]byte) ([]instance, error) {
	from := len(c.instances)
	for _, key := range keys {
		found, err := c.snapshot.Visit(o.schema.OID, key, func(_ []byte, rec mirror.Record) error {
			_, err := c.newInstance(o, rec, false)
			return err
		})
		if err != nil {
			return nil, err
		}
		if !found {
			return nil, fmt.Errorf("%w: a summary of %s names a row that does not exist", mirror.ErrCorrupt, o.schema.QualifiedName())
		}
	}
	return slices.Clip(c.instances[from:]), nil
}

// requestSummary reports the number of rows that the scan of a join has read. If the scan was long, the mirror counts
// the scan, and makes a summary if the join can have one.
func (c *Composer) requestSummary(in *instance, j *join, scanned int) {
	if !c.usesSummaries() || !c.snapshot.IsLongScan(scanned) {
		return
	}
	if j.summary == nil {
		c.snapshot.NoteScan(nil, nil, scanned)
	} else if group, ok := j.target.down.appendValues(nil, in.values); ok {
		c.snapshot.NoteScan(&j.summary.spec, group, scanned)
	}
}
