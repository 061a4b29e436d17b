package stream

import (
	"context"
	"log/slog"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
)

type noTables struct{}

func (noTables) Schema(uint32) (*row.Schema, bool) { return nil, false }

// After a crash, the events of letters are read again. That can happen in the middle of a retry.
func TestRetryBesideRepeatedEventsEndsWithTheNewest(t *testing.T) {
	ctx, log := t.Context(), slog.New(slog.DiscardHandler)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	store, err := control.OpenPebble(t.TempDir(), log)
	check(err)
	defer store.Close()
	engine, err := segments.Open(t.TempDir(), segments.Config{}, log)
	check(err)
	parts := Parts{Control: store, Schemas: noTables{}}
	parts.Journal, err = journal.Open(ctx, engine, parts.Schemas, journal.Config{}, log)
	check(err)
	defer parts.Journal.Close()
	parts.Letters, err = deadletter.Open(ctx, store)
	check(err)
	_, err = parts.Journal.Append(ctx, []journal.Part{{
		Complete: true, XID: 1, CommitLSN: 100, EndLSN: 150,
		Events: []event.Event{{Op: event.Message, Prefix: "p"}, {Op: event.Message, Prefix: "p", Ordinal: 1}},
	}})
	check(err)
	events, err := NewReader(parts.Journal, Span{After: event.NewOffset(1, 0) - 1, Last: Forever}, Filter{}).Read(ctx, Bounds{})
	check(err)

	var p *Projector
	var got []uint32
	retry := &Retry{First: 1, Temporary: func(error) bool { return true }, Send: func(ctx context.Context, ev *event.Event) (err error) {
		if got = append(got, ev.Ordinal); len(got) == 2 {
			_, err = p.deliver(ctx, events)
		}
		return err
	}}
	p, err = New(Config{Name: "p", OnRefusal: Hold, MaxAttempts: 1, Retry: retry}, HandlerFunc(func(_ context.Context, some []event.Event) error {
		if got == nil {
			return sink.Permanentf("500")
		}
		got = append(got, some[0].Ordinal)
		return nil
	}), parts, log)
	check(err)
	_, err = p.deliver(ctx, events)
	check(err)
	_, err = p.retryDue(ctx)
	check(err)
	if !slices.Equal(got, []uint32{0, 1, 0, 1}) || parts.Letters.Count("p") > 0 {
		t.Errorf("%v have arrived, and %d letters are left", got, parts.Letters.Count("p"))
	}
}
