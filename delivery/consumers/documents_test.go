package consumers

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/testplan"
)

var ledgerTable = &row.Schema{Namespace: "views", Name: "_v_lanternist_ledger", Key: []int{0}, Columns: make([]row.Column, 5)}

// database is a sink with its ledger.
type database struct {
	documents map[string][]byte
	entries   map[string]entry
}

func (d database) clone() database { return database{maps.Clone(d.documents), maps.Clone(d.entries)} }

// model is a deployment whose journal lags behind its database.
type model struct {
	now, recorded database
	unrecorded    []event.Event
	backlog       []event.Event // of the consumer
	head          event.Offset
	projected     event.Offset
	writes        int
	full          bool
	resent        int
}

func newModel() (*model, *DocumentFeed) {
	m := &model{now: database{map[string][]byte{}, map[string]entry{}}}
	m.recorded = m.now.clone()
	return m, &DocumentFeed{
		View: "v", Table: ledgerTable, State: m, Resend: func(context.Context) error { m.resent++; return nil },
		Selects: func(e *event.Envelope) (bool, error) { return !strings.Contains(string(e.Data), "draft"), nil },
	}
}

func (e entry) row() row.Row {
	var values []row.Value
	for _, text := range []string{e.id, e.checksum, strconv.Itoa(e.bytes), e.created, strconv.Itoa(e.revision)} {
		values = append(values, row.Value{Kind: row.Text, Text: []byte(text)})
	}
	return row.New(values...)
}

// write stores a document, or removes it if the text is empty.
func (m *model) write(id, text string) {
	m.writes++
	e, exists := m.now.entries[id]
	ev := event.Event{Op: event.Update, Schema: ledgerTable, Before: e.row(), Transaction: &event.Transaction{}}
	switch {
	case text == string(m.now.documents[id]) && !e.isWithdrawn():
		return
	case text == "":
		ev.Op = event.Delete
		delete(m.now.documents, id)
		delete(m.now.entries, id)
	default:
		if !exists {
			ev.Op, ev.Before, e = event.Insert, nil, entry{id: id, created: strconv.Itoa(m.writes)}
		}
		e.checksum, e.revision = checksum([]byte(text)), e.revision+1
		ev.After, m.now.documents[id], m.now.entries[id] = e.row(), []byte(text), e
	}
	m.unrecorded = append(m.unrecorded, ev)
}

// withdraw makes a stored document a dead letter.
func (m *model) withdraw(id string) {
	e := m.now.entries[id]
	if e.checksum == "" {
		return
	}
	ev := event.Event{Op: event.Update, Schema: ledgerTable, Before: e.row(), Transaction: &event.Transaction{}}
	e.checksum, e.revision = "", e.revision+1
	ev.After, m.now.documents[id], m.now.entries[id] = e.row(), nil, e
	m.unrecorded = append(m.unrecorded, ev)
}

func (m *model) record() {
	for _, ev := range m.unrecorded {
		m.head++
		ev.Offset = m.head
		e := entryAfter(&ev)
		if stale, ok := m.recorded.entries[e.id]; ok {
			ev.Before = stale.row()
		}
		if m.recorded.entries[e.id] = e; ev.Op == event.Delete {
			delete(m.recorded.entries, e.id)
		}
		m.backlog = append(m.backlog, ev)
	}
	m.unrecorded, m.recorded.documents = nil, maps.Clone(m.now.documents)
}

// compare records what the journal has missed of some documents.
func (m *model) compare(ids ...string) {
	m.record()
	for _, id := range ids {
		was, is := m.recorded.entries[id], m.now.entries[id]
		ev := event.Event{Op: event.Update, Schema: ledgerTable, After: is.row(), Transaction: &event.Transaction{Recovered: true}}
		switch {
		case was == is:
			continue
		case was == entry{}:
			ev.Op = event.Insert
		case is == entry{}:
			ev.Op, ev.Before, ev.After = event.Delete, was.row(), nil
		}
		m.unrecorded = append(m.unrecorded, ev)
	}
	m.record()
	m.projected = m.head
}

func (m *model) Recorded(_ context.Context, _ event.Offset, ids []string) ([]row.Row, error) {
	rows := make([]row.Row, len(ids))
	for i, id := range ids {
		if e, ok := m.recorded.entries[id]; ok {
			rows[i] = e.row()
		}
	}
	return rows, nil
}

func (m *model) Documents(context.Context, []string) (map[string][]byte, error) {
	return m.now.documents, nil
}
func (m *model) Correct(context.Context, []string) error { return nil }
func (m *model) Projected() event.Offset                 { return m.projected }
func (m *model) IsJournalFull(context.Context) bool      { return m.full }

// deliver applies up to n events to a copy, and returns how many were sent.
func (m *model) deliver(t *testing.T, f *DocumentFeed, n int, to map[string]string) (sent int) {
	t.Helper()
	results, err := f.Complete(t.Context(), m.backlog[:min(n, len(m.backlog))])
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range results {
		if errors.Is(r.Err, ErrLaterNotice) {
			break
		}
		if m.backlog = m.backlog[1:]; r.Envelope == nil {
			continue
		}
		var data struct {
			ID       string
			Document json.RawMessage
		}
		if err := json.Unmarshal(r.Envelope.Data, &data); err != nil {
			t.Fatal(err)
		}
		if to[data.ID] = string(data.Document); r.Envelope.Type == "v.removed" {
			delete(to, data.ID)
		}
		sent++
	}
	return sent
}

// Documents have few states, so they often return to an earlier one.
func TestCopyEqualsSelectedDocuments(t *testing.T) {
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	for round := range 6000 {
		m, f := newModel()
		got, states := map[string]string{}, []string{"1", "2", `"draft"`, ""}[:3+round%2]
		for range random.IntN(200) {
			switch n := random.IntN(10); {
			case n < 5:
				m.write(strconv.Itoa(random.IntN(2)), states[random.IntN(len(states))])
			case n < 7:
				m.record()
			case n < 9:
				m.deliver(t, f, 1+random.IntN(3), got)
			case round%6 < 2: // a failover loses what the journal does not have
				m.now, m.unrecorded = m.recorded.clone(), nil
			case random.IntN(3) > 0: // a lost slot takes only the notices
				m.unrecorded = nil
			default:
				m.compare(strconv.Itoa(random.IntN(2)))
			}
		}
		m.compare("0", "1")
		m.deliver(t, f, len(m.backlog), got)
		want := map[string]string{}
		for id, document := range m.now.documents {
			if string(document) != `"draft"` {
				want[id] = string(document)
			}
		}
		if !maps.Equal(got, want) || len(m.backlog) > 0 {
			t.Fatalf("round %d: the copy is %v, want %v; %d events are left", round, got, want, len(m.backlog))
		}
	}
}

func TestWithdrawalIsNoRemoval(t *testing.T) {
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	for round := range 2000 {
		m, f := newModel()
		got := map[string]string{}
		m.write("a", "1")
		m.record()
		m.deliver(t, f, 1, got)
		for range random.IntN(200) {
			switch n := random.IntN(10); {
			case n < 3:
				m.write("a", strconv.Itoa(random.IntN(2)))
			case n < 6:
				m.withdraw("a")
			case n < 8:
				m.record()
			default:
				m.full = round%2 == 0 && m.now.documents["a"] == nil
				m.deliver(t, f, 1+random.IntN(3), got)
			}
			if got["a"] == "" {
				t.Fatalf("round %d: the document was removed", round)
			}
		}
		m.withdraw("a")
		last := []string{"0", "1", ""}[round%3]
		for range 2 {
			m.record()
			if m.deliver(t, f, len(m.backlog), got); len(m.backlog) > 0 {
				t.Fatalf("round %d: %d events are left", round, len(m.backlog))
			}
			m.write("a", last)
		}
		if got["a"] != last {
			t.Fatalf("round %d: the copy has %q, want %q", round, got["a"], last)
		}
	}
}

func TestLaggingConsumerGetsBusyDocument(t *testing.T) {
	m, f := newModel()
	m.write("a", "-1")
	sent := 0
	for i := range 3 * sendEvery {
		m.write("a", strconv.Itoa(i))
		m.record()
		sent += m.deliver(t, f, 1, map[string]string{})
	}
	if sent != 3 {
		t.Errorf("%d were sent, want 3", sent)
	}
}

func TestWaits(t *testing.T) {
	for name, c := range map[string]struct{ cause, end func(*model) }{
		"for a later notice, unless the journal is full": {func(m *model) { m.write("a", "2") }, func(m *model) { m.full = true }},
		"for the projector after a recovery":             {func(m *model) { m.backlog[0].Transaction.Recovered = true }, func(m *model) { m.projected = m.head }},
	} {
		m, f := newModel()
		m.write("a", "1")
		m.record()
		for want, step := range []func(*model){c.cause, c.end} {
			step(m)
			if sent := m.deliver(t, f, 1, map[string]string{}); sent != want {
				t.Errorf("%s: %d were sent, want %d", name, sent, want)
			}
		}
	}
}

func TestOnlyGapsWithoutDifferencesAreSent(t *testing.T) {
	events := []event.Event{{Op: event.Truncate, Schema: ledgerTable, Transaction: &event.Transaction{}}}
	for _, info := range []event.GapInfo{{}, {Compared: true}, {Table: "public.orders"}} {
		gap, err := event.NewGap(info)
		if err != nil {
			t.Fatal(err)
		}
		gap.Transaction = &event.Transaction{}
		events = append(events, gap)
	}
	m, f := newModel()
	results, err := f.Await(t.Context(), events)
	if err != nil || m.resent != 1 {
		t.Fatalf("%d requests for all documents, want 1: %v", m.resent, err)
	}
	for i, r := range results {
		if sent := r.Envelope != nil && r.Envelope.Type == "gap"; sent != (i < 2) {
			t.Errorf("event %d became %+v", i, r.Envelope)
		}
	}
}

func TestRowsAfterChangedFilter(t *testing.T) {
	for name, c := range map[string]struct {
		changed, known bool
		want           string
	}{
		"a first load":          {false, false, "both.stored new.stored"},
		"of one earlier filter": {true, true, "new.stored old.removed"},
		"of an unknown mixture": {true, false, "both.stored new.stored old.removed none.removed"},
	} {
		m, f := newModel()
		having := func(id string) func(*event.Envelope) (bool, error) {
			return func(e *event.Envelope) (bool, error) { return e.Subject == "v/both" || e.Subject == "v/"+id, nil }
		}
		f.Selects, f.Earlier = having("new"), having("old")
		f.Refiltered = func(time.Time) (bool, bool) { return c.changed, c.known }
		for _, id := range []string{"both", "new", "old", "none"} {
			m.write(id, "1")
		}
		m.record()
		for i := range m.backlog {
			m.backlog[i].Op = event.Existing
		}
		results, err := f.Complete(t.Context(), m.backlog)
		var got []string
		for _, r := range results {
			if e := r.Envelope; e != nil {
				got = append(got, e.Subject[len("v/"):]+e.Type[len("v"):])
			}
		}
		if err != nil || strings.Join(got, " ") != c.want {
			t.Errorf("%s: %v, want %s: %v", name, got, c.want, err)
		}
	}
}
