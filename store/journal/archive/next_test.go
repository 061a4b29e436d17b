package archive

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
)

// replacedStore is the control store of a replaced leader.
type replacedStore struct{ control.Store }

func (replacedStore) Put(context.Context, string, []byte) error { return journal.ErrFenced }

func TestNextLeaderWritesTheStoredRange(t *testing.T) {
	w, ctx := newWorld(t, memoryStore(t), journal.Retention{}), t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	store, err := control.OpenPebble(t.TempDir(), quiet())
	must(err)
	defer func() { must(store.Close()) }()
	w.append(4, 1, 10)
	old := w.archiver(Config{Control: store})
	first, err := old.begin(ctx)
	must(err)
	old.Request()
	last, err := old.chooseLast(ctx, first) // the leader is paused before its upload
	must(err)

	w.append(4, 1, 10)
	w.archiveAll(Config{Control: store})
	want := []string{nameOf(w.archive.id, first, last), nameOf(w.archive.id, last+1, last+4)}
	old.archive = New(opened(w.store), w.archive.id, quiet())
	must(old.archive.Load(ctx))
	must(old.write(ctx, first, last))
	if got := w.names(); !slices.Equal(got, want) {
		t.Errorf("files %q, want %q", got, want)
	}

	w.append(1, 1, 10)
	replaced := w.archiver(Config{Control: replacedStore{store}})
	replaced.Request()
	if err := replaced.Run(ctx); !errors.Is(err, journal.ErrFenced) || len(w.names()) != len(want) {
		t.Errorf("Run of a replaced leader: %v; files %q", err, w.names())
	}
	must(store.Put(ctx, nextKey, []byte(`{"format":2}`)))
	if _, err := replaced.chooseLast(ctx, last+5); err == nil || !strings.Contains(err.Error(), "format 2") {
		t.Errorf("newer format: %v", err)
	}
}
