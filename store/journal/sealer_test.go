package journal_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
)

// mirrored is a Sealer that writes rows backwards behind the mark, and cannot read them once forgot is set.
type mirrored struct{ forgot bool }

func (m *mirrored) Seal(parts []journal.Part) ([]journal.Part, error) {
	sealed := append([]journal.Part{}, parts...)
	for i := range sealed {
		sealed[i].Events = append([]event.Event{}, parts[i].Events...)
		for k := range sealed[i].Events {
			if e := &sealed[i].Events[k]; e.After != nil {
				e.After = append([]byte(journal.SealedMark), backwards(e.After)...)
			}
		}
	}
	return sealed, nil
}

func (m *mirrored) Open(e *event.Event) error {
	if e.After = backwards(e.After[len(journal.SealedMark):]); m.forgot {
		e.After = row.New(row.Value{Kind: row.Erased})
	}
	return nil
}

func backwards(b []byte) (turned []byte) {
	for i := range b {
		turned = append(turned, b[len(b)-1-i])
	}
	return turned
}

// Events are sealed in the engine, but not in memory. Forget drops those in memory. Without a Sealer a sealed batch is
// refused, but it is not reported as damaged.
func TestSealer(t *testing.T) {
	dir := t.TempDir()
	engine := segmentLog(t, dir)
	sealer := &mirrored{}
	j, err := journal.Open(t.Context(), engine, journal.WithSealer(journal.Known, sealer), journal.Config{}, discard())
	if err != nil {
		t.Fatal(err)
	}
	const text = "a text that is long enough"
	part := journal.Transaction(1, 0)
	part.Events = []event.Event{{Op: event.Insert, Schema: journal.Orders, After: journal.Text("1", text, "2")}}
	offset, err := j.Append(t.Context(), []journal.Part{part})
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(part.Events[0].After), text) {
		t.Error("the event that was handed in has changed")
	}
	stored, err := j.Entry(t.Context(), offset.Sequence())
	if err != nil || bytes.Contains(stored, []byte(text)) {
		t.Errorf("the entry has the text, or cannot be read: %v", err)
	}
	read := func() string {
		b, err := j.Read(t.Context(), offset.Sequence())
		if err != nil {
			t.Fatal(err)
		}
		return string(b.Parts[0].Events[0].After)
	}
	if got := read(); !strings.Contains(got, text) {
		t.Errorf("from memory: %q", got)
	}
	if j.Forget(); !strings.Contains(read(), text) {
		t.Errorf("from the engine: %q", read())
	}
	if times, end := j.Forgotten(); times != 1 || end != offset {
		t.Errorf("forgotten %d times, up to %s", times, end)
	}
	batch, err := j.Read(t.Context(), offset.Sequence())
	if err != nil {
		t.Fatal(err)
	}
	ev := batch.Parts[0].Events[0]
	existing, later := ev, ev
	existing.Op, later.Offset = event.Existing, offset+1
	kept := []event.Event{existing, ev, later}
	if sealer.forgot = true; strings.Contains(read(), text) {
		t.Error("what cannot be opened any more is read")
	}
	if err := j.ReadAgain(t.Context(), kept); err != nil {
		t.Fatal(err)
	}
	for i, want := range []bool{true, false, true} {
		if got := strings.Contains(string(kept[i].After), text); got != want {
			t.Errorf("after ReadAgain, event %d has the text: %t", i, got)
		}
	}
	if err := j.Close(); err != nil {
		t.Fatal(err)
	}
	if j, err = journal.Open(t.Context(), segmentLog(t, dir), journal.Known, journal.Config{}, discard()); err != nil {
		t.Fatal(err)
	}
	defer j.Close()
	corrupt := new(journal.CorruptError)
	if _, err := j.Read(t.Context(), offset.Sequence()); !errors.Is(err, journal.ErrSealed) || errors.As(err, &corrupt) {
		t.Errorf("without a sealer: %v", err)
	}
}
