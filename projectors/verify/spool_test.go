package verify

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"os"
	"slices"
	"strconv"
	"testing"
)

const secret = "ada@example.com"

// fill adds entries in a scattered order, and returns how often each key was added.
func fill(t *testing.T, s *spool) map[string]int {
	t.Helper()
	t.Cleanup(func() { s.Close() })
	added := map[string]int{}
	for i := range 3000 {
		key := strconv.Itoa(i * 7919 % 2003)
		added[key]++
		if err := s.Add(key, []byte(secret+key)); err != nil {
			t.Fatal(err)
		}
	}
	return added
}

func TestEntriesAreSorted(t *testing.T) {
	for _, memory := range []int64{1, 10_000, 1 << 30} {
		s := newSpool(spoolBounds{Memory: memory, File: 1 << 30})
		added := fill(t, s)
		for range 2 {
			r, err := s.Read()
			if err != nil {
				t.Fatal(err)
			}
			for _, key := range slices.Sorted(maps.Keys(added)) {
				e, _ := r.Peek()
				if n, err := r.Skip(key); err != nil || n != added[key] || string(e.Value) != secret+key {
					t.Fatalf("memory %d, key %s: %d entries like %q, %v; want %d", memory, key, n, e, err, added[key])
				}
			}
			if e, ok := r.Peek(); ok {
				t.Errorf("memory %d: %q is left", memory, e)
			}
		}
	}
}

func TestFileRevealsNothing(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	s := newSpool(spoolBounds{Memory: 10_000, File: 1 << 30})
	fill(t, s)
	if files, err := os.ReadDir(dir); err != nil || len(files) > 0 {
		t.Errorf("the directory has %v, %v", files, err)
	}
	stored, err := io.ReadAll(io.NewSectionReader(s.file, 0, s.size))
	if err != nil || len(stored) == 0 || bytes.Contains(stored, []byte(secret)) {
		t.Errorf("the file has %d bytes, and clear text or an error: %v", len(stored), err)
	}
}

func TestFileIsLimited(t *testing.T) {
	s := newSpool(spoolBounds{Memory: 1, File: 10})
	defer s.Close()
	if err := s.Add("key", []byte(secret)); !errors.Is(err, errSpoolFull) {
		t.Errorf("got %v", err)
	}
}
