package sinktest

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// Restorable is an empty store of the view that View returns, in a sink that can go back.
type Restorable struct {
	Store sink.Store
	// Reads has each way of reading the document "1". They return its body.
	Reads map[string]func(context.Context) ([]byte, error)
	// Save returns a function that puts the present state of the sink back.
	Save func() (restore func())
}

// RunRestores tests that a store notices when its sink returns to an earlier state.
func RunRestores(t *testing.T, open func(t *testing.T, view *views.View) Restorable) {
	for name, run := range map[string]func(*testing.T, Restorable){
		"a read notices":                func(t *testing.T, s Restorable) { lostLastWrite(t, s); s.refuses(t) },
		"a write notices":               writeNotices,
		"a checkpoint notices":          checkpointNotices,
		"more writes of an older term":  olderSession,
		"a generation with that number": sameNumber,
	} {
		t.Run(name, func(t *testing.T) { run(t, open(t, View(t))) })
	}
}

// begin stores a term, as a runner does before it opens a generation.
func (s Restorable) begin(t *testing.T, term uint64) Sink {
	t.Helper()
	return holder(t, Sink{Store: s.Store}, term)
}

func versionOf(version event.Offset) views.Document { return Order(1, "7", fmt.Sprint(version)) }

// advance writes the document and a checkpoint.
func advance(t *testing.T, g sink.Generation, version event.Offset) {
	t.Helper()
	put(t, g, version, versionOf(version))
	must(t, g.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: version}))
}

func (s Restorable) shows(ctx context.Context, t *testing.T, version event.Offset) {
	t.Helper()
	for name, read := range s.Reads {
		if body, err := read(ctx); err != nil || string(body) != string(versionOf(version).Body) {
			t.Errorf("%s: %s, %v; want version %d", name, body, err, version)
		}
	}
}

func (s Restorable) refuses(t *testing.T) {
	t.Helper()
	for name, read := range s.Reads {
		if body, err := read(t.Context()); !errors.Is(err, query.ErrUnavailable) {
			t.Errorf("%s: %s, %v; want a refusal", name, body, err)
		}
	}
}

func wantLost(t *testing.T, what string, err error) {
	t.Helper()
	if !errors.Is(err, sink.ErrLost) {
		t.Errorf("%s: %v, want %v", what, err, sink.ErrLost)
	}
}

// lostLastWrite puts back a state that has the last checkpoint, at 1, but not the write after it.
func lostLastWrite(t *testing.T, s Restorable) sink.Generation {
	t.Helper()
	g := promoted(t, s.begin(t, 1), 1)
	advance(t, g, 1)
	restore := s.Save()
	put(t, g, 2, versionOf(2))
	s.shows(t.Context(), t, 2)
	restore()
	return g
}

func writeNotices(t *testing.T, s Restorable) {
	g := lostLastWrite(t, s)
	var err error
	for i := 0; i < 64 && err == nil; i++ { // one of them has the slot of the lost write
		err = write(t, g, 3, Order(2, "7", "later"))
	}
	wantLost(t, "write", err)
	s.refuses(t)

	g = opened(t, s.begin(t, 2), 1)
	wantCheckpoint(t, g, 1)
	s.refuses(t)
	s.shows(query.Leniently(t.Context()), t, 1)
	advance(t, g, 3)
	s.shows(t.Context(), t, 3)
}

func checkpointNotices(t *testing.T, s Restorable) {
	g := lostLastWrite(t, s)
	wantLost(t, "save checkpoint", g.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: 2}))
	wantCheckpoint(t, opened(t, s.begin(t, 2), 1), 1)
}

// olderSession tests the restore of a copy from an earlier session that counted more writes than the present one.
func olderSession(t *testing.T, s Restorable) {
	g := promoted(t, s.begin(t, 1), 1)
	advance(t, g, 1)
	first := s.Save()
	for range 40 {
		put(t, g, 2, versionOf(2))
	}
	second := s.Save()
	first()
	g = opened(t, s.begin(t, 2), 1)
	advance(t, g, 3)
	s.shows(t.Context(), t, 3)
	second()
	s.refuses(t)
	_, _, err := g.Checkpoint(t.Context())
	wantLost(t, "checkpoint", err)
}

// sameNumber empties the sink, and later puts back the generation that it had before.
func sameNumber(t *testing.T, s Restorable) {
	empty := s.Save()
	advance(t, promoted(t, s.begin(t, 1), 1), 1)
	earlier := s.Save()
	empty()
	second := s.begin(t, 2)
	g := created(t, second, 1)
	advance(t, g, 2)
	must(t, s.Store.Promote(t.Context(), 1))
	s.shows(t.Context(), t, 2)
	earlier()
	s.refuses(t)
	wantLost(t, "write", write(t, g, 3, versionOf(3)))

	g = opened(t, s.begin(t, 3), 1)
	wantCheckpoint(t, g, 1)
	s.refuses(t)
	advance(t, g, 3)
	s.shows(t.Context(), t, 3)
}

// FirstOfLookup returns a read for Restorable.Reads that uses the view's lookup.
func FirstOfLookup(view *views.View, lookUp func(ctx context.Context, lookup, value, after string, limit int) (query.Page, error)) func(context.Context) ([]byte, error) {
	return func(ctx context.Context) ([]byte, error) {
		page, err := lookUp(ctx, view.Cache().Lookups[0].Name(), "7", "", 1)
		if len(page.Documents) == 0 {
			return nil, err
		}
		return page.Documents[0].Body, err
	}
}

// FirstOfSearch returns a read for Restorable.Reads that searches after all writes.
func FirstOfSearch(search func(context.Context, query.Query) (*query.Result, error)) func(context.Context) ([]byte, error) {
	return func(ctx context.Context) ([]byte, error) {
		result, err := search(ctx, query.Query{After: 100, Filters: []query.Filter{{Field: "id", Values: []string{"1"}}}})
		if err != nil || len(result.Hits) == 0 {
			return nil, err
		}
		return result.Hits[0].Source, nil
	}
}
