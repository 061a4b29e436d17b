package mirror

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
)

// testTotal adds integers.
type testTotal struct{ sum int64 }

func (s *testTotal) Add(v []row.Value)        { s.sum += int64(len(v[0].Text)) }
func (s *testTotal) Subtract(v []row.Value)   { s.sum -= int64(len(v[0].Text)) }
func (s *testTotal) Append(dst []byte) []byte { return binary.AppendVarint(dst, s.sum) }

// firstRows is how many rows the order of a test's spec shows.
const firstRows = 3

// testSpec summarizes the last column: the sum of its lengths, its least values, and its distinct values.
func testSpec(column string, byKey bool) *SummarySpec {
	return &SummarySpec{
		Signature: column, Group: Index{OID: 1, Columns: []string{column}}, ByKey: byKey, Orders: []int{firstRows}, Distinct: 1,
		NewEvaluator: func() func(Record) Share {
			return func(rec Record) Share {
				v := rec.Row.Column(3)
				switch string(v.Text) {
				case "rejected":
					return Share{Verdict: RowRejected}
				case "failed":
					return Share{Verdict: RowFailed}
				}
				return Share{Addends: []row.Value{v}, SortKeys: [][]byte{append(slices.Clone(v.Text), 0)}, Distinct: []row.Value{v}}
			}
		},
		DecodeTotals: func(b []byte) (Totals, error) {
			sum, _ := binary.Varint(b)
			return &testTotal{sum}, nil
		},
	}
}

// summarized is a mirror with the table (shop, id, tag, value), whose key is (shop, id).
type summarized struct {
	*Mirror
	t            *testing.T
	cfg          Config
	registry     *registry
	schema       *row.Schema
	byShop       *SummarySpec
	byTag        *SummarySpec
	transactions int
}

func openSummarized(t *testing.T, cfg Config) *summarized {
	cfg.Dir, cfg.SummaryFrom = t.TempDir(), 1
	w := &summarized{t: t, cfg: cfg, registry: &registry{}, byShop: testSpec("shop", true), byTag: testSpec("tag", false)}
	w.schema = w.registry.define(1, "orders", "shop", "id", "tag", "value")
	w.schema.Key = []int{0, 1}
	w.open()
	t.Cleanup(func() { must(t, w.Close()) })
	loadAll(t, w.Mirror, w.schema)
	return w
}

func (w *summarized) open() {
	var err error
	w.Mirror, err = Open(w.cfg, w.registry, slog.New(slog.DiscardHandler))
	must(w.t, err)
}

func (w *summarized) index() { must(w.t, w.EnsureIndexes(w.t.Context(), []Index{w.byTag.Group})) }

func (w *summarized) put(shop string, id int, tag, value string) *event.Event {
	return update(w.schema, 0, shop, strconv.Itoa(id), tag, value)
}

func (w *summarized) delete(shop string, id int) *event.Event {
	return change(event.Delete, w.schema, 0, rowOf(shop, strconv.Itoa(id), null, null), nil)
}

func (w *summarized) apply(events ...*event.Event) {
	w.transactions++
	for _, ev := range events {
		ev.Transaction = &event.Transaction{CommitLSN: lsn(10 * w.transactions), EndLSN: lsn(10*w.transactions + 1)}
	}
	commit(w.t, w.Mirror, event.Offset(w.transactions), events...)
}

func (w *summarized) request(spec *SummarySpec, group string) {
	s := snapshot(w.t, w.Mirror)
	defer s.Close()
	s.NoteScan(spec, keyOf(group), 1)
}

func (w *summarized) fill(spec *SummarySpec, group string) {
	w.request(spec, group)
	for more := true; more; {
		var err error
		more, err = w.FillSummary()
		must(w.t, err)
	}
}

// check compares the summary of a group with its rows, and reports whether the snapshot has one.
func (w *summarized) check(s *Snapshot, spec *SummarySpec, group string) bool {
	w.t.Helper()
	got, err := s.Summary(spec, keyOf(group))
	must(w.t, err)
	if got == nil {
		return false
	}
	type sorted struct{ value, key string }
	var rows []sorted
	var total testTotal
	values := map[string]bool{}
	column := w.schema.Column(spec.Group.Columns[0])
	must(w.t, s.Scan(1, nil, func(key []byte, rec Record) error {
		r := show(rec.Row)
		if r[column] != group || r[3] == "rejected" {
			return nil
		}
		if r[3] == "failed" || len(r[3]) > summaryKeyMax {
			return errors.New("a group with a failed row has a summary")
		}
		rows, values[r[3]] = append(rows, sorted{r[3], string(key)}), true
		total.sum += int64(len(r[3]))
		return nil
	}))
	slices.SortStableFunc(rows, func(a, b sorted) int { return strings.Compare(a.value, b.value) })
	var keys [][]byte
	for _, r := range rows {
		keys = append(keys, []byte(r.key))
	}
	all, err := s.SummaryKeys(got, 0)
	must(w.t, err)
	have := []any{got.Accepted, got.Totals, got.Distinct[0], got.First[0], all}
	want := []any{int64(len(rows)), total.Append(nil), int64(len(values)), keys[:min(firstRows, len(keys))], keys}
	if !reflect.DeepEqual(have, want) {
		w.t.Fatalf("summary of %s %s is\n%v, want\n%v", spec.Signature, group, have, want)
	}
	return true
}

func (w *summarized) has(spec *SummarySpec, group string) bool {
	w.t.Helper()
	s := snapshot(w.t, w.Mirror)
	defer s.Close()
	return w.check(s, spec, group)
}

// storedKeys returns the number of keys that summaries have in the database.
func (w *summarized) storedKeys() (n int) {
	it, err := w.db.Iterate(nil, nil)
	must(w.t, err)
	for valid := it.SeekGE([]byte{byte(spaceSummary)}); valid && it.Key()[0] == byte(spaceSummary); valid = it.Next() {
		n++
	}
	must(w.t, it.Close())
	return n
}

// shopOf inserts rows whose values are in the order of their ids.
func (w *summarized) shopOf(shop string, rows int) {
	var events []*event.Event
	for id := range rows {
		events = append(events, w.put(shop, id, "a", fmt.Sprintf("%07d", id)))
	}
	w.apply(events...)
}

func TestSummariesFollowRandomChanges(t *testing.T) {
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := openSummarized(t, Config{SummaryChunk: 2 + 20*int(seed)})
			w.index()
			r := rand.New(rand.NewPCG(seed, 1))
			for range 250 {
				before := snapshot(t, w.Mirror)
				w.step(r)
				after := snapshot(t, w.Mirror)
				for _, spec := range []*SummarySpec{w.byShop, w.byTag} {
					if right, err := after.CheckSummaries(t.Context(), spec); !right || !w.isRight(w.byTag.Group) {
						t.Fatalf("false alarm for %s: %v", spec.Signature, err)
					}
					for _, group := range []string{"a", "b"} {
						w.check(before, spec, group)
						if !w.check(after, spec, group) {
							after.NoteScan(spec, keyOf(group), 1)
						}
					}
				}
				must(t, errors.Join(before.Close(), after.Close()))
			}
			if reads := w.SummaryStats().Reads; reads < 100 {
				t.Errorf("only %d summaries were read", reads)
			}
		})
	}
}

// step does one random thing.
func (w *summarized) step(r *rand.Rand) {
	switch n := r.IntN(100); {
	case n < 40:
		for range 1 + r.IntN(20) {
			_, err := w.FillSummary()
			must(w.t, err)
		}
	case n < 44:
		b := w.Begin()
		for _, ev := range w.randomChanges(r) {
			must(w.t, b.Apply(ev))
		}
		b.Discard()
	case n == 44:
		must(w.t, w.KeepSummaries([]*SummarySpec{w.byTag}))
	case n == 45:
		must(w.t, w.EnsureIndexes(w.t.Context(), nil))
		w.apply(w.randomChanges(r)...)
		w.index()
	case n < 50:
		must(w.t, w.db.Compact(w.t.Context(), []byte{0}, []byte{0xff}, false))
	default:
		w.apply(w.randomChanges(r)...)
	}
}

func (w *summarized) randomChanges(r *rand.Rand) (events []*event.Event) {
	pick := func(list ...string) string { return list[r.IntN(len(list))] }
	const ids = 120
	if r.IntN(8) == 0 { // more of the least rows than a head has
		s := snapshot(w.t, w.Mirror)
		defer s.Close()
		must(w.t, s.Scan(1, keyOf(pick("a", "b")), func(_ []byte, rec Record) error {
			if v := show(rec.Row); v[3] < "7" || v[3] == "failed" {
				events = append(events, change(event.Delete, w.schema, 0, rowOf(v[0], v[1], null, null), nil))
			}
			return nil
		}))
	}
	for range 1 + r.IntN(60) {
		ev := w.put(pick("a", "b"), r.IntN(ids), pick("a", "a", "b", null), strconv.Itoa(r.IntN(100)))
		switch n := r.IntN(2000); {
		case n == 0:
			ev = truncate(w.schema, 0)
		case n < 3:
			ev = w.put("a", 0, "a", "failed")
		case n < 100:
			ev = w.put("a", r.IntN(4), "b", "rejected")
		case n < 300:
			ev = w.delete(pick("a", "b"), r.IntN(ids))
		case n < 500:
			ev.Before = w.delete(pick("a", "b"), r.IntN(ids)).Before
			events = append(events, change(event.Delete, w.schema, 0, ev.After, nil)) // a row moves only to a free key
		case n < 1000:
			ev.Op = event.Insert
		}
		events = append(events, ev)
	}
	return events
}

func TestSummariesAreDeleted(t *testing.T) {
	for name, happen := range map[string]func(w *summarized){
		"truncate":      func(w *summarized) { w.apply(truncate(w.schema, 0)) },
		"new load":      func(w *summarized) { must(w.t, w.StartLoad(w.schema, nil)) },
		"dropped table": func(w *summarized) { must(w.t, w.DropTable(1)) },
		"unused":        func(w *summarized) { must(w.t, w.KeepSummaries(nil)) },
		"rewrite":       func(w *summarized) { must(w.t, w.Rewrite(w.t.Context(), 1, func([]Entry) error { return nil })) },
		"restart":       func(w *summarized) { must(w.t, w.Close()); w.open() },
		"no rows":       func(w *summarized) { w.apply(w.delete("a", 0), w.delete("a", 1)) },
	} {
		t.Run(name, func(t *testing.T) {
			w := openSummarized(t, Config{})
			w.shopOf("a", 2)
			w.fill(w.byShop, "a")
			if !w.has(w.byShop, "a") {
				t.Fatal("no summary was made")
			}
			happen(w)
			if w.has(w.byShop, "a") || w.storedKeys() > 0 || w.SummaryStats().Groups > 0 {
				t.Errorf("%d keys are left, and %+v", w.storedKeys(), w.SummaryStats())
			}
		})
	}
}

func TestSummariesNeedACompleteTable(t *testing.T) {
	w := openSummarized(t, Config{})
	must(t, w.StartLoad(w.schema, nil))
	w.shopOf("a", 2)
	if w.fill(w.byShop, "a"); w.storedKeys() > 0 {
		t.Error("a table that is loading has a summary")
	}
}

// Without an index, an insert does not read the row that it replaces, unless a summary covers it.
func TestSummaryOfARepeatedInsert(t *testing.T) {
	w := openSummarized(t, Config{})
	w.shopOf("a", 2)
	w.fill(w.byShop, "a")
	w.apply(insert(w.schema, 0, "a", "1", "a", "other"))
	if !w.has(w.byShop, "a") {
		t.Error("the summary is gone")
	}
}

func TestSummaryWithFailedRowsIsNotRead(t *testing.T) {
	w := openSummarized(t, Config{})
	w.shopOf("a", 2)
	w.fill(w.byShop, "a")
	for _, value := range []string{"failed", strings.Repeat("x", summaryKeyMax+1)} {
		w.apply(w.put("a", 7, "a", value))
		if w.has(w.byShop, "a") {
			t.Errorf("the summary is read with %.10s", value)
		}
		w.apply(w.delete("a", 7))
		if !w.has(w.byShop, "a") {
			t.Errorf("the summary is not read after %.10s", value)
		}
	}
}

func TestSummaryIsNotReadInThePast(t *testing.T) {
	w := openSummarized(t, Config{})
	w.shopOf("a", 2)
	w.fill(w.byShop, "a")
	ev := w.delete("a", 0)
	w.apply(ev)
	s := snapshot(t, w.Mirror)
	defer s.Close()
	past, err := s.Past([]uint32{1})
	must(t, err)
	must(t, past.Undo(ev))
	if w.check(past.Snapshot, w.byShop, "a") {
		t.Error("the past has a summary")
	}
}

func TestSummaryRequestsAreBounded(t *testing.T) {
	w := openSummarized(t, Config{})
	for i := range 3 * summaryRequestsMax {
		w.request(w.byShop, strconv.Itoa(i/2))
	}
	if stats := w.SummaryStats(); stats.Waiting != summaryRequestsMax || stats.LongScans != 3*summaryRequestsMax {
		t.Errorf("%+v", stats)
	}
}

func TestSummariesAreFilledBesideBatches(t *testing.T) {
	w := openSummarized(t, Config{SummaryChunk: 2})
	w.index()
	w.shopOf("a", 200)
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- w.RunSummaries(ctx) }()
	defer func() { stop(); must(t, <-ended) }()
	w.request(w.byTag, "a")
	for i := 0; !w.has(w.byTag, "a"); i++ {
		w.apply(w.put("a", i*37%200, "a", strconv.Itoa(i)), w.delete("a", i*53%200))
	}
}

func TestSummaryPassesNoMoreKeysAsMinimaAreDeleted(t *testing.T) {
	const rows, part = 10_000, 1000
	w := openSummarized(t, Config{})
	w.shopOf("a", rows+100)
	w.fill(w.byShop, "a")
	var passed []uint64
	for id := range rows {
		w.apply(w.delete("a", id))
		if (id+1)%part == 0 {
			passed = append(passed, w.SummaryStats().Passed)
		}
	}
	n := len(passed)
	if first, last := passed[0], passed[n-1]-passed[n-2]; first == 0 || first > 2*part || last > 2*first {
		t.Errorf("the first %d deletions passed %d keys, and the last ones %d", part, first, last)
	}
	if !w.has(w.byShop, "a") {
		t.Error("the summary is gone")
	}
}

func TestSummaryCostsTheSameForEachSize(t *testing.T) {
	type cost struct {
		writes uint32
		passed uint64
	}
	costAt := func(rows int) cost {
		w := openSummarized(t, Config{})
		w.shopOf("a", rows)
		w.fill(w.byShop, "a")
		b := w.Begin()
		defer b.Discard()
		must(t, b.Apply(insert(w.schema, 99, "a", "1000000", "a", "0")))
		must(t, b.last.sealSummaries())
		return cost{b.kv.Count(), w.SummaryStats().Passed}
	}
	if small, large := costAt(200), costAt(20_000); small != large || small.writes != 4 { // row, entry, value and head
		t.Errorf("one more row costs %+v in a small group, and %+v in a large one", small, large)
	}
}

func TestSummariesCostOtherGroupsNoAllocation(t *testing.T) {
	w := openSummarized(t, Config{})
	w.index()
	w.shopOf("a", 2)
	w.fill(w.byShop, "a")
	w.fill(w.byTag, "a")
	s := snapshot(t, w.Mirror)
	defer s.Close()
	b := w.Begin()
	defer b.Discard()
	key, group, rec := keyOf("b", "1"), keyOf("b"), stored{schema: w.schema.ID, row: rowOf("b", "1", "b", "v")}
	if n := testing.AllocsPerRun(100, func() {
		_, err := s.Summary(w.byShop, group)
		must(t, err)
		must(t, b.stage(1).summarize(key, rec, rec))
	}); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

// spread writes the rows, and then the summary of shop a, to files.
func (w *summarized) spread() {
	must(w.t, w.db.Compact(w.t.Context(), []byte{0}, []byte{0xff}, false))
	w.fill(w.byShop, "a")
	must(w.t, w.db.Flush())
}

func (w *summarized) wantNowhere(dir, value string) {
	w.t.Helper()
	for _, file := range holding(w.t, dir, value[:24]) {
		if !strings.HasPrefix(filepath.Base(file), "MANIFEST") { // which the next start replaces
			w.t.Errorf("the value is still in %s", file)
		}
	}
}

func TestSummariesKeepNoErasedValue(t *testing.T) {
	w := openSummarized(t, Config{Erasable: true})
	value := secret()
	w.apply(w.put("a", 1, "a", value), w.put("a", 2, "a", "other"))
	w.spread()
	w.apply(w.delete("a", 1))
	must(t, w.Purge(t.Context(), 1))
	w.wantNowhere(w.cfg.Dir, value)
	if !w.has(w.byShop, "a") {
		t.Error("the summary is gone")
	}
}

// In a large mirror, summaries are in other files than rows. Compacting the rows then leaves those files as they are.
func TestPurgeCoversSummariesInAFileWithoutRows(t *testing.T) {
	w := openSummarized(t, Config{Erasable: true})
	large := w.registry.define(2, "large", "id", "v")
	loadAll(t, w.Mirror, large)
	value := secret()
	events := []*event.Event{w.put("a", 1, "a", value)}
	noise := make([]byte, 32<<10)
	random := rand.NewChaCha8([32]byte{})
	for i := range 200 { // these rows fill several files between the row and its summary
		_, err := random.Read(noise)
		must(t, err)
		events = append(events, insert(large, 0, strconv.Itoa(i), hex.EncodeToString(noise)))
	}
	w.apply(events...)
	must(t, w.db.Compact(t.Context(), []byte{0}, []byte{0xff}, false))
	w.fill(w.byShop, "a")
	before := w.db.NewSnapshot() // keeps the summary in the file that also has its deletion
	must(t, errors.Join(w.KeepSummaries(nil), w.db.Flush(), before.Close()))
	must(t, w.Rewrite(t.Context(), 1, func(rows []Entry) error {
		rows[0].Row = rowOf("a", "1", "a", "hidden")
		return nil
	}))
	must(t, w.Purge(t.Context(), 1))
	w.wantNowhere(w.cfg.Dir, value)
}

func TestSummariesLeaveNothingInASealedCopy(t *testing.T) {
	w := openSummarized(t, Config{})
	value := secret()
	w.apply(w.put("a", 1, "a", value))
	w.spread()
	dir := filepath.Join(t.TempDir(), "copy")
	_, err := w.Checkpoint(t.Context(), dir)
	must(t, err)
	c, err := Open(Config{Dir: dir, Erasable: true}, w.registry, slog.New(slog.DiscardHandler))
	must(t, err)
	must(t, c.Rewrite(t.Context(), 1, func(rows []Entry) error {
		rows[0].Row = rowOf("a", "1", "a", "hidden")
		return nil
	}))
	must(t, errors.Join(c.Purge(t.Context(), 1), c.Close()))
	w.wantNowhere(dir, value)
}

func TestSummarizedGroupsAreBounded(t *testing.T) {
	w := openSummarized(t, Config{})
	w.shopOf("a", 2)
	w.shopOf("b", 2)
	table := w.known(w.byShop.Group.OID)
	for i := range 262_144 - 1 {
		w.groupToFill(table, summaryRequest{w.byShop, strconv.Itoa(i)})
	}
	w.fill(w.byShop, "a")
	w.fill(w.byShop, "b")
	if last, further := w.has(w.byShop, "a"), w.has(w.byShop, "b"); !last || further {
		t.Errorf("the last group has a summary: %t; a further one: %t", last, further)
	}
}
