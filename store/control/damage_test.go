package control_test

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/test/faults"
)

// TestFaultControlStoreDamaged damages each file of a store in several ways: overwritten in the middle, cut in
// half, emptied, removed. Then Open or a read must report the damage, or the store must be as it was. It must
// never have another content.
func TestFaultControlStoreDamaged(t *testing.T) {
	result := faults.Cause(t, faults.Fault{
		ID: "control-store-damaged", Area: "Journal",
		Fault:   "bytes of the control store's files change, or a file is cut or removed, while the daemon is down",
		Promise: "the start refuses, or the read of what is damaged does; no position, letter or schema version is taken for another or silently forgotten",
		Answer:  "put the folder back from a copy, or do as `lanternist run` says: `rm -r data/journal data/mirror data/control`, then `lanternist run`",
	})
	ways := map[string]func(path string, content []byte) error{
		"overwritten": func(path string, content []byte) error {
			for i := len(content) / 3; i < len(content)/3+max(1, len(content)/4) && i < len(content); i++ {
				content[i] ^= 0x5a
			}
			return os.WriteFile(path, content, 0o600)
		},
		"cut":     func(path string, content []byte) error { return os.WriteFile(path, content[:len(content)/2], 0o600) },
		"emptied": func(path string, _ []byte) error { return os.WriteFile(path, nil, 0o600) },
		"removed": func(path string, _ []byte) error { return os.Remove(path) },
	}
	intact := filepath.Join(t.TempDir(), "intact")
	if err := work(t.Context(), intact, vfs.Default, func(int) {}); err != nil {
		t.Fatal(err)
	}
	for range 2 { // so that the values are no longer in a log, from which they could be restored
		if _, err := everything(t, intact); err != nil {
			t.Fatal(err)
		}
	}
	names, err := os.ReadDir(intact)
	if err != nil {
		t.Fatal(err)
	}
	refused, unharmed := 0, 0
	for way, damage := range ways {
		for _, name := range names {
			dir := filepath.Join(t.TempDir(), "control")
			if err := os.CopyFS(dir, os.DirFS(intact)); err != nil {
				t.Fatal(err)
			}
			file := filepath.Join(dir, name.Name())
			content, err := os.ReadFile(file)
			if err != nil || len(content) == 0 && way != "removed" { // some files only have a name
				continue
			}
			if err := damage(file, content); err != nil {
				t.Fatal(err)
			}
			switch got, err := everything(t, dir); {
			case errors.Is(err, control.ErrDamaged):
				refused++
				if !strings.Contains(err.Error(), "control") {
					t.Errorf("the error does not say what is damaged: %v", err)
				}
			case err != nil:
				t.Logf("%s %s: refused, but not as damaged: %v", name.Name(), way, err)
				refused++
			case sameState(got, stateAfter(writes)):
				unharmed++
			default:
				t.Errorf("%s %s: the store holds %d keys, and not what was written", name.Name(), way, len(got))
			}
		}
	}
	if refused < 4 {
		t.Errorf("only %d damaged stores were refused", refused)
	}
	result.Notef("%d damaged stores refused, %d unharmed", refused, unharmed)
}

// everything returns what a store holds.
func everything(t *testing.T, dir string) (map[string]string, error) {
	t.Helper()
	s, err := control.OpenPebble(dir, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, err
	}
	defer s.Close()
	got := map[string]string{}
	err = s.List(t.Context(), "", func(key string, value []byte) error { got[key] = string(value); return nil })
	return got, err
}
