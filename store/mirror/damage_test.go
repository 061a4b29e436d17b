package mirror

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// TestMirrorWithoutOneOfItsFiles removes each file of a closed mirror in turn. Open must then report damage, or return
// the mirror as it was. It must never create a new mirror over the files that are left.
func TestMirrorWithoutOneOfItsFiles(t *testing.T) {
	r := &registry{}
	s := r.define(1, "orders", "id", "customer", "note")
	dir := filepath.Join(t.TempDir(), "mirror")
	reopen := func(dir string) (*Mirror, error) { return Open(Config{Dir: dir}, r, slog.New(slog.DiscardHandler)) }
	m, err := reopen(dir)
	must(t, err)
	loadAll(t, m, s)
	commit(t, m, 1, insert(s, 10, "1", "7", "x"))
	want := dump(t, m, 1)
	must(t, m.Close())
	for range 2 { // so that the rows are no longer in a log, from which they could be restored
		m, err = reopen(dir)
		must(t, err)
		must(t, m.Close())
	}
	files, err := os.ReadDir(dir)
	must(t, err)
	refused := 0
	for _, file := range files {
		if file.IsDir() {
			continue
		}
		copied := filepath.Join(t.TempDir(), "mirror")
		must(t, os.CopyFS(copied, os.DirFS(dir)))
		must(t, os.Remove(filepath.Join(copied, file.Name())))
		m, err := reopen(copied)
		if errors.Is(err, ErrDamaged) {
			refused++
			continue
		}
		if err != nil {
			t.Errorf("without %s: %v", file.Name(), err)
			continue
		}
		if got := dump(t, m, 1); !slices.Equal(got, want) {
			t.Errorf("without %s the table has %q, want %q", file.Name(), got, want)
		}
		must(t, m.Close())
	}
	if refused < 4 { // the markers, the manifest, a table
		t.Errorf("only %d of %d were missed", refused, len(files))
	}
}
