package journal

import "github.com/lanternist/lanternist/event"

// ring holds the last batches in memory, bounded in bytes. Their sequences follow each other.
type ring struct {
	limit   int64
	bytes   int64
	batches []*Batch
}

// push adds the newest batch and drops the oldest that do not fit. The newest always stays.
func (r *ring) push(b *Batch) {
	r.batches = append(r.batches, b)
	r.bytes += b.memory
	drop := 0
	for r.bytes > r.limit && drop < len(r.batches)-1 {
		r.bytes -= r.batches[drop].memory
		r.batches[drop] = nil
		drop++
	}
	r.batches = r.batches[drop:]
}

// batch returns the batch of a sequence, if it is here.
func (r *ring) batch(sequence uint64) (*Batch, bool) {
	if len(r.batches) == 0 {
		return nil, false
	}
	oldest := r.batches[0].Sequence
	if sequence < oldest || sequence-oldest >= uint64(len(r.batches)) {
		return nil, false
	}
	return r.batches[sequence-oldest], true
}

// maxLinks is the largest number of links: several times the number of readers that are ever behind.
const maxLinks = 256

// links has the last event and the checksum of the batches that were read last. With them the next batch of a
// sequential reader is found without reading the previous one again, and its chain is checked.
type links struct{ crcs map[event.Offset]uint32 }

// put remembers a batch.
func (l *links) put(h *header) {
	if l.crcs == nil || len(l.crcs) >= maxLinks {
		// Clearing is cheap: a reader whose link is lost only reads one more header.
		l.crcs = make(map[event.Offset]uint32, maxLinks)
	}
	l.crcs[h.last()] = h.crc
}

// get returns the checksum of the batch that ends with an event.
func (l *links) get(last event.Offset) (crc uint32, ok bool) {
	crc, ok = l.crcs[last]
	return crc, ok
}
