package mirror

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"github.com/lanternist/lanternist/internal/row"
)

// SummarySpec describes what a summary keeps of a large group of rows: totals, first rows and numbers of distinct
// values. Summaries are exact in every snapshot that has them, but a reader must always be able to scan instead. A spec
// is immutable.
type SummarySpec struct {
	// Signature identifies the spec. Specs with equal signatures must be interchangeable, because they share summaries.
	Signature string
	// Group has the columns whose values name a group. It must be an index of the mirror, unless ByKey is set.
	Group Index
	// ByKey means that the columns are the first ones of the table's key.
	ByKey bool
	// Orders has, for each order, how many of its first rows readers need: at least 1.
	Orders []int
	// Distinct is the number of fields whose distinct values are counted.
	Distinct int
	// NewEvaluator returns a function that computes the share of a row. The result must depend on the row alone, and
	// stay valid until the function's next call. The function is not called concurrently.
	NewEvaluator func() func(Record) Share
	// DecodeTotals is the inverse of Totals.Append. Without bytes, it returns the totals of no rows.
	DecodeTotals func([]byte) (Totals, error)
}

// Totals are the counts and sums of a summary.
type Totals interface {
	// Add adds the addends of a row.
	Add(addends []row.Value)
	// Subtract undoes Add, and keeps nothing of the addends.
	Subtract(addends []row.Value)
	// Append appends the stored form.
	Append(dst []byte) []byte
}

// Verdict is the result of evaluating a row for a summary: accepted, rejected or failed.
type Verdict uint8

// The verdicts.
const (
	RowAccepted Verdict = iota
	RowRejected         // a filter excludes it
	RowFailed           // its share cannot be computed, so readers must scan its group
)

// Share is what one row contributes to a summary. Only an accepted row has more than a verdict.
type Share struct {
	Verdict Verdict
	Addends []row.Value
	// SortKeys has a key for each order; an empty one leaves the row out. No key of an order may be a prefix of another.
	SortKeys [][]byte
	// Distinct has a value for each field. Those without a text are not counted.
	Distinct []row.Value
}

// Summary is the summary of one group in a snapshot.
type Summary struct {
	Accepted int64      // rows
	Totals   []byte     // see SummarySpec.DecodeTotals
	First    [][][]byte // for each order, the keys of the first rows, up to the number in SummarySpec.Orders
	Distinct []int64    // for each field

	prefix []byte // of the group's keys
	head   head
}

// SummaryStats describes the summaries of a mirror. Its counters begin at Open.
type SummaryStats struct {
	Groups    int    // that have a summary, or are getting one
	Waiting   int    // requests
	Reads     uint64 // that a summary has answered
	LongScans uint64 // of groups with at least Config.SummaryFrom rows
	// Passed counts the keys, including deleted ones, that were stepped over to find the next first rows.
	Passed uint64
}

// summaries is the state of all summaries in memory.
type summaries struct {
	// bySignature is replaced under registering, by the holder of the mu of the table whose specs change.
	bySignature atomic.Pointer[map[string]*summarySet]
	registering sync.Mutex

	filling sync.Mutex // held while a chunk is filled or specs are dropped; locked before a table's mu
	lastID  uint32     // guarded by filling
	queue   summaryQueue

	reads, longScans, passed atomic.Uint64
}

// summarySet has the summaries of one spec. Its table's mu guards it.
type summarySet struct {
	spec  *SummarySpec
	id    uint32 // names its keyspace, and is not used again before the next Open
	index uint32 // number of the index that finds its groups; 0 if they are found by key

	evaluateOld, evaluateNew func(Record) Share

	groupsMu sync.RWMutex // also held to change groups or their filled field, so readers need no table lock
	groups   map[string]*summarizedGroup
}

// summarizedGroup is a group that has a summary. The progress of its filling is kept only in memory, because it is a
// row's key, which may have to be erased.
type summarizedGroup struct {
	set    *summarySet
	values string
	filled bool
	last   []byte // until it is filled: the key of the last row that the summary covers; nil before the first
}

func (x *summaries) all() map[string]*summarySet {
	if all := x.bySignature.Load(); all != nil {
		return *all
	}
	return nil
}

// setSummaries replaces the table's sets. The caller holds mu.
func (t *table) setSummaries(sets []*summarySet) {
	x := &t.stage.m.summaries
	x.registering.Lock()
	defer x.registering.Unlock()
	next := map[string]*summarySet{}
	maps.Copy(next, x.all())
	for _, set := range t.summaries {
		delete(next, set.spec.Signature)
	}
	for _, set := range sets {
		next[set.spec.Signature] = set
	}
	t.summaries = sets
	x.bySignature.Store(&next)
}

// filled returns the set of a spec if it has a filled summary of the group, or nil.
func (x *summaries) filled(spec *SummarySpec, group []byte) *summarySet {
	set := x.all()[spec.Signature]
	if set == nil {
		return nil
	}
	set.groupsMu.RLock()
	defer set.groupsMu.RUnlock()
	if g := set.groups[string(group)]; g == nil || !g.filled {
		return nil
	}
	return set
}

// Summary returns the summary of the group with these values (row.AppendColumns). It returns nil if the snapshot has
// none that is filled and without failed rows, and always for a Past. The caller then scans the group, and calls
// NoteScan.
func (s *Snapshot) Summary(spec *SummarySpec, group []byte) (*Summary, error) {
	if s.undone != nil {
		return nil, nil
	}
	set := s.m.summaries.filled(spec, group)
	if set == nil {
		return nil, nil
	}
	prefix := set.prefix(group)
	h, err := readHead(s.db, spec, prefix)
	if err != nil {
		return nil, fmt.Errorf("read summary of table %d: %w", spec.Group.OID, err)
	}
	if !h.filled || h.failed > 0 {
		return nil, nil
	}
	if overflows, err := s.overflows(set); overflows || err != nil {
		return nil, err
	}
	s.m.summaries.reads.Add(1)
	sum := &Summary{Accepted: h.accepted, Totals: h.totals, Distinct: h.distinct, First: make([][][]byte, len(h.orders)), prefix: prefix, head: h}
	for i, o := range h.orders {
		for _, entry := range o.first[:min(len(o.first), spec.Orders[i])] {
			sum.First[i] = append(sum.First[i], keyOfEntry(entry))
		}
	}
	return sum, nil
}

// overflows reports whether the index of a set has a row with too many values. No summary covers such a row, and it may
// belong to any group.
func (s *Snapshot) overflows(set *summarySet) (found bool, err error) {
	if !set.spec.Group.Several() {
		return false, nil
	}
	lower := spaceKey(spaceIndex, set.index, []byte(overflow))
	err = s.visit(set.spec.Group.OID, lower, appendAfter(nil, lower), func(_, _ []byte) error {
		found = true
		return ErrStop
	})
	return found, err
}

// SummaryKeys returns the keys of all rows in one order of a summary of this snapshot. Use it only if they are few.
func (s *Snapshot) SummaryKeys(sum *Summary, order int) ([][]byte, error) {
	o := sum.head.orders[order]
	entries := slices.Clone(o.first)
	if rest := int(o.count) - len(entries); rest > 0 {
		more, err := s.m.entriesAfter(s.db, orderPrefix(sum.prefix, order), entries[len(entries)-1], rest, nil)
		if err != nil {
			return nil, fmt.Errorf("read order of a summary: %w", err)
		}
		entries = append(entries, more...)
	}
	for i, entry := range entries {
		entries[i] = keyOfEntry(entry)
	}
	return entries, nil
}

// NoteScan records the number of rows that the caller has read of a group. After a long scan, it requests a summary (see
// RunSummaries). spec is nil if the caller cannot use one. NoteScan does not block.
func (s *Snapshot) NoteScan(spec *SummarySpec, group []byte, rows int) {
	if !s.IsLongScan(rows) {
		return
	}
	x := &s.m.summaries
	x.longScans.Add(1)
	if spec != nil && s.m.cfg.SummaryFrom > 0 && x.filled(spec, group) == nil {
		x.queue.add(summaryRequest{spec, string(group)})
	}
}

// IsLongScan reports whether NoteScan treats a scan of this number of rows as long.
func (s *Snapshot) IsLongScan(rows int) bool {
	from := s.m.cfg.SummaryFrom
	if from < 0 {
		from = summaryFrom
	}
	return rows >= from && s.undone == nil
}

// SummaryStats returns the state of the summaries. It does not wait for a batch.
func (m *Mirror) SummaryStats() SummaryStats {
	x := &m.summaries
	stats := SummaryStats{Waiting: x.queue.length(), Reads: x.reads.Load(), LongScans: x.longScans.Load(), Passed: x.passed.Load()}
	for _, set := range x.all() {
		set.groupsMu.RLock()
		stats.Groups += len(set.groups)
		set.groupsMu.RUnlock()
	}
	return stats
}

// KeepSummaries deletes the summaries and requests of all other specs. A later scan may request them again. If there is
// something to delete, KeepSummaries waits for the current batch.
func (m *Mirror) KeepSummaries(specs []*SummarySpec) error {
	wanted := map[string]bool{}
	for _, spec := range specs {
		wanted[spec.Signature] = true
	}
	x := &m.summaries
	x.filling.Lock()
	defer x.filling.Unlock()
	x.queue.removeIf(func(r summaryRequest) bool { return !wanted[r.spec.Signature] })
	for signature, set := range x.all() {
		if wanted[signature] {
			continue
		}
		if err := m.dropSet(set); err != nil {
			return fmt.Errorf("delete unused summaries of table %d: %w", set.spec.Group.OID, err)
		}
	}
	return nil
}

func (m *Mirror) dropSet(set *summarySet) error {
	t := m.table(set.spec.Group.OID)
	t.mu.Lock()
	defer t.mu.Unlock()
	lower := set.prefix(nil)
	if err := m.db.DeleteRange(lower, appendAfter(nil, lower), pebble.NoSync); err != nil {
		return err
	}
	t.setSummaries(slices.DeleteFunc(slices.Clone(t.summaries), func(other *summarySet) bool { return other == set }))
	return nil
}

// DropSummaries deletes all summaries of a table. Later scans request them again. It waits for the current batch.
func (m *Mirror) DropSummaries(oid uint32) error {
	m.writer.Lock()
	defer m.writer.Unlock()
	if err := m.dropSummaries(oid); err != nil {
		return fmt.Errorf("delete summaries of table %d: %w", oid, err)
	}
	return nil
}

// dropSummaries deletes all summaries of a table. The caller holds writer.
func (m *Mirror) dropSummaries(oid uint32) error {
	t := m.known(oid)
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.summaries) == 0 {
		return nil
	}
	lower, upper := bounds(spaceSummary, oid)
	if err := m.db.DeleteRange(lower, upper, pebble.NoSync); err != nil {
		return err
	}
	t.setSummaries(nil)
	return nil
}

// dropStoredSummaries deletes the summaries of an earlier process. Their specs are not known, so no batch would
// maintain them.
func (m *Mirror) dropStoredSummaries() error {
	return m.emptyRange([]byte{byte(spaceSummary)}, []byte{byte(spaceSummary) + 1})
}
