package journal

import (
	"bytes"
	"context"
	"hash/maphash"
	"slices"
	"sort"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// Bounds of summaries.
const (
	summaryEvents  = 1024 // in one summary, unless it has one batch
	summaryBatches = 256
	summariesBytes = 64 << 20 // of all summaries of a journal
	summaryBytes   = 512      // about what a summary takes without its slots
	hashedBytes    = 64       // at the end of a value
)

// Summary describes consecutive batches, so that a Search need not read them. It is immutable.
type Summary struct {
	First, Last uint64            // sequences
	Oldest      event.Transaction // has only the first event's CommitLSN and CommitTime; zero if the batches have no event

	end     header        // of the last batch
	schemas []*row.Schema // of the events; nil stands for messages and gaps
	slots   []uint16      // a hash table of fingerprints with linear probing; 0 is a free slot
}

// End returns the offset of the last event of the last batch, as Batch.Last does.
func (s *Summary) End() event.Offset { return s.end.last() }

// slot returns the slot that contains the fingerprint of a hash. If no slot does, it returns the next free slot.
func (s *Summary) slot(hash uint64) (slot *uint16, fingerprint uint16) {
	fingerprint = max(uint16(hash), 1)
	for i := int(hash >> 32 * uint64(len(s.slots)) >> 32); ; i++ {
		if i == len(s.slots) {
			i = 0
		}
		if s.slots[i] == 0 || s.slots[i] == fingerprint {
			return &s.slots[i], fingerprint
		}
	}
}

func (s *Summary) memory() int { return summaryBytes + 2*len(s.slots) + 8*len(s.schemas) }

var hashSeed = maphash.MakeSeed()

// unknownColumn marks an event whose values do not identify all rows that it changes, such as a truncation.
const unknownColumn = -1

func hashValue(s *row.Schema, column int, text []byte) uint64 {
	const odd = 0x9e3779b97f4a7c15
	return maphash.Bytes(hashSeed, text[max(0, len(text)-hashedBytes):]) ^ (uint64(s.ID)<<16+uint64(column))*odd
}

// isSummarized reports whether summaries have the values of a column. A withheld column may become readable again.
func isSummarized(s *row.Schema, column int) bool {
	c := &s.Columns[column]
	return !c.Withheld && (c.Type.Class == row.Int || c.Type.Class == row.UUID || c.Type.Class == row.String || slices.Contains(s.Key, column))
}

// hasher collects the hashes of values.
type hasher struct {
	hashes []uint64
	values []row.Value
}

// add adds the values that a change has in some columns, before and after.
func (h *hasher) add(ev *event.Event, columns []bool) {
	unknown := ev.Transaction.Recovered || ev.Op == event.Truncate || ev.Op != event.Insert && !ev.BeforeComplete
	h.values = ev.After.Values(ev.Before.Values(h.values[:0]))
	before := ev.Before.Len()
	for i := range h.values {
		v, column := &h.values[i], i
		if i >= before {
			column -= before
		}
		switch {
		case !v.IsText():
			unknown = unknown || v.Kind != row.Null
		case column >= len(columns) || !columns[column]:
		case column == i || column >= before || !bytes.Equal(v.Text, h.values[column].Text): // else it was just added
			h.hashes = append(h.hashes, hashValue(ev.Schema, column, v.Text))
		}
	}
	if unknown {
		h.hashes = append(h.hashes, hashValue(ev.Schema, unknownColumn, nil))
	}
}

// summarizer makes a Summary of consecutive batches, which are added in either direction.
type summarizer struct {
	Summary
	hasher
	forgets uint64 // Journal.forgets before the batches were decoded
	events  int
	columns map[*row.Schema][]bool
	seen    [1024]uint64 // recent hashes, by their last bits
}

func newSummarizer(sequence, forgets uint64) *summarizer {
	return &summarizer{First: sequence, forgets: forgets, columns: map[*row.Schema][]bool{}}
}

// fits reports whether the summary has room for a batch with that many events.
func (m *summarizer) fits(events int) bool {
	return m.Last == 0 || m.events+events <= summaryEvents && m.Last-m.First+1 < summaryBatches
}

func (m *summarizer) addBatch(b *Batch) {
	m.First, m.events = min(m.First, b.Sequence), m.events+b.Len()
	m.hashes = slices.Grow(m.hashes, 5*b.Len())
	if b.Sequence > m.Last {
		m.Last, m.end = b.Sequence, b.header
	}
	for i := range b.Parts {
		p := &b.Parts[i]
		if len(p.Events) > 0 && (m.Oldest.CommitLSN == 0 || p.CommitLSN < m.Oldest.CommitLSN) {
			m.Oldest.CommitLSN, m.Oldest.CommitTime = p.CommitLSN, p.CommitTime
		}
		for k := range p.Events {
			if ev := &p.Events[k]; !ev.GivesContext() {
				m.addEvent(ev)
			}
		}
	}
}

func (m *summarizer) addEvent(ev *event.Event) {
	columns, known := m.columns[ev.Schema]
	if !known {
		for i := 0; ev.Schema != nil && i < len(ev.Schema.Columns); i++ {
			columns = append(columns, isSummarized(ev.Schema, i))
		}
		m.columns[ev.Schema], m.schemas = columns, append(m.schemas, ev.Schema)
	}
	if ev.Schema == nil {
		return
	}
	kept := len(m.hashes)
	m.add(ev, columns)
	for _, hash := range m.hashes[kept:] { // repetitions would only make the table larger
		if seen := &m.seen[hash%uint64(len(m.seen))]; *seen != hash || hash == 0 {
			*seen, m.hashes[kept] = hash, hash
			kept++
		}
	}
	m.hashes = m.hashes[:kept]
}

// keep completes a summary, and stores it unless it is outdated or overlaps another. It drops the summaries of batches
// that are gone, and the oldest ones that exceed summariesBytes.
func (j *Journal) keep(m *summarizer) *Summary {
	s := new(m.Summary)
	s.slots = make([]uint16, len(m.hashes)*3/2+1)
	for _, hash := range m.hashes {
		slot, fingerprint := s.slot(hash)
		*slot = fingerprint
	}
	first := j.First()
	j.mu.Lock()
	defer j.mu.Unlock()
	if i := j.summaryFrom(s.First); m.forgets == j.forgets && (i == len(j.summaries) || j.summaries[i].First > s.Last) {
		j.summaries, j.summarized = slices.Insert(slices.Clip(j.summaries), i, s), j.summarized+s.memory()
	}
	for len(j.summaries) > 0 && (j.summarized > summariesBytes || j.summaries[0].Last < first) {
		j.summaries, j.summarized = j.summaries[1:], j.summarized-j.summaries[0].memory()
	}
	return s
}

// summaryFrom returns the index of the first summary that ends with a sequence or later. The caller holds mu.
func (j *Journal) summaryFrom(sequence uint64) int {
	return sort.Search(len(j.summaries), func(i int) bool { return j.summaries[i].Last >= sequence })
}

// summarize adds the new head to the summaries. Only the goroutine that moves the head calls it.
func (j *Journal) summarize(b *Batch, forgets uint64) {
	if m := j.newest; m == nil || m.forgets != forgets || !m.fits(b.Len()) {
		if m != nil {
			j.keep(m)
		}
		j.newest = newSummarizer(b.Sequence, forgets)
		j.settled.Store(b.Sequence - 1)
	}
	if j.newest.addBatch(b); !j.newest.fits(1) {
		j.keep(j.newest)
		j.newest = nil
		j.settled.Store(b.Sequence)
	}
}

// summariesAt returns sorted summaries, and the index of the one that covers a batch. It returns nil if the batch is too
// new or too old. If that summary is missing, summariesAt builds it, and returns the number of batches that it has read.
func (j *Journal) summariesAt(ctx context.Context, sequence uint64, backward bool) (all []*Summary, i, read int, err error) {
	low, high := j.First(), j.settled.Load()
	if sequence < low || sequence > high {
		return nil, 0, 0, nil
	}
	j.mu.RLock()
	all, i, forgets := j.summaries, j.summaryFrom(sequence), j.forgets
	j.mu.RUnlock()
	if i < len(all) && all[i].First <= sequence {
		return all, i, 0, nil
	}
	if i < len(all) {
		high = min(high, all[i].First-1)
	}
	if i > 0 {
		low = max(low, all[i-1].Last+1)
	}
	m := newSummarizer(sequence, forgets)
	for ; low <= sequence && sequence <= high && m.fits(1); read++ {
		b, err := j.Read(ctx, sequence)
		if err != nil && read == 0 {
			return nil, 0, 0, err
		}
		if err != nil || !m.fits(b.Len()) { // the error comes again if the search gets that far
			break
		}
		m.addBatch(b)
		if sequence++; backward {
			sequence -= 2
		}
	}
	return []*Summary{j.keep(m)}, 0, read, nil //nolint:nilerr // a later call returns the error of a later batch
}
