package mirror

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// Computed indexes of the table orders.
var (
	byLowerNote = Index{OID: 1, Columns: []string{"note"}, Forms: []keyform.Form{{Lower: true}}}
	byElement   = Index{OID: 1, Columns: []string{"note"}, Forms: []keyform.Form{{Elements: true}}}
	byPrefix    = Index{OID: 1, Columns: []string{"note"}, Forms: []keyform.Form{{Step: 1}}}
)

// keysIn returns the keys of the rows that have encoded values in an index.
func keysIn(t *testing.T, s *Snapshot, ix Index, values []byte) (keys []string) {
	t.Helper()
	must(t, s.Lookup(ix, values, func(key []byte, _ Record) error {
		keys = append(keys, string(row.SplitKey(key)[0]))
		return nil
	}))
	return keys
}

func openAt(t *testing.T, dir string, r *registry) *Mirror {
	t.Helper()
	m, err := Open(Config{Dir: dir, Erasable: true}, r, slog.New(slog.DiscardHandler))
	must(t, err)
	return m
}

func wantFormat(t *testing.T, m *Mirror, format byte) {
	t.Helper()
	if got, err := m.meta(metaFormat); err != nil || len(got) != 1 || got[0] != format {
		t.Errorf("format %v, %v; want %d", got, err, format)
	}
}

func TestIndexesDifferByTheirForms(t *testing.T) {
	plain := Index{OID: 1, Columns: []string{"note"}}
	all := []Index{plain, byLowerNote, byElement, byPrefix, {OID: 1, Columns: []string{"note"}, Nulls: true}}
	for i, a := range all {
		for k, b := range all {
			if same := i == k; a.Equal(b) != same || (a.Compare(b) == 0) != same || (a.String() == b.String()) != same || a.Compare(b) != -b.Compare(a) {
				t.Errorf("%v and %v: equal %t, order %d", a, b, a.Equal(b), a.Compare(b))
			}
		}
	}
	if cast := (Index{OID: 1, Columns: []string{"note"}, Forms: []keyform.Form{{Text: true}}}); !cast.Equal(plain) || cast.Computed() {
		t.Error("text() does not use the plain index")
	}
}

func TestInvalidIndexesAreRefused(t *testing.T) {
	m, _, _ := orders(t)
	for _, ix := range []Index{
		{OID: 1, Columns: []string{"note", "id"}, Forms: byLowerNote.Forms},
		{OID: 1, Columns: []string{"note", "id"}, Forms: []keyform.Form{{Step: 1}, {Elements: true}}},
		{OID: 1, Columns: []string{"note"}, Forms: byElement.Forms, Nulls: true},
	} {
		if err := m.EnsureIndexes(t.Context(), []Index{ix}); err == nil {
			t.Errorf("%v was declared", ix)
		}
	}
}

func TestComputedIndexesFollowChangesAndThePast(t *testing.T) {
	m, _, s := orders(t)
	nullable := Index{OID: 1, Columns: []string{"customer"}, Nulls: true}
	commit(t, m, 1, insert(s, 10, "1", null, "{a,b,a}"), insert(s, 10, "2", "", "{b,NULL}"), insert(s, 10, "3", "7", null))
	must(t, m.EnsureIndexes(t.Context(), []Index{byElement, nullable}))
	state := func(snap *Snapshot) []string {
		return []string{fmt.Sprint(
			keysIn(t, snap, byElement, keyOf("a")), keysIn(t, snap, byElement, keyOf("b")), keysIn(t, snap, byElement, keyOf("c")),
			keysIn(t, snap, nullable, row.AppendNullPart(nil)), keysIn(t, snap, nullable, keyOf("")))}
	}
	events := []*event.Event{
		update(s, 20, "1", "", "{c,b}"), rekey(s, 30, "2", "4", null, unchanged), remove(s, 40, "1"), insert(s, 50, "2", "7", "{a}"),
	}
	states := []string{"[1] [1 2] [] [1] [2]", "[] [1 2] [1] [] [1 2]", "[] [1 4] [1] [4] [1]", "[] [4] [] [4] []", "[2] [4] [] [4] []"}
	for i, ev := range events {
		commit(t, m, event.Offset(i+2), ev)
		snap := snapshot(t, m)
		want(t, fmt.Sprint("after change ", i), state(snap), states[i+1:i+2])
		must(t, snap.Close())
	}
	snap := snapshot(t, m)
	defer snap.Close()
	past, err := snap.Past([]uint32{1})
	must(t, err)
	for i, event := range slices.Backward(events) {
		must(t, past.Undo(event))
		want(t, fmt.Sprint("before change ", i), state(snap), states[i:i+1])
	}
}

func TestBulkWritesComputedEntries(t *testing.T) {
	m, s := loadingOrders(t)
	m.cfg.bulkBytesMin = 1
	must(t, m.EnsureIndexes(t.Context(), []Index{byElement, byLowerNote}))
	bulk := m.Bulk(1, s, 50)
	defer bulk.Close()
	must(t, bulk.Add(t.Context(), rows(rowOf("1", "7", "{A,b,b}"), rowOf("2", "7", "{b}"), rowOf("3", "7", null))))
	must(t, bulk.Flush(t.Context()))
	if n := bulk.Spent().OneByOne; n > 0 {
		t.Fatalf("%d rows were not written to files", n)
	}
	want(t, "element", lookup(t, m, byElement, "b"), []string{`"1"`, `"2"`})
	want(t, "lower case", lookup(t, m, byLowerNote, "{a,b,b}"), []string{`"1"`})
	if n := entries(t, m); n != 5 {
		t.Errorf("%d entries, want 5", n)
	}
}

func TestARowWithTooManyValuesHasOneEntryAndIsFound(t *testing.T) {
	m, _, s := orders(t)
	must(t, m.EnsureIndexes(t.Context(), []Index{byPrefix}))
	tail := strings.Repeat("x", keyform.MaxPrefixes)
	commit(t, m, 1, insert(s, 10, "1", "7", "a"+tail), insert(s, 10, "2", "7", "a"), insert(s, 10, "3", "7", "b"+tail),
		insert(s, 10, "4", "7", "a"+tail))
	if n := entries(t, m); n != 4 {
		t.Errorf("%d entries, want 4", n)
	}
	want(t, "short prefix", lookup(t, m, byPrefix, "a"), []string{`"1"`, `"2"`, `"4"`})
	want(t, "long prefix", lookup(t, m, byPrefix, "b"+tail), []string{`"3"`})
	snap := snapshot(t, m)
	defer snap.Close()
	for most := 1; most <= 3; most++ {
		n := 0
		must(t, snap.LookupKeys(byPrefix, keyOf("a"), func([]byte) error {
			if n++; n >= most {
				return ErrStop
			}
			return nil
		}))
		if n != most {
			t.Errorf("%d rows were visited, want %d", n, most)
		}
	}
	commit(t, m, 2, update(s, 20, "1", "7", "b"), update(s, 20, "2", "7", "b"+tail), remove(s, 20, "4"))
	want(t, "after changes", lookup(t, m, byPrefix, "b"), []string{`"1"`, `"2"`, `"3"`})
	if n := entries(t, m); n != 3 {
		t.Errorf("%d entries, want 3", n)
	}
}

// testdata/format2 was written by release 5451cac. It has three orders and the index byCustomer.
func TestFormat2OpensAndTakesComputedIndexes(t *testing.T) {
	r, dir := &registry{}, t.TempDir()
	r.define(1, "orders", "id", "customer", "note")
	must(t, os.CopyFS(dir, os.DirFS("testdata/format2")))
	m := openAt(t, dir, r)
	defer func() { must(t, m.Close()) }()
	must(t, m.EnsureIndexes(t.Context(), []Index{byCustomer}, func(uint32, int64, bool) { t.Error("the index is built again") }))
	if !m.Loaded(1) {
		t.Error("the table is not loaded")
	}
	want(t, "stored index", lookup(t, m, byCustomer, "7"), []string{`"1"`, `"3"`})
	must(t, m.EnsureIndexes(t.Context(), []Index{byCustomer, {OID: 1, Columns: []string{"note"}}}))
	wantFormat(t, m, formatVersion)

	must(t, m.EnsureIndexes(t.Context(), []Index{byCustomer, byLowerNote}))
	copyDir := filepath.Join(t.TempDir(), "copy")
	_, err := m.Checkpoint(t.Context(), copyDir)
	must(t, err)
	copied := openAt(t, copyDir, r)
	defer func() { must(t, copied.Close()) }()
	wantFormat(t, copied, formatVersion)
	want(t, "index of the copy", lookup(t, copied, byLowerNote, "gift"), []string{`"1"`, `"2"`})

	byEqualNote := Index{OID: 1, Columns: []string{"note"}, Forms: []keyform.Form{{Equal: sqlvalue.Lower}}}
	must(t, m.EnsureIndexes(t.Context(), []Index{byLowerNote, byEqualNote}))
	must(t, m.Close())
	m = openAt(t, dir, r)
	want(t, "extended index", lookup(t, m, byEqualNote, "gift"), []string{`"1"`, `"2"`})

	byCasedNote := Index{OID: 1, Columns: []string{"note"}, Forms: []keyform.Form{{Lower: true, Casing: sqlvalue.ASCIICasing}}}
	must(t, m.EnsureIndexes(t.Context(), []Index{byCasedNote, byEqualNote}))
	must(t, m.Close())
	m = openAt(t, dir, r)
	want(t, "index with a casing", lookup(t, m, byCasedNote, "gift"), []string{`"1"`, `"2"`})
	must(t, m.EnsureIndexes(t.Context(), []Index{byLowerNote}))

	must(t, m.EnsureIndexes(t.Context(), []Index{byCustomer}))
	wantFormat(t, m, formatVersion)
}

func TestAnIndexOfOtherRulesIsBuiltAgain(t *testing.T) {
	r, dir := &registry{}, t.TempDir()
	s := r.define(1, "orders", "id", "customer", "note")
	m := openAt(t, dir, r)
	defer func() { must(t, m.Close()) }()
	restartWith := func(old, rules string) {
		stored, err := m.meta(metaIndexes)
		must(t, err)
		must(t, m.db.Set(metaKey(metaIndexes), []byte(strings.Replace(string(stored), old, rules, 1)), pebble.Sync))
		must(t, m.Close())
		m = openAt(t, dir, r)
	}
	wantNoIndex := func() {
		t.Helper()
		snap := snapshot(t, m)
		defer snap.Close()
		if err := snap.LookupKeys(byLowerNote, keyOf("c"), nil); !errors.Is(err, ErrNoIndex) {
			t.Fatalf("got %v, want %v", err, ErrNoIndex)
		}
	}
	loadAll(t, m, s)
	must(t, m.EnsureIndexes(t.Context(), []Index{byLowerNote}))
	commit(t, m, 1, insert(s, 10, "1", "7", "A"))
	restartWith("", "")
	want(t, "same rules", lookup(t, m, byLowerNote, "a"), []string{`"1"`})

	restartWith(byLowerNote.rules(), "Unicode 1.0")
	wantNoIndex()
	commit(t, m, 2, update(s, 20, "1", "7", "B"))
	restartWith("Unicode 1.0", byLowerNote.rules()) // the index has missed a change
	wantNoIndex()
	must(t, m.EnsureIndexes(t.Context(), []Index{byLowerNote}))
	want(t, "built again", append(lookup(t, m, byLowerNote, "a"), lookup(t, m, byLowerNote, "b")...), []string{`"1"`})
}

func TestPurgeCoversComputedIndexes(t *testing.T) {
	r, dir := &registry{}, t.TempDir()
	s := r.define(1, "orders", "id", "customer", "note")
	m := openAt(t, dir, r)
	loadAll(t, m, s)
	must(t, m.EnsureIndexes(t.Context(), []Index{byLowerNote}))
	value := secret()
	commit(t, m, 1, insert(s, 10, "1", "7", value))
	must(t, m.db.Flush())
	if len(holding(t, dir, strings.ToLower(value))) == 0 {
		t.Fatal("no file has the computed value")
	}
	commit(t, m, 2, update(s, 20, "1", "7", "anonymous"))
	must(t, m.Purge(t.Context(), 1))
	must(t, m.Close())
	must(t, openAt(t, dir, r).Close()) // replaces the manifest
	if files := holding(t, dir, strings.ToLower(value)); len(files) > 0 {
		t.Errorf("the computed value is still in %v", files)
	}
}
