package views

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"strconv"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
	"github.com/lanternist/lanternist/store/mirror"
)

// maxSummaryLimit is the largest limit of a join that has summaries. Each change writes that number of keys.
const maxSummaryLimit = 100

// joinSummary describes the summaries that the mirror keeps for the large groups of a reducible join.
type joinSummary struct {
	spec    mirror.SummarySpec
	join    *join
	ordered bool         // the spec's first order is that of the join
	places  []int        // by aggregate: its index among the distinct fields, the orders or the totals
	totals  []*aggregate // the counts, sums and averages
}

// summarize gives a summary to each reducible join that can have one.
func (c *compiler) summarize(v *View) {
	for _, o := range v.objects {
		for _, j := range o.joins {
			if j.reduction != nil && j.whyScanned() == "" {
				j.summary = newJoinSummary(v, j)
			}
		}
	}
}

// whyScanned returns the reason why a reducible join cannot have summaries, or "".
func (j *join) whyScanned() string {
	switch {
	case j.link != nil:
		return "it has through"
	case j.target.down.several:
		return "its parent gives several values to on"
	case j.where != nil && j.where.usesDoc:
		return "its where uses doc"
	case !j.reduction.byRow():
		return "an aggregate over it uses more than the joined row"
	case j.reduction.first > maxSummaryLimit:
		return "its limit is over " + strconv.Itoa(maxSummaryLimit)
	}
	return ""
}

// Summaries returns the specs of the summaries that composers of the view request from the mirror.
func (v *View) Summaries() (specs []*mirror.SummarySpec) {
	for _, o := range v.objects {
		for _, j := range o.joins {
			if j.summary != nil {
				specs = append(specs, &j.summary.spec)
			}
		}
	}
	return specs
}

// ScannedJoins lists the joins that are read in full although documents need only their aggregates or first rows.
func (v *View) ScannedJoins() (notes Problems) {
	seen := map[Problem]bool{} // tenants have the same joins
	for _, o := range v.objects {
		for _, j := range o.joins {
			if j.reduction == nil || j.summary != nil && !j.inList {
				continue
			}
			why := cmp.Or(j.whyScanned(), "a list is made of them")
			note := Problem{File: v.file, Line: j.target.line, Text: fmt.Sprintf(
				"join %s of view %s reads all of its rows for each change of a document, because %s", j.target.path, v.name, why)}
			if !seen[note] {
				seen[note], notes = true, append(notes, note)
			}
		}
	}
	return notes
}

func newJoinSummary(v *View, j *join) *joinSummary {
	r := j.reduction
	s := &joinSummary{join: j, ordered: r.first > 0 || r.addsInOrder()}
	s.spec = mirror.SummarySpec{
		Signature: signatureOf(j), Group: j.target.down.index, ByKey: j.target.down.kind != byIndex,
		NewEvaluator: func() func(mirror.Record) mirror.Share { return newShareEvaluator(v, s).share },
		DecodeTotals: func(b []byte) (mirror.Totals, error) { return s.decodeTotals(b) },
	}
	if s.ordered {
		s.spec.Orders = []int{max(r.first, 1)}
	}
	for _, a := range r.aggregates {
		switch {
		case a.distinct:
			s.places = append(s.places, s.spec.Distinct)
			s.spec.Distinct++
		case a.isExtreme():
			s.places, s.spec.Orders = append(s.places, len(s.spec.Orders)), append(s.spec.Orders, 1)
		default:
			s.places, s.totals = append(s.places, len(s.totals)), append(s.totals, a)
		}
	}
	return s
}

func (a *aggregate) isExtreme() bool { return a.op == "min" || a.op == "max" }

// signatureOf hashes everything that the share of a row depends on. That includes all used columns of the row, because
// the row fails if one of them does not fit. The labels of an enum are part of it, because a new one can change the
// sort keys of the others.
func signatureOf(j *join) string {
	h := sha256.New()
	add := func(parts ...any) { _, _ = fmt.Fprintf(h, "%#v\n", parts) } // a hash does not fail
	down := &j.target.down
	add(down.index.String(), down.kind, j.reduction.first)
	for _, by := range j.order {
		add(by.slot, by.order.Name(), by.descending, by.nullsFirst)
	}
	for _, s := range j.target.slots {
		missing := s.column.Default()
		add(s.name, s.column.Number, missing.Kind, string(missing.Text))
		for t := &s.typ; t != nil; t = t.Elem {
			add(t.OID, t.Mod, t.Name, t.Class, t.Base, t.Labels, t.Collation, t.Casing, t.Shift)
		}
	}
	if j.where != nil {
		add("where", j.where.identity())
	}
	for _, a := range j.reduction.aggregates {
		if add(a.op, a.distinct, a.slot, a.of.Class, a.order.Name(), a.equality); a.computed != nil {
			add(a.computed.program.identity())
		}
	}
	return string(h.Sum(nil))
}

// shareEvaluator computes the shares of rows. It reuses its memory.
type shareEvaluator struct {
	summary  *joinSummary
	composer *Composer
	made     mirror.Share
}

func newShareEvaluator(v *View, s *joinSummary) *shareEvaluator {
	e := &shareEvaluator{summary: s, composer: v.Composer(), made: mirror.Share{
		Addends:  make([]row.Value, len(s.totals)),
		SortKeys: make([][]byte, len(s.spec.Orders)),
		Distinct: make([]row.Value, s.spec.Distinct),
	}}
	e.composer.cheap = true
	return e
}

// share returns the share of a row. It discards the cause of a failure, because the scan of the group reports it.
func (e *shareEvaluator) share(rec mirror.Record) mirror.Share {
	j, failed := e.summary.join, mirror.Share{Verdict: mirror.RowFailed}
	e.composer.ready()
	in, err := e.composer.newInstance(j.target, rec, true)
	accepted := true
	if err == nil && j.where != nil {
		accepted, err = j.where.holds(in)
	}
	switch {
	case err != nil:
		return failed
	case !accepted:
		return mirror.Share{Verdict: mirror.RowRejected}
	}
	if e.summary.ordered {
		var ok bool
		if e.made.SortKeys[0], ok = appendSortKey(e.made.SortKeys[0][:0], in.values, j.order); !ok {
			return failed
		}
	}
	for i, a := range j.reduction.aggregates {
		v, err := a.input(in)
		if err != nil || !e.set(a, e.summary.places[i], in, v) {
			return failed
		}
	}
	return e.made
}

// set puts the input of an aggregate at its place in the share. It returns false if the input cannot be sorted.
func (e *shareEvaluator) set(a *aggregate, place int, in *instance, v row.Value) bool {
	switch {
	case a.distinct:
		d := &e.made.Distinct[place]
		d.Kind, d.Text = v.Kind, a.equality.Append(d.Text[:0], v.Text)
	case a.isExtreme():
		key, ok := e.made.SortKeys[place][:0], true
		if v.Kind == row.Text {
			key, ok = appendValueKey(key, a.order, v.Text, a.op == "max")
			if ok && a.hasTies {
				key, ok = appendSortKey(key, in.values, e.summary.join.order)
			}
		}
		e.made.SortKeys[place] = key
		return ok
	case a.op == "count":
		e.made.Addends[place] = row.Value{Kind: v.Kind}
	default:
		e.made.Addends[place] = v
	}
	return true
}

// summaryTotals implements mirror.Totals.
type summaryTotals []summaryTotal

type summaryTotal struct {
	count int64           // of the inputs that are not null
	sum   *sqlvalue.Total // nil for a count
}

func (s *joinSummary) decodeTotals(b []byte) (summaryTotals, error) {
	totals, stored := make(summaryTotals, len(s.totals)), len(b) > 0
	for i, a := range s.totals {
		t := &totals[i]
		if a.op != "count" {
			t.sum = &sqlvalue.Total{Kind: sqlvalue.TotalKindOf(&a.of)}
		}
		if !stored {
			continue
		}
		var n int
		if t.count, n = binary.Varint(b); n <= 0 {
			return nil, fmt.Errorf("%w: count of a summary", mirror.ErrCorrupt)
		}
		if b = b[n:]; t.sum != nil {
			var err error
			if b, err = t.sum.Decode(b); err != nil {
				return nil, fmt.Errorf("%w: sum of a summary: %w", mirror.ErrCorrupt, err)
			}
		}
	}
	return totals, nil
}

// Add implements mirror.Totals.
func (all summaryTotals) Add(addends []row.Value) { all.change(addends, 1, (*sqlvalue.Total).Add) }

// Subtract implements mirror.Totals.
func (all summaryTotals) Subtract(addends []row.Value) {
	all.change(addends, -1, (*sqlvalue.Total).Remove)
}

func (all summaryTotals) change(addends []row.Value, by int64, change func(*sqlvalue.Total, []byte)) {
	for i, v := range addends {
		if v.Kind != row.Text {
			continue
		}
		if all[i].count += by; all[i].sum != nil {
			change(all[i].sum, v.Text)
		}
	}
}

// Append implements mirror.Totals.
func (all summaryTotals) Append(dst []byte) []byte {
	for _, t := range all {
		if dst = binary.AppendVarint(dst, t.count); t.sum != nil {
			dst = t.sum.Encode(dst)
		}
	}
	return dst
}
