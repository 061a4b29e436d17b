package vectors

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/test/embedtest"
	"github.com/lanternist/lanternist/test/filescan"
)

var products = Space{"products", "h1"}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, dir string) *Store {
	s := NewStore(dir, nil, slog.New(slog.DiscardHandler))
	t.Cleanup(func() { must(t, s.Close()) })
	return s
}

func put(t *testing.T, s *Store, p Space, at event.Offset, id, text string) {
	t.Helper()
	must(t, s.Update(p, at, []Entry{{id, DigestOf(text), embedtest.Vector(text, 16)}}))
}

// write reports whether a document that is written with a text gets a vector.
func write(t *testing.T, s *Store, p Space, at event.Offset, id, text string) bool {
	t.Helper()
	entries := []Entry{{ID: id, Digest: DigestOf(text)}}
	must(t, s.Update(p, at, entries))
	if got := entries[0].Values; got != nil && !slices.Equal(got, embedtest.Vector(text, 16)) {
		t.Fatalf("%s has the vector of another text than %q", id, text)
	}
	return entries[0].Values != nil
}

func TestUpdate(t *testing.T) {
	s := open(t, t.TempDir())
	put(t, s, products, 10, "1", "sofa")
	for i, step := range []struct {
		at   event.Offset
		text string
		want bool
	}{{11, "sofa", true}, {5, "lamp", false}, {5, "", false}, {12, "sofa", true}, {13, "lamp", false}, {14, "sofa", false}} {
		if got := write(t, s, products, step.at, "1", step.text); got != step.want {
			t.Errorf("step %d: got a vector: %t", i, got)
		}
	}
}

func TestErase(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "vectors")
	s := open(t, dir)
	spaces, err := s.Spaces()
	must(t, err)
	if must(t, s.Purge(t.Context(), nil)); spaces != nil || s.exists() {
		t.Fatal("the store was created without a write")
	}
	retired, other := Space{"products", "h0"}, Space{"brands", "h1"}
	put(t, s, products, 1, "1", "changed")
	put(t, s, products, 1, "2", "kept")
	put(t, s, products, 99, "3", "swept")
	put(t, s, retired, 1, "1", "retired")
	put(t, s, other, 1, "1", "other")
	must(t, s.db.Compact(t.Context(), allSpaces.From, allSpaces.To, false))
	if spaces, err = s.Spaces(); !slices.Equal(spaces, []Space{other, retired, products}) {
		t.Errorf("got %v, %v", spaces, err)
	}
	write(t, s, products, 2, "1", "new")
	must(t, s.Drop(retired))
	must(t, s.Sweep(t.Context(), products, 5, func(string) Digest { return DigestOf("kept") }))
	put(t, s, products, 4, "4", "late")
	must(t, s.Purge(t.Context(), []Space{other}))
	for text, want := range map[string]bool{"changed": false, "swept": false, "retired": false, "late": false, "kept": true, "other": true} {
		files := filescan.Find(t, dir, func(content []byte) bool {
			return bytes.Contains(content, appendVector(nil, embedtest.Vector(text, 16)))
		})
		if len(files) > 0 != want {
			t.Errorf("the vector of %q is in %q", text, files)
		}
	}
}

func TestUnusableStoreIsReplaced(t *testing.T) {
	overwrite := func(pattern string) func(*testing.T, *Store) {
		return func(t *testing.T, s *Store) {
			must(t, s.db.Flush())
			must(t, s.Close())
			files, _ := filepath.Glob(filepath.Join(s.dir, pattern))
			for _, file := range files {
				data, _ := os.ReadFile(file)
				must(t, os.WriteFile(file, bytes.Repeat([]byte{0x55}, len(data)), 0o600))
			}
		}
	}
	for name, damage := range map[string]func(*testing.T, *Store){
		"table": overwrite("*.sst"), "manifest": overwrite("MANIFEST-*"),
		"format": func(t *testing.T, s *Store) { must(t, s.db.Set([]byte(formatKey), []byte("2"), pebble.Sync)) },
	} {
		t.Run(name, func(t *testing.T) {
			s := open(t, t.TempDir())
			put(t, s, products, 1, "1", "sofa")
			damage(t, s)
			must(t, s.Close())
			if s = open(t, s.dir); write(t, s, products, 2, "1", "sofa") {
				t.Error("the store was not replaced")
			}
			if put(t, s, products, 3, "1", "sofa"); !write(t, s, products, 4, "1", "sofa") {
				t.Error("the new store keeps nothing")
			}
		})
	}
}
