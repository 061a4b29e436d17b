package mirror

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/test/filescan"
)

// secret returns a text that compression leaves mostly as it is.
func secret() string { return rand.Text() + rand.Text() + rand.Text() + rand.Text() }

// holding returns the files under a folder that have any twelve letters of a text in a row.
func holding(t *testing.T, dir, text string) []string {
	t.Helper()
	return filescan.Find(t, dir, func(data []byte) bool {
		for at := 0; at+12 <= len(text); at++ {
			if bytes.Contains(data, []byte(text[at:at+12])) {
				return true
			}
		}
		return false
	})
}

// TestPurge: what was deleted or overwritten is in no file any more, and everything else is as it was.
func TestPurge(t *testing.T) {
	r := &registry{}
	s := r.define(1, "a", "id", "v")
	dir := t.TempDir()
	m, err := Open(Config{Dir: dir, Erasable: true}, r, slog.New(slog.DiscardHandler))
	must(t, err)
	defer func() { must(t, m.Close()) }()
	loadAll(t, m, s)
	must(t, m.EnsureIndexes(t.Context(), []Index{{OID: 1, Columns: []string{"v"}}}))
	deleted, overwritten, kept := secret(), secret(), secret()
	var changes []*event.Event
	for i := range 1000 {
		changes = append(changes, insert(s, 5, fmt.Sprint(i+10), rand.Text()))
	}
	commit(t, m, 10, append(changes, insert(s, 5, "1", deleted), insert(s, 5, "2", overwritten), insert(s, 5, "3", kept))...)
	must(t, m.Purge(t.Context(), 1))
	for _, text := range []string{deleted, overwritten, kept} {
		if len(holding(t, dir, text)) == 0 {
			t.Fatal("what is in the mirror is not found in its files")
		}
	}
	commit(t, m, 20, remove(s, 7, "1"), update(s, 7, "2", "new"))
	must(t, m.Purge(t.Context(), 1))
	for name, text := range map[string]string{"deleted": deleted, "overwritten": overwritten} {
		if files := holding(t, dir, text); len(files) > 0 {
			t.Errorf("the value that was %s is still in %v", name, files)
		}
	}
	if rows := dump(t, m, 1); len(rows) != 1002 || len(holding(t, dir, kept)) == 0 {
		t.Errorf("%d rows are left", len(rows))
	}
}

// TestRewrite replaces the values in a copy by others, and then restores them.
func TestRewrite(t *testing.T) {
	r := &registry{}
	s, other := r.define(1, "a", "id", "v"), r.define(2, "b", "id", "v")
	m := open(t, r)
	loadAll(t, m, s)
	loadAll(t, m, other)
	index := []Index{{OID: 1, Columns: []string{"v"}}, {OID: 2, Columns: []string{"v"}}}
	must(t, m.EnsureIndexes(t.Context(), index))
	clear := secret()
	var changes []*event.Event
	for i := range 3 * rewriteRows / 2 {
		changes = append(changes, insert(s, 5, fmt.Sprint(i), clear))
	}
	commit(t, m, 10, append(changes, insert(other, 5, "1", "x"))...)
	want := dump(t, m, 1)

	dir := filepath.Join(t.TempDir(), "copy")
	_, err := m.Checkpoint(t.Context(), dir)
	must(t, err)
	rewrite := func(value string) {
		c, err := Open(Config{Dir: dir, Erasable: true}, r, slog.New(slog.DiscardHandler))
		must(t, err)
		must(t, c.Rewrite(t.Context(), 1, func(rows []Entry) error {
			for i := range rows {
				rows[i].Row = rowOf(string(rows[i].Row.Column(0).Text), value)
			}
			return nil
		}))
		must(t, c.Purge(t.Context(), 1))
		if got := lookup(t, c, index[1], "x"); len(got) != 1 {
			t.Errorf("the index of another table has %q", got)
		}
		must(t, c.EnsureIndexes(t.Context(), index))
		if got := lookup(t, c, index[0], value); len(got) != len(changes) {
			t.Errorf("the index has %d rows of the new value", len(got))
		}
		if got := dump(t, c, 1); value == clear && !slices.Equal(got, want) {
			t.Error("the rows are not what they were")
		}
		must(t, c.Close())
	}
	rewrite("hidden")
	if files := holding(t, dir, clear); len(files) > 0 {
		t.Errorf("what was there is still in %v", files)
	}
	rewrite(clear)
	if got := dump(t, m, 1); !slices.Equal(got, want) {
		t.Error("the mirror has changed with its copy")
	}
}
