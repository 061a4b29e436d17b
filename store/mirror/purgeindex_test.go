package mirror

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
)

// An index has the values of its columns in its keys, and Pebble's manifest has the first and last key of each file.
func TestPurgeCoversDroppedIndexesAndTables(t *testing.T) {
	r := &registry{}
	s, gone := r.define(1, "a", "id", "v"), r.define(2, "b", "id", "v")
	m := open(t, r)
	loadAll(t, m, s)
	loadAll(t, m, gone)
	indexed, dropped := secret(), secret()
	var changes []*event.Event
	for i := range 500 {
		changes = append(changes, insert(s, 5, fmt.Sprint(i), rand.Text()+indexed), insert(gone, 5, fmt.Sprint(i), rand.Text()+dropped))
	}
	commit(t, m, 10, changes...)
	must(t, m.db.Flush())
	must(t, m.EnsureIndexes(t.Context(), []Index{{OID: 1, Columns: []string{"v"}}}))
	must(t, m.db.Flush()) // the index has a file of its own
	dir := filepath.Join(t.TempDir(), "copy")
	_, err := m.Checkpoint(t.Context(), dir)
	must(t, err)

	cfg, quiet := Config{Dir: dir, Erasable: true}, slog.New(slog.DiscardHandler)
	c, err := Open(cfg, r, quiet)
	must(t, err)
	must(t, c.DropTable(2))
	must(t, c.Rewrite(t.Context(), 1, func(rows []Entry) error {
		for i := range rows {
			rows[i].Row = rowOf(string(rows[i].Row.Column(0).Text), "hidden")
		}
		return nil
	}))
	must(t, c.Purge(t.Context(), 1))
	must(t, c.Close())
	c, err = Open(cfg, r, quiet)
	must(t, err)
	if rows := dump(t, c, 1); len(rows) != 500 {
		t.Errorf("%d rows are left", len(rows))
	}
	must(t, c.Close())
	for name, text := range map[string]string{"indexed value": indexed, "value of the dropped table": dropped} {
		if files := holding(t, dir, text); len(files) > 0 {
			t.Errorf("the %s is still in %v", name, files)
		}
	}
}

// In a large mirror, indexes are in other files than rows. Compacting the rows then leaves those files as they are.
func TestPurgeCoversADroppedIndexInAFileWithoutRows(t *testing.T) {
	r := &registry{}
	large, s := r.define(1, "a", "id", "v"), r.define(2, "b", "id", "v")
	dir := t.TempDir()
	m, err := Open(Config{Dir: dir, Erasable: true}, r, slog.New(slog.DiscardHandler))
	must(t, err)
	defer func() { must(t, m.Close()) }()
	loadAll(t, m, large)
	loadAll(t, m, s)
	value := secret()
	changes := []*event.Event{insert(s, 5, "1", value)}
	noise := make([]byte, 32<<10)
	for i := range 200 { // these rows fill several files between the indexes and the rows of s
		_, err := rand.Read(noise)
		must(t, err)
		changes = append(changes, insert(large, 5, fmt.Sprint(i), hex.EncodeToString(noise)))
	}
	commit(t, m, 10, changes...)
	must(t, m.db.Compact(t.Context(), []byte{0}, []byte{0xff}, false))
	must(t, m.EnsureIndexes(t.Context(), []Index{{OID: 2, Columns: []string{"v"}}}))
	before := m.db.NewSnapshot() // keeps the index's entries in the file that also has their deletion
	must(t, m.EnsureIndexes(t.Context(), nil))
	must(t, errors.Join(m.db.Flush(), before.Close()))

	must(t, m.Rewrite(t.Context(), 2, func(rows []Entry) error {
		rows[0].Row = rowOf("1", "hidden")
		return nil
	}))
	must(t, m.Purge(t.Context(), 2))
	for _, file := range holding(t, dir, value[:24]) {
		if !strings.HasPrefix(filepath.Base(file), "MANIFEST") { // which the next start replaces
			t.Errorf("the indexed value is still in %s", file)
		}
	}
}
