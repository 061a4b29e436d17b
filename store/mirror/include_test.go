package mirror

import (
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/keyform"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

var (
	withNote = byCustomer.Including(row.Column{Name: "note"})
	withID   = byCustomer.Including(row.Column{Name: "id"})
)

// included returns the rows that LookupIncluded finds for a customer, with "?" for each value that they lack.
func included(t *testing.T, m *Mirror, ix Index, customer string) (rows []string) {
	t.Helper()
	s := snapshot(t, m)
	defer s.Close()
	must(t, s.LookupIncluded(ix, keyOf(customer), func(_ []byte, rec Record) error {
		rows = append(rows, strings.NewReplacer(unchanged, "?", null, "null").Replace(strings.Join(show(rec.Row), " ")))
		return nil
	}))
	return rows
}

func TestEntriesFollowTheirIncludedColumns(t *testing.T) {
	m, _, s := orders(t)
	long := strings.Repeat("x", excerptBytes)
	commit(t, m, 1, insert(s, 10, "1", "7", "a"), insert(s, 10, "2", "7", long))
	must(t, m.EnsureIndexes(t.Context(), []Index{withNote}))
	want(t, "a long value is read from its row", included(t, m, withNote, "7"), []string{"? ? a", "2 7 " + long})

	commit(t, m, 2, update(s, 20, "1", "7", long), update(s, 20, "2", "7", "b"), insert(s, 20, "3", "7", null))
	want(t, "changed values", included(t, m, withNote, "7"), []string{"1 7 " + long, "? ? b", "? ? null"})
	commit(t, m, 3, update(s, 30, "2", "8", unchanged), remove(s, 30, "1"))
	want(t, "a moved row", included(t, m, withNote, "8"), []string{"? ? b"})
	want(t, "another column is read from the row", included(t, m, withID, "8"), []string{"2 8 b"})
	want(t, "all columns", included(t, m, byCustomer, "8"), []string{"2 8 b"})
}

func TestAnIndexIncludesWhatAllViewsNeed(t *testing.T) {
	m, _, s := orders(t)
	commit(t, m, 1, insert(s, 10, "1", "7", "a"))
	ensure := func(indexes ...Index) (filled bool) {
		must(t, m.EnsureIndexes(t.Context(), indexes, func(uint32, int64, bool) {
			filled = true
			want(t, "during the fill", lookup(t, m, byCustomer, "7"), []string{`"1"`})
		}))
		if n := len(m.declared.Load().Indexes); n != 1 {
			t.Errorf("%d indexes are declared, want 1", n)
		}
		return filled
	}
	must(t, m.EnsureIndexes(t.Context(), []Index{withNote}))
	if !ensure(byCustomer, withNote, withID) {
		t.Error("the index is not filled for another column")
	}
	if ensure(withID) {
		t.Error("the index is filled for fewer columns")
	}
	must(t, m.RebuildIndex(t.Context(), withID))
	want(t, "both columns", included(t, m, withNote, "7"), []string{"1 ? a"})
}

func TestCheckIndexFindsAWrongExcerpt(t *testing.T) {
	m, _, s := orders(t)
	commit(t, m, 1, insert(s, 10, "1", "7", "a"))
	must(t, m.EnsureIndexes(t.Context(), []Index{withNote}))
	isRight := func() bool {
		snap := snapshot(t, m)
		defer snap.Close()
		right, err := snap.CheckIndex(t.Context(), withID.In(s))
		must(t, err)
		return right
	}
	if !isRight() {
		t.Error("a right index is reported as wrong")
	}
	wrong := appendExcerpt(nil, []bool{false, false, true}, stored{schema: s.ID, row: rowOf("1", "7", "b")})
	must(t, m.db.Set(spaceKey(spaceIndex, m.declared.Load().Indexes[0].ID, keyOf("7", "1")), wrong, nil))
	if isRight() {
		t.Error("a wrong excerpt is not found")
	}
}

// testdata/format4 has the rows of testdata/format2, and an index with an extended form.
func TestFormat4GetsIncludedColumnsAndLosesThemAgain(t *testing.T) {
	r, dir := &registry{}, t.TempDir()
	r.define(1, "orders", "id", "customer", "note")
	must(t, os.CopyFS(dir, os.DirFS("testdata/format4")))
	byEqualNote := Index{OID: 1, Columns: []string{"note"}, Forms: []keyform.Form{{Equal: sqlvalue.Lower}}}
	whole, excerpts := []string{"1 7 Gift", "3 7 null"}, []string{"? ? Gift", "? ? null"}
	for _, step := range []struct {
		plain  bool
		format byte
		rows   []string
	}{{true, 4, whole}, {false, formatVersion, excerpts}, {false, formatVersion, excerpts}, {true, formatVersion, whole}} {
		m, err := Open(Config{Dir: dir, PlainIndexes: step.plain}, r, slog.New(slog.DiscardHandler))
		must(t, err)
		if !m.Loaded(1) {
			t.Error("the table is not loaded")
		}
		want(t, "extended index", lookup(t, m, byEqualNote, "gift"), []string{`"1"`, `"2"`})
		must(t, m.EnsureIndexes(t.Context(), []Index{withNote, byEqualNote.Including(row.Column{Name: "id"})}))
		wantFormat(t, m, step.format)
		want(t, "rows", included(t, m, withNote, "7"), step.rows)
		must(t, m.Close())
	}
}

func TestALoadThatIsResumedFillsTheIndexesThatItsFilesLack(t *testing.T) {
	r, dir := &registry{}, t.TempDir()
	s := r.define(1, "orders", "id", "customer", "note")
	m := openAt(t, dir, r)
	m.cfg.bulkBytesMin = 1
	must(t, m.EnsureIndexes(t.Context(), []Index{withNote}))
	must(t, m.StartLoad(s, []LoadRange{{}}))
	bulk := m.Bulk(1, s, 5)
	must(t, bulk.Add(t.Context(), []row.Row{rowOf("1", "7", "a"), rowOf("2", "7", "b")}))
	must(t, bulk.Flush(t.Context()))
	bulk.Close()
	must(t, m.FinishRange(1, 0, 5, 2))
	if n := entries(t, m); n != 0 {
		t.Errorf("the files have %d entries", n)
	}
	// An interrupted filling has left the entry of a row that was deleted meanwhile.
	must(t, m.db.Set(spaceKey(spaceIndex, m.declared.Load().Indexes[0].ID, keyOf("7", "9")), nil, nil))
	must(t, m.Close())

	m = openAt(t, dir, r)
	defer func() { must(t, m.Close()) }()
	commit(t, m, 1, update(s, 10, "2", "7", "c"))
	must(t, m.FinishLoad(t.Context(), 1))
	want(t, "entries", included(t, m, withNote, "7"), []string{"? ? a", "? ? c"})
}
