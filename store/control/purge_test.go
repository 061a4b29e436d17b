package control

import (
	"bytes"
	"crypto/rand"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
)

// TestPurge: what was replaced or deleted is in no file of the store any more.
func TestPurge(t *testing.T) {
	dir := t.TempDir()
	s, err := OpenPebble(dir, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}()
	texts := map[string][]byte{"deleted": []byte(rand.Text()), "replaced": []byte(rand.Text()), "kept": []byte(rand.Text())}
	for key, text := range texts {
		if err := s.Put(t.Context(), key, text); err != nil {
			t.Fatal(err)
		}
		if !holds(t, dir, text) {
			t.Fatalf("what was put is in no file")
		}
	}
	if err := s.Delete(t.Context(), "deleted"); err != nil {
		t.Fatal(err)
	}
	if err := s.Put(t.Context(), "replaced", nil); err != nil {
		t.Fatal(err)
	}
	if done, err := Purge(t.Context(), s); err != nil || !done {
		t.Fatalf("purged: %t, %v", done, err)
	}
	for key, text := range texts {
		if got := holds(t, dir, text); got != (key == "kept") {
			t.Errorf("the value that was %s is in a file: %t", key, got)
		}
	}
}

// holds reports whether any file of a folder has a text.
func holds(t *testing.T, dir string, text []byte) bool {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		data, err := os.ReadFile(file)
		if errors.Is(err, os.ErrNotExist) { // a compaction has moved its values
			return holds(t, dir, text)
		}
		if err != nil {
			t.Fatal(err)
		}
		if bytes.Contains(data, text) {
			return true
		}
	}
	return false
}
