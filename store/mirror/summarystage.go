package mirror

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// stagedSummaries has what a stage changes of its table's summaries.
type stagedSummaries struct {
	heads   map[*summarizedGroup]*stagedHead
	dropped bool // all summaries of the table are deleted

	was, is []*summarizedGroup // scratch
	entries entrySet           // scratch
}

// stagedHead is a head that a stage changes. seal writes it.
type stagedHead struct {
	head
	group  *summarizedGroup
	prefix []byte
	sums   Totals
	staged []stagedOrder
	values map[distinctValue]int64 // by how much the number of rows with a value changes
}

// stagedOrder has the changes of one order.
type stagedOrder struct {
	prefix []byte
	// bound is the limit of the head: it has all entries up to bound, and no others. It is nil if the head has all
	// entries. It is not stored, because it may be the entry of a deleted row.
	bound   []byte
	entries map[string]bool // that the stage has written (true) or deleted
}

type distinctValue struct {
	field int
	text  string
}

// summarize stages the change of the row under key k in the summaries. A row that does not exist is the zero value.
func (s *stage) summarize(k []byte, old, rec stored) (err error) {
	x := &s.summaries
	for _, set := range s.t.summaries {
		if x.dropped {
			return nil
		}
		if !s.t.finds(set) {
			return s.dropSummaries()
		}
		if x.was, err = s.appendGroups(x.was[:0], set, k, old); err != nil {
			return err
		}
		if x.is, err = s.appendGroups(x.is[:0], set, k, rec); err != nil {
			return err
		}
		if len(x.was)+len(x.is) == 0 {
			continue
		}
		if err := s.move(set, k, old, rec); err != nil {
			return err
		}
	}
	return nil
}

// finds reports whether the table still has the index of a set.
func (t *table) finds(set *summarySet) bool { return set.index == 0 || t.indexAt(set.index) >= 0 }

// indexAt returns the place of an index among those of the table, or -1.
func (t *table) indexAt(id uint32) int {
	return slices.IndexFunc(t.indexes, func(ix *index) bool { return ix.ID == id })
}

// isSummarized reports whether a summary may cover the row under key k.
func (t *table) isSummarized(k []byte) bool {
	for _, set := range t.summaries {
		if set.index != 0 || set.groups[string(set.groupOfKey(k))] != nil {
			return true
		}
	}
	return false
}

// groupOfKey returns the group of a row, in a set whose groups are found by key.
func (set *summarySet) groupOfKey(k []byte) []byte {
	return k[:len(k)-len(skipParts(k, len(set.spec.Group.Columns)))]
}

// appendGroups appends the groups whose summaries cover a row.
func (s *stage) appendGroups(dst []*summarizedGroup, set *summarySet, k []byte, rec stored) ([]*summarizedGroup, error) {
	if rec.row == nil {
		return dst, nil
	}
	if set.index == 0 {
		return set.appendCovering(dst, set.groupOfKey(k), k), nil
	}
	p := s.t.plans[rec.schema]
	if p == nil {
		schema, err := s.m.schema(rec.schema)
		if err != nil {
			return dst, err
		}
		p = s.t.planOf(schema)
	}
	i := s.t.indexAt(set.index)
	ix := s.t.indexes[i]
	if ix.Computed() {
		entries := &s.summaries.entries
		entries.read(indexedRow{p.columns[i], rec.row, k})
		entries.compute(ix)
		for n := 0; entries.at(n) != nil; n++ {
			dst = set.appendCovering(dst, entries.at(n), k)
		}
		return dst, nil
	}
	var has bool
	if s.entry, has = appendEntry(s.entry[:0], ix, p.columns[i], rec.row, nil); has {
		dst = set.appendCovering(dst, s.entry[prefixLen:], k)
	}
	return dst, nil
}

// appendCovering appends the group with these values, if it has a summary that covers the row under key k.
func (set *summarySet) appendCovering(dst []*summarizedGroup, values, k []byte) []*summarizedGroup {
	g := set.groups[string(values)]
	if g != nil && (g.filled || bytes.Compare(k, g.last) <= 0) {
		return append(dst, g)
	}
	return dst
}

// move subtracts old from the groups that it was in, and adds rec to those that it is in.
func (s *stage) move(set *summarySet, k []byte, old, rec stored) (err error) {
	x := &s.summaries
	var before, after Share
	if len(x.was) > 0 {
		if before, err = s.share(set.evaluateOld, k, old); err != nil {
			return err
		}
	}
	if len(x.is) > 0 {
		if after, err = s.share(set.evaluateNew, k, rec); err != nil {
			return err
		}
	}
	if slices.Equal(x.was, x.is) && before.equal(&after) {
		return nil
	}
	for _, g := range x.was {
		if err := s.count(g, k, &before, -1); err != nil {
			return err
		}
	}
	for _, g := range x.is {
		if err := s.count(g, k, &after, 1); err != nil {
			return err
		}
	}
	return nil
}

// share returns the share of the row under key k.
func (s *stage) share(evaluate func(Record) Share, k []byte, rec stored) (Share, error) {
	schema, err := s.m.schema(rec.schema)
	if err != nil {
		return Share{}, err
	}
	return limitShare(k, evaluate(Record{Schema: schema, Row: rec.row, LSN: rec.lsn})), nil
}

// limitShare returns the share of the row under key k as a summary counts it: a row with too large a key or value fails.
func limitShare(k []byte, share Share) Share {
	if share.Verdict != RowAccepted {
		return Share{Verdict: share.Verdict}
	}
	if len(k) > summaryKeyMax ||
		slices.ContainsFunc(share.SortKeys, func(key []byte) bool { return len(key) > summaryKeyMax }) ||
		slices.ContainsFunc(share.Distinct, func(v row.Value) bool { return len(v.Text) > summaryKeyMax }) {
		return Share{Verdict: RowFailed}
	}
	return share
}

func (a *Share) equal(b *Share) bool {
	return a.Verdict == b.Verdict && slices.EqualFunc(a.Addends, b.Addends, sameValue) &&
		slices.EqualFunc(a.SortKeys, b.SortKeys, bytes.Equal) && slices.EqualFunc(a.Distinct, b.Distinct, sameValue)
}

// head returns the staged head of a group, which the first call reads.
func (s *stage) head(g *summarizedGroup) (*stagedHead, error) {
	x := &s.summaries
	if h := x.heads[g]; h != nil {
		return h, nil
	}
	spec := g.set.spec
	h := &stagedHead{group: g, prefix: g.set.prefix([]byte(g.values)), values: map[distinctValue]int64{}}
	var err error
	if h.head, err = readHead(s.m.db, spec, h.prefix); err != nil {
		return nil, err
	}
	if h.sums, err = spec.DecodeTotals(h.totals); err != nil {
		return nil, err
	}
	for i, o := range h.orders {
		staged := stagedOrder{prefix: orderPrefix(h.prefix, i), entries: map[string]bool{}}
		if n := len(o.first); n > 0 && int64(n) < o.count {
			staged.bound = o.first[n-1]
		}
		h.staged = append(h.staged, staged)
	}
	if x.heads == nil {
		x.heads = map[*summarizedGroup]*stagedHead{}
	}
	x.heads[g] = h
	return h, nil
}

// count adds the share of the row under key k to the summary of a group, or subtracts it if by is -1.
func (s *stage) count(g *summarizedGroup, k []byte, share *Share, by int64) error {
	h, err := s.head(g)
	if err != nil {
		return err
	}
	h.rows += by
	if share.Verdict == RowFailed {
		h.failed += by
	}
	if share.Verdict != RowAccepted {
		return nil
	}
	h.accepted += by
	change := h.addEntry
	if by > 0 {
		h.sums.Add(share.Addends)
	} else {
		h.sums.Subtract(share.Addends)
		change = h.removeEntry
	}
	for i, sortKey := range share.SortKeys {
		if len(sortKey) > 0 {
			change(i, newEntry(sortKey, k))
		}
	}
	for i, v := range share.Distinct {
		if v.Kind == row.Text {
			h.values[distinctValue{i, string(v.Text)}] += by
		}
	}
	return nil
}

// room returns how many entries of an order the head can have.
func (h *stagedHead) room(order int) int { return h.group.set.spec.Orders[order] + spareEntries }

func (h *stagedHead) addEntry(order int, entry []byte) {
	o, staged := &h.orders[order], &h.staged[order]
	o.count++
	staged.toggle(entry, true)
	if staged.bound != nil && bytes.Compare(entry, staged.bound) > 0 {
		return
	}
	at, _ := slices.BinarySearchFunc(o.first, entry, bytes.Compare)
	o.first = slices.Insert(o.first, at, entry)
	if room := h.room(order); len(o.first) > room {
		o.first, staged.bound = o.first[:room], o.first[room-1]
	}
}

func (h *stagedHead) removeEntry(order int, entry []byte) {
	o := &h.orders[order]
	o.count--
	h.staged[order].toggle(entry, false)
	if at, found := slices.BinarySearchFunc(o.first, entry, bytes.Compare); found {
		o.first = slices.Delete(o.first, at, at+1)
	}
}

// toggle stages that an entry is written or deleted. If that undoes what was staged, the database is already right.
func (o *stagedOrder) toggle(entry []byte, exists bool) {
	if was, staged := o.entries[string(entry)]; staged && was != exists {
		delete(o.entries, string(entry))
		return
	}
	o.entries[string(entry)] = exists
}

// sealSummaries writes the changed summaries into the batch.
func (s *stage) sealSummaries() error {
	for _, h := range s.summaries.heads {
		for i := range h.orders {
			if err := s.sealOrder(h, i); err != nil {
				return err
			}
		}
		if err := s.sealDistinct(h); err != nil {
			return err
		}
		var err error
		if h.rows == 0 { // the head's key contains values of the rows, which may have to be erased
			err = s.kv.Delete(headKey(h.prefix), nil)
		} else {
			h.totals = h.sums.Append(nil)
			err = s.kv.Set(headKey(h.prefix), h.encode(), nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *stage) sealOrder(h *stagedHead, order int) error {
	staged := &h.staged[order]
	for entry, exists := range staged.entries {
		s.key = append(append(s.key[:0], staged.prefix...), entry...)
		var err error
		if exists {
			err = s.kv.Set(s.key, nil, nil)
		} else {
			err = s.kv.Delete(s.key, nil)
		}
		if err != nil {
			return err
		}
	}
	o := &h.orders[order]
	if n := len(o.first); n >= h.group.set.spec.Orders[order] || int64(n) >= o.count {
		return nil
	}
	return s.refill(o, staged, h.room(order))
}

// refill adds the entries that follow the bound to the head. Starting there skips the deleted entries before it.
func (s *stage) refill(o *headOrder, staged *stagedOrder, room int) error {
	var next [][]byte
	for entry, exists := range staged.entries {
		if exists && entry > string(staged.bound) {
			next = append(next, []byte(entry))
		}
	}
	room -= len(o.first)
	inDatabase := int(o.count) - len(o.first) - len(next)
	stored, err := s.m.entriesAfter(s.m.db, staged.prefix, staged.bound, min(room, inDatabase), staged.entries)
	if err != nil {
		return err
	}
	next = append(next, stored...)
	slices.SortFunc(next, bytes.Compare)
	o.first = append(o.first, next[:min(room, len(next))]...)
	return nil
}

func (s *stage) sealDistinct(h *stagedHead) error {
	for value, by := range h.values {
		if by == 0 {
			continue
		}
		key := distinctKey(h.prefix, value.field, value.text)
		v, err := readValue(s.m.db, key)
		if err != nil {
			return err
		}
		had, _ := binary.Varint(v) // Varint returns 0 if the key is not stored
		if had == 0 {
			h.distinct[value.field]++
		}
		if had+by == 0 {
			h.distinct[value.field]--
			err = s.kv.Delete(key, nil)
		} else {
			err = s.kv.Set(key, binary.AppendVarint(nil, had+by), nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// dropSummaries stages the removal of all summaries of the table.
func (s *stage) dropSummaries() error {
	if len(s.t.summaries) == 0 {
		return nil
	}
	s.summaries.heads, s.summaries.dropped = nil, true
	lower, upper := bounds(spaceSummary, s.t.oid)
	return s.kv.DeleteRange(lower, upper, nil)
}

// endSummaries forgets the staged changes. If they were committed, it updates what is kept in memory.
func (s *stage) endSummaries(committed bool) {
	x := &s.summaries
	if committed && x.dropped {
		s.t.setSummaries(nil)
	}
	for g, h := range x.heads {
		if committed && h.filled && (h.rows == 0 || !g.filled) {
			g.set.groupsMu.Lock()
			if g.filled, g.last = true, nil; h.rows == 0 {
				delete(g.set.groups, g.values)
			}
			g.set.groupsMu.Unlock()
		}
	}
	x.heads, x.dropped = nil, false
}
