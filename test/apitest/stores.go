package apitest

import (
	"log/slog"
	"path/filepath"
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
	"github.com/lanternist/lanternist/store/mirror"
)

// Stores are the real stores of a server, and the translator of its journal.
type Stores struct {
	Control    control.Store
	Registry   *schemas.Registry
	Letters    *deadletter.Store
	Journal    *journal.Journal
	Mirror     *mirror.Mirror
	Translator *envelopes.Translator
}

// OpenStores opens empty stores in a folder of the test, with declarations about events. The end of the test closes them.
func OpenStores(t *testing.T, declared envelopes.Config) (s Stores) {
	t.Helper()
	dir, quiet := t.TempDir(), slog.New(slog.DiscardHandler)
	store, err := control.OpenPebble(filepath.Join(dir, "control"), quiet)
	must(t, err)
	t.Cleanup(func() { must(t, store.Close()) })
	s.Control = store
	s.Registry, err = schemas.Open(t.Context(), store)
	must(t, err)
	s.Letters, err = deadletter.Open(t.Context(), store)
	must(t, err)
	engine, err := segments.Open(filepath.Join(dir, "journal"), segments.Config{}, quiet)
	must(t, err)
	s.Journal, err = journal.Open(t.Context(), engine, s.Registry, journal.Config{}, quiet)
	must(t, err)
	t.Cleanup(func() { must(t, s.Journal.Close()) })
	s.Mirror, err = mirror.Open(mirror.Config{Dir: filepath.Join(dir, "mirror")}, s.Registry, quiet)
	must(t, err)
	t.Cleanup(func() { must(t, s.Mirror.Close()) })
	s.Translator, err = envelopes.New(declared, event.Source{SystemID: "7301234567890123456", Database: "shop"}, s.Journal)
	must(t, err)
	return s
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
