package mirror

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// keySum is a checksum of keys that does not depend on their order. It is 0 when each added key was subtracted again.
type keySum uint64

var keySeed = maphash.MakeSeed()

func (s *keySum) add(key []byte, times int64) {
	*s += keySum(maphash.Bytes(keySeed, key) * uint64(times))
}

// CheckIndex reports whether the snapshot has an index, with exactly the entries of the table's rows. It reads the table
// and the index once, in constant memory. It returns true for a table that is not completely loaded.
func (s *Snapshot) CheckIndex(ctx context.Context, ix Index) (right bool, err error) {
	if state, err := s.table(ix.OID); err != nil || !state.Complete {
		return err == nil, err
	}
	have := s.m.find(s.declared, ix)
	if have == nil {
		return false, nil
	}
	want := have
	if ix.Identities != nil { // the declaration may be wrong, too
		ix.Include = have.Include
		want = &index{Index: ix, ID: have.ID}
	}
	sum, err := s.sumEntries(ctx, want)
	if err == nil {
		lower, upper := bounds(spaceIndex, have.ID)
		var entry []byte
		err = s.visit(ix.OID, lower, upper, func(key, excerpt []byte) error {
			if entry = append(entry[:0], key...); s.undone == nil {
				entry = append(entry, excerpt...)
			}
			sum.add(entry, -1)
			return ctx.Err()
		})
	}
	if err != nil {
		return false, fmt.Errorf("check index %v: %w", ix, err)
	}
	return sum == 0, nil
}

// sumEntries returns the checksum of the entries that the rows of a table must have in an index.
func (s *Snapshot) sumEntries(ctx context.Context, ix *index) (sum keySum, err error) {
	plans := map[uint32]*plan{} // by schema
	var entry []byte
	err = s.Scan(ix.OID, nil, func(key []byte, rec Record) error {
		p := plans[rec.Schema.ID]
		if p == nil {
			p = newPlan(rec.Schema, []*index{ix})
			plans[rec.Schema.ID] = p
		}
		at := p.columns[0]
		var has bool
		if ix.Computed() {
			for computed := range changedEntries(ix, indexedRow{}, indexedRow{at, rec.Row, key}) {
				sum.add(computed, 1)
			}
		} else if entry, has = appendEntry(entry[:0], ix, at, rec.Row, key); has {
			if s.undone == nil { // a Past does not use excerpts
				entry = appendExcerpt(entry, p.included[0], stored{schema: rec.Schema.ID, row: rec.Row})
			}
			sum.add(entry, 1)
		}
		return ctx.Err()
	})
	return sum, err
}

// CheckSummaries reports whether each summary of a spec that readers use agrees with the rows of its group. It finds
// these rows through the spec's index, so call CheckIndex first. Its memory does not depend on the size of the groups.
func (s *Snapshot) CheckSummaries(ctx context.Context, spec *SummarySpec) (right bool, err error) {
	set := s.m.summaries.all()[spec.Signature]
	if set == nil || s.undone != nil {
		return true, nil
	}
	if overflows, err := s.overflows(set); overflows || err != nil {
		return err == nil, err
	}
	set.groupsMu.RLock()
	groups := slices.Sorted(maps.Keys(set.groups))
	set.groupsMu.RUnlock()
	evaluate := spec.NewEvaluator()
	for _, group := range groups {
		c := summaryCheck{snapshot: s, spec: spec, evaluate: evaluate, prefix: set.prefix([]byte(group))}
		right, err := c.run(ctx, []byte(group))
		if err != nil && !errors.Is(err, ErrCorrupt) {
			return false, fmt.Errorf("check summary of table %d: %w", spec.Group.OID, err)
		}
		if !right {
			return false, nil
		}
	}
	return true, nil
}

// summaryCheck computes the head of one group again. Counts and totals come from the rows. First entries and numbers of
// distinct values come from the summary's other keys, which a checksum compares with the rows.
type summaryCheck struct {
	snapshot *Snapshot
	spec     *SummarySpec
	evaluate func(Record) Share
	prefix   []byte

	have, want head
	sum        keySum
}

func (c *summaryCheck) run(ctx context.Context, group []byte) (right bool, err error) {
	if c.have, err = readHead(c.snapshot.db, c.spec, c.prefix); err != nil || !c.have.filled {
		return err == nil, err
	}
	c.want = head{filled: true, orders: make([]headOrder, len(c.spec.Orders)), distinct: make([]int64, c.spec.Distinct)}
	if err := c.addRows(ctx, group); err != nil {
		return false, err
	}
	if err := c.subtractStored(ctx); err != nil {
		return false, err
	}
	return c.sum == 0 && bytes.Equal(c.have.encode(), c.want.encode()), nil
}

func (c *summaryCheck) addRows(ctx context.Context, group []byte) error {
	totals, err := c.spec.DecodeTotals(nil)
	if err != nil {
		return err
	}
	add := func(key []byte, rec Record) error {
		share := limitShare(key, c.evaluate(rec))
		c.want.rows++
		switch share.Verdict {
		case RowFailed:
			c.want.failed++
		case RowAccepted:
			c.want.accepted++
			totals.Add(share.Addends)
		}
		for i, sortKey := range share.SortKeys {
			if len(sortKey) > 0 {
				c.sum.add(append(orderPrefix(c.prefix, i), newEntry(sortKey, key)...), 1)
			}
		}
		for i, v := range share.Distinct {
			if v.Kind == row.Text {
				c.sum.add(distinctKey(c.prefix, i, string(v.Text)), 1)
			}
		}
		return ctx.Err()
	}
	if c.spec.ByKey {
		err = c.snapshot.Scan(c.spec.Group.OID, group, add)
	} else {
		err = c.snapshot.Lookup(c.spec.Group, group, add)
	}
	c.want.totals = totals.Append(nil)
	return err
}

func (c *summaryCheck) subtractStored(ctx context.Context) error {
	for i := range c.want.orders {
		o, prefix := &c.want.orders[i], orderPrefix(c.prefix, i)
		first := max(c.spec.Orders[i], len(c.have.orders[i].first))
		err := c.snapshot.visit(c.spec.Group.OID, prefix, appendAfter(nil, prefix), func(key, _ []byte) error {
			c.sum.add(key, -1)
			if o.count++; len(o.first) < first {
				o.first = append(o.first, slices.Clone(key[len(prefix):]))
			}
			return ctx.Err()
		})
		if err != nil {
			return err
		}
	}
	for i := range c.want.distinct {
		prefix := distinctKey(c.prefix, i, "")
		err := c.snapshot.visit(c.spec.Group.OID, prefix, appendAfter(nil, prefix), func(key, value []byte) error {
			rows, _ := binary.Varint(value)
			c.sum.add(key, -rows)
			c.want.distinct[i]++
			return ctx.Err()
		})
		if err != nil {
			return err
		}
	}
	return nil
}
