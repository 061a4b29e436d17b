package envelopes_test

import (
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
)

var source = event.Source{SystemID: "7351234567890123456", Database: "shop"}

// column returns a column with a type of this class.
func column(name string, class row.Class) row.Column {
	return row.Column{Name: name, Type: row.Type{Name: fmt.Sprint("class ", class), Class: class, Mod: -1}}
}

// tables are the definitions that a journal's rows have.
type tables []*row.Schema

// Schema implements journal.Schemas.
func (t tables) Schema(id uint32) (*row.Schema, bool) {
	if id == 0 || int(id) > len(t) {
		return nil, false
	}
	return t[id-1], true
}

// table returns a definition, found by its place among the tables.
func table(id uint32, namespace, name string, columns ...row.Column) *row.Schema {
	return &row.Schema{ID: id, Version: 1, OID: 16000 + id, Namespace: namespace, Name: name, Key: []int{0}, Identity: 'd', Columns: columns}
}

// values returns a row: nil is null, "?" is not known.
func values(vs ...any) row.Row {
	var out []row.Value
	for _, v := range vs {
		switch v {
		case nil:
			out = append(out, row.Value{Kind: row.Null})
		case "?":
			out = append(out, row.Value{Kind: row.Unchanged})
		default:
			out = append(out, row.Value{Kind: row.Text, Text: fmt.Append(nil, v)})
		}
	}
	return row.New(out...)
}

func insert(s *row.Schema, vs ...any) event.Event {
	return event.Event{Op: event.Insert, Schema: s, After: values(vs...)}
}

func update(s *row.Schema, before, after []any) event.Event {
	return event.Event{Op: event.Update, Schema: s, Before: values(before...), BeforeComplete: true, After: values(after...)}
}

func deletion(s *row.Schema, vs ...any) event.Event {
	return event.Event{Op: event.Delete, Schema: s, Before: values(vs...), BeforeComplete: true}
}

func message(prefix, content string) event.Event {
	return event.Event{Op: event.Message, Prefix: prefix, Content: []byte(content)}
}

// transaction returns the n-th one.
func transaction(n int, events ...event.Event) journal.Part {
	for i := range events {
		events[i].Ordinal = uint32(i)
	}
	return journal.Part{
		XID: uint32(n), CommitLSN: pglogrepl.LSN(n * 1000), EndLSN: pglogrepl.LSN(n*1000 + 50),
		CommitTime: time.Date(2026, 3, 1, 12, 0, n, 0, time.UTC),
		Complete:   true, Events: events,
	}
}

func openJournal(t testing.TB, schemas tables) *journal.Journal {
	t.Helper()
	log := slog.New(slog.DiscardHandler)
	engine, err := segments.Open(t.TempDir(), segments.Config{}, log)
	if err != nil {
		t.Fatal(err)
	}
	j, err := journal.Open(t.Context(), engine, schemas, journal.Config{}, log)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := j.Close(); err != nil {
			t.Error(err)
		}
	})
	return j
}

// said appends batches of one part each and returns the envelopes of their events.
func said(t *testing.T, cfg envelopes.Config, schemas tables, parts ...journal.Part) []event.Envelope {
	t.Helper()
	j := openJournal(t, schemas)
	for _, p := range parts {
		if _, err := j.Append(t.Context(), []journal.Part{p}); err != nil {
			t.Fatal(err)
		}
	}
	translator, err := envelopes.New(cfg, source, j)
	if err != nil {
		t.Fatal(err)
	}
	return translated(t, translator, j)
}

// translated returns the envelopes of all events of the journal.
func translated(t *testing.T, translator *envelopes.Translator, j *journal.Journal) []event.Envelope {
	t.Helper()
	var envelopes []event.Envelope
	for at := j.First(); at <= j.Head().Offset.Sequence(); at++ {
		b, err := j.Read(t.Context(), at)
		if err != nil {
			t.Fatal(err)
		}
		for i := range b.Parts {
			for k := range b.Parts[i].Events {
				ev, before := &b.Parts[i].Events[k], len(envelopes)
				if envelopes, err = translator.Append(t.Context(), envelopes, ev); err != nil {
					t.Fatal(err)
				}
				for _, e := range envelopes[before:] {
					if !translator.Candidates(func(name string) bool { return name == e.Type }, false)(ev) {
						t.Errorf("Candidates skips %s", short(&e))
					}
				}
			}
		}
	}
	return envelopes
}

// short returns an envelope as text, without the fields that all events have.
func short(e *event.Envelope) string {
	return fmt.Sprintf("%s %s v%d %s %s %s %s|%s|%s", e.ID, e.Type, e.Version, e.Subject, e.Data, string(e.Metadata), e.CorrelationID, e.CausationID, e.TraceParent)
}

// compare compares envelopes with their short forms.
func compare(t *testing.T, got []event.Envelope, want ...string) {
	t.Helper()
	for i := range max(len(got), len(want)) {
		switch {
		case i >= len(got):
			t.Errorf("missing: %s", want[i])
		case i >= len(want):
			t.Errorf("too much: %s", short(&got[i]))
		case short(&got[i]) != want[i]:
			t.Errorf("event %d:\n got %s\nwant %s", i, short(&got[i]), want[i])
		}
	}
}
