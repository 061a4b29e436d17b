package mirror

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/lanternist/lanternist/internal/keyvalue"
)

// Defaults of Config.
const (
	summaryFrom  = 1001
	summaryChunk = 1024
)

// Limits of summaries. Requests beyond them are dropped, and their groups are scanned.
const (
	summaryRequestsMax = 1024
	summaryGroupsMax   = 1 << 18 // of one spec; each takes about 100 bytes of memory
)

type summaryRequest struct {
	spec  *SummarySpec
	group string
}

func (r summaryRequest) same(other summaryRequest) bool {
	return r.group == other.group && r.spec.Signature == other.spec.Signature
}

// summaryQueue has the groups that wait for a summary. The first one is being filled.
type summaryQueue struct {
	mu       sync.Mutex
	requests []summaryRequest
	added    chan struct{} // has room for one signal
}

func (q *summaryQueue) add(r summaryRequest) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.requests) == summaryRequestsMax || slices.ContainsFunc(q.requests, r.same) {
		return
	}
	q.requests = append(q.requests, r)
	select {
	case q.added <- struct{}{}:
	default:
	}
}

func (q *summaryQueue) first() (summaryRequest, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.requests) == 0 {
		return summaryRequest{}, false
	}
	return q.requests[0], true
}

func (q *summaryQueue) removeIf(remove func(summaryRequest) bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.requests = slices.DeleteFunc(q.requests, remove)
}

func (q *summaryQueue) length() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.requests)
}

// RunSummaries fills the summaries that readers request, until ctx ends; it then returns nil. It must have returned
// before Close. Without it, or FillSummary, a mirror has no summaries.
func (m *Mirror) RunSummaries(ctx context.Context) error {
	for ctx.Err() == nil {
		more, err := m.FillSummary()
		if err != nil {
			return err
		}
		if !more {
			select {
			case <-m.summaries.queue.added:
			case <-ctx.Done():
			}
		}
	}
	return nil
}

// FillSummary adds one chunk of rows to the summary that was requested first, and reports whether work is left. It waits
// for a batch that has changed the table.
func (m *Mirror) FillSummary() (more bool, err error) {
	x := &m.summaries
	x.filling.Lock()
	defer x.filling.Unlock()
	r, ok := x.queue.first()
	if !ok {
		return false, nil
	}
	done := true
	if t := m.known(r.spec.Group.OID); t != nil {
		if done, err = m.fillChunk(t, r); err != nil {
			return true, fmt.Errorf("fill summary of table %d: %w", t.oid, err)
		}
	}
	if done {
		x.queue.removeIf(r.same)
	}
	return x.queue.length() > 0, nil
}

// fillChunk adds one chunk of rows to a summary, and reports whether the request is finished. It holds the table's
// lock, so the rows do not change until the summary covers them.
func (m *Mirror) fillChunk(t *table, r summaryRequest) (done bool, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.state.Complete { // loads do not maintain summaries
		return true, nil
	}
	kv := m.db.NewBatch()
	defer kv.Close()
	s := &t.stage
	s.begin(kv, &arena{})
	committed := false
	defer func() { s.end(committed) }()

	var g *summarizedGroup
	var last []byte
	if slices.ContainsFunc(t.summaries, func(set *summarySet) bool { return !t.finds(set) }) {
		err = s.dropSummaries() // the next chunk begins again
	} else if g = m.groupToFill(t, r); g == nil {
		return true, nil
	} else {
		last, done, err = s.fillGroup(g)
	}
	if err != nil {
		return false, err
	}
	if err := s.seal(); err != nil {
		return false, err
	}
	if err := kv.Commit(pebble.NoSync); err != nil {
		return false, err
	}
	if committed = true; g != nil {
		g.last = last
	}
	return done, nil
}

// groupToFill returns the group of a request, which may be new. It returns nil if the group has a filled summary, or
// cannot have one.
func (m *Mirror) groupToFill(t *table, r summaryRequest) *summarizedGroup {
	set := m.summaries.all()[r.spec.Signature]
	if set == nil {
		set = &summarySet{spec: r.spec, groups: map[string]*summarizedGroup{}}
		if !r.spec.ByKey {
			ix := m.find(m.declared.Load(), r.spec.Group)
			if ix == nil {
				return nil
			}
			set.index = ix.ID
		}
		m.summaries.lastID++
		set.id, set.evaluateOld, set.evaluateNew = m.summaries.lastID, r.spec.NewEvaluator(), r.spec.NewEvaluator()
		t.setSummaries(append(slices.Clip(t.summaries), set))
	}
	set.groupsMu.Lock()
	defer set.groupsMu.Unlock()
	g := set.groups[r.group]
	if g == nil && len(set.groups) < summaryGroupsMax {
		g = &summarizedGroup{set: set, values: r.group}
		set.groups[r.group] = g
	}
	if g == nil || g.filled {
		return nil
	}
	return g
}

// fillGroup stages the next rows of a group, in the order of their keys. It returns the key of the last one, and
// reports whether none is left.
func (s *stage) fillGroup(g *summarizedGroup) (last []byte, done bool, err error) {
	h, err := s.head(g)
	if err != nil {
		return nil, false, err
	}
	group, keyAt := spaceKey(spaceRow, s.t.oid, []byte(g.values)), prefixLen
	if g.set.index != 0 {
		group = spaceKey(spaceIndex, g.set.index, []byte(g.values))
		keyAt = len(group)
	}
	lower := group
	if g.last != nil {
		lower = slices.Concat(group[:keyAt], g.last, []byte{0})
	}
	it, err := s.m.db.Iterate(lower, appendAfter(nil, group))
	if err != nil {
		return nil, false, err
	}
	defer func() { err = closeWith(it, err) }()
	valid := it.First()
	for rows, size := 0, 0; valid && rows < s.m.cfg.SummaryChunk && size < chunkBytes; valid = it.Next() {
		last = append(last[:0], it.Key()[keyAt:]...)
		rec, err := s.rowAt(it, last, g.set.index != 0)
		if err != nil {
			return nil, false, err
		}
		share, err := s.share(g.set.evaluateNew, last, rec)
		if err != nil {
			return nil, false, err
		}
		if err := s.count(g, last, &share, 1); err != nil {
			return nil, false, err
		}
		rows, size = rows+1, size+len(rec.row)
	}
	h.filled = !valid
	return last, !valid, it.Error()
}

// rowAt returns the row with key k. The iterator is at that row or, if isEntry is true, at its index entry.
func (s *stage) rowAt(it keyvalue.Iterator, k []byte, isEntry bool) (stored, error) {
	if !isEntry {
		v, err := it.ValueAndErr()
		if err != nil {
			return stored{}, err
		}
		return decodeRecord(v)
	}
	rec, found, err := s.get(k)
	if err == nil && !found {
		err = fmt.Errorf("%w: an index has an entry for row %s, which does not exist", ErrCorrupt, printKey(k))
	}
	return rec, err
}
