package keys

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var master = bytes.Repeat([]byte("m"), MasterBytes)

func open(t *testing.T, dir string) *Store {
	t.Helper()
	s, err := Open(Config{Dir: dir, Master: master, Cache: 8})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

func keyOf(t *testing.T, s *Store, name string) *Key {
	t.Helper()
	k, err := s.Of([]byte(name))
	if err == nil {
		err = s.Sync()
	}
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// TestKeysAreFoundAgain makes more keys than several tables hold, and looks for each in an open
// store and in the next one.
func TestKeysAreFoundAgain(t *testing.T) {
	const subjects = 12_000
	dir := t.TempDir()
	s := open(t, dir)
	refs, places, sealed := map[string]Ref{}, map[uint64]bool{}, map[string][]byte{}
	for i := range subjects {
		name := fmt.Sprint("customer ", i)
		k, err := s.Of([]byte(name))
		if err != nil {
			t.Fatal(err)
		}
		refs[name], sealed[name] = k.Ref, k.Seal(nil, nil, []byte(name), nil)
		places[k.Place] = true
	}
	if len(places) != subjects || len(s.tables) < 2 {
		t.Fatalf("%d subjects have %d places in %d tables", subjects, len(places), len(s.tables))
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	s = open(t, dir)
	for name, ref := range refs {
		k, found, err := s.Find(name)
		if err != nil || !found || k.Ref != ref {
			t.Fatalf("%s: %+v, %t, %v; want %+v", name, k, found, err, ref)
		}
		if k, err = s.Get(ref); err != nil {
			t.Fatal(err)
		}
		if text, err := k.Open(nil, nil, sealed[name], nil); err != nil || string(text) != name {
			t.Fatalf("%s opens as %q, %v", name, text, err)
		}
	}
}

// TestDestroyedKeyIsGoneFromTheDisk looks for the bytes of a key in all files.
func TestDestroyedKeyIsGoneFromTheDisk(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	k, other := keyOf(t, s, "customer 42"), keyOf(t, s, "customer 43")
	found, err := s.at(k.Ref)
	if err != nil {
		t.Fatal(err)
	}
	wrapped := bytes.Clone(found[slotData+12 : slotEnd])
	if holding(t, dir, wrapped) == "" {
		t.Fatal("the key is not on the disk")
	}
	if was, err := s.Destroy(k.Ref); err != nil || !was {
		t.Fatalf("destroyed: %t, %v", was, err)
	}
	if was, err := s.Destroy(k.Ref); err != nil || was {
		t.Fatalf("destroyed again: %t, %v", was, err)
	}
	if file := holding(t, dir, wrapped); file != "" {
		t.Fatalf("the key is still in %s", file)
	}
	for range 2 { // the second time after a restart
		if _, err := s.Get(k.Ref); !errors.Is(err, ErrErased) {
			t.Errorf("get a destroyed key: %v", err)
		}
		if _, err := s.Get(other.Ref); err != nil {
			t.Errorf("get another key: %v", err)
		}
		if _, found, err := s.Find("customer 42"); found || err != nil {
			t.Errorf("its subject has a key: %t, %v", found, err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		s = open(t, dir)
	}
	if again := keyOf(t, s, "customer 42"); again.Ref == k.Ref || again.Place == k.Place {
		t.Errorf("the new key is %+v, in the place of the one that was destroyed", again.Ref)
	}
}

// holding returns the file of a folder that has some bytes; "" for none.
func holding(t *testing.T, dir string, some []byte) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil || len(files) < 3 {
		t.Fatalf("%d files, %v", len(files), err)
	}
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if bytes.Contains(data, some) {
			return file
		}
	}
	return ""
}

// A key that is missing for any other reason than Destroy must not look as if it had been destroyed.
func TestMissingKeyIsNotErased(t *testing.T) {
	dir, older := t.TempDir(), t.TempDir()
	s := open(t, dir)
	keyOf(t, s, "customer 1")
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(older, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	s = open(t, dir)
	later := keyOf(t, s, "customer 2")
	old := open(t, older)
	if _, err := old.Get(later.Ref); !errors.Is(err, ErrLost) {
		t.Errorf("in an older copy: %v", err)
	}
	keyOf(t, old, "customer 2") // which may be in the same place
	if _, err := old.Get(later.Ref); !errors.Is(err, ErrLost) {
		t.Errorf("in an older copy that went on: %v", err)
	}
	if _, err := open(t, t.TempDir()).Get(later.Ref); !errors.Is(err, ErrLost) {
		t.Errorf("in a new folder: %v", err)
	}
}

func TestOpenRefuses(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	k := keyOf(t, s, "customer 1")
	if _, err := Open(Config{Dir: dir, Master: master}); !errors.Is(err, ErrLocked) {
		t.Errorf("while it is open: %v", err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(Config{Dir: dir, Master: bytes.Repeat([]byte("n"), MasterBytes)}); !errors.Is(err, ErrMaster) {
		t.Errorf("with another master key: %v", err)
	}
	if _, err := Open(Config{Dir: dir, Master: []byte("short")}); err == nil {
		t.Error("with a short master key it opens")
	}
	flip(t, tablePath(dir, 0), offset(k.Place)+60)
	s = open(t, dir)
	if _, err := s.Get(k.Ref); !errors.Is(err, ErrLost) {
		t.Errorf("get a damaged key: %v", err)
	}
	if _, err := s.Of([]byte("customer 1")); !errors.Is(err, ErrLost) {
		t.Errorf("the subject of a damaged key gets another one: %v", err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(filepath.Join(dir, "store")); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(Config{Dir: dir, Master: master}); !errors.Is(err, ErrLost) {
		t.Errorf("without its identity: %v", err)
	}
}

// flip changes one byte of a file.
func flip(t *testing.T, path string, at int64) {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	data[at] ^= 1
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
}
