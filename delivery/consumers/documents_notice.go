package consumers

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"strconv"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/deadletter"
)

// The endings of the types of events, after the name of the view.
const (
	DocumentStored  = ".stored"
	DocumentRemoved = ".removed"
)

// entry is a row of a ledger. That of a missing document has only the id.
type entry struct {
	id, checksum string
	bytes        int
	created      string // differs after the document was removed and stored again
	revision     int    // counts its states since then
}

func entryOf(r row.Row) entry {
	text := func(column int) string { return string(r.Column(column).Text) }
	e := entry{id: text(0), checksum: text(1), created: text(3)}
	e.bytes, _ = strconv.Atoi(text(2)) // both are integers, and not null
	e.revision, _ = strconv.Atoi(text(4))
	return e
}

// isWithdrawn reports whether the document exists, but is a dead letter of its view.
func (e entry) isWithdrawn() bool { return e.created != "" && e.checksum == "" }

// entryAfter returns the entry that the event of a row leaves.
func entryAfter(ev *event.Event) entry {
	if ev.Op == event.Delete {
		return entry{id: string(ev.Before.Column(0).Text)}
	}
	return entryOf(ev.After)
}

// checksum returns what a ledger has for a document, or "" for nil.
func checksum(document []byte) string {
	if document == nil {
		return ""
	}
	sum := sha256.Sum256(document)
	return hex.EncodeToString(sum[:16])
}

// IsOfLedger reports whether an event is a change of the feed's ledger.
func (f *DocumentFeed) IsOfLedger(ev *event.Event) bool {
	return ev.Schema != nil && ev.Schema.Name == f.Table.Name && ev.Schema.Namespace == f.Table.Namespace
}

// namesDocument reports whether an event is the notice of one document.
func (f *DocumentFeed) namesDocument(ev *event.Event) bool {
	return f.IsOfLedger(ev) && ev.Op != event.Truncate
}

// Size returns about how many bytes the document of an event has.
func (f *DocumentFeed) Size(ev *event.Event) int {
	if !f.namesDocument(ev) {
		return 0
	}
	return entryAfter(ev).bytes
}

// Document implements stream.Config.Document. The payload is the event without its document, which an erasure could miss.
func (f *DocumentFeed) Document(ev *event.Event) (_ *deadletter.Sent, payload []byte) {
	if !f.namesDocument(ev) {
		return nil, nil
	}
	e := f.notice(ev)
	return &deadletter.Sent{View: f.View, ID: entryAfter(ev).id}, e.AppendJSON(nil)
}

// notice returns the event of a document without the document.
func (f *DocumentFeed) notice(ev *event.Event) event.Envelope {
	if ev.Op == event.Delete {
		return f.envelope(ev, DocumentRemoved, nil)
	}
	return f.envelope(ev, DocumentStored, nil)
}

// AppendWithRecovered implements relay.Translator. It appends a notice, or a gap after which the differences are not known.
func (f *DocumentFeed) AppendWithRecovered(_ context.Context, dst []event.Envelope, ev *event.Event) ([]event.Envelope, error) {
	switch {
	case f.namesDocument(ev):
		return append(dst, f.notice(ev)), nil
	case f.IsOfLedger(ev):
		at := ev.Transaction.CommitLSN.String()
		gap, err := event.NewGap(event.GapInfo{
			Reasons: []string{"ledger-lost"}, What: []string{"it is not known which documents of " + f.View + " were sent"},
			From: at, To: at, Accepted: ev.Transaction.CommitTime,
		})
		gap.Offset, gap.Transaction, gap.Ordinal = ev.Offset, ev.Transaction, ev.Ordinal
		return append(dst, gap.Envelope(f.Source)), err
	case ev.Op == event.Gap:
		info, err := event.GapOf(ev)
		if err == nil && !info.Compared && info.Table == "" {
			dst = append(dst, ev.Envelope(f.Source))
		}
		return dst, err
	}
	return dst, nil
}

// envelope returns the event of a document. document is nil for a notice and for a removal.
func (f *DocumentFeed) envelope(ev *event.Event, ending string, document []byte) event.Envelope {
	subject := ev.AppendSubject(make([]byte, 0, 128))[len(f.Table.Namespace)+1+len(f.Table.Name):]
	e := event.Envelope{ID: string(ev.AppendID(make([]byte, 0, 64), f.Source)), Type: f.View + ending, Version: 1, Subject: f.View + string(subject)}
	id := row.AppendJSONString([]byte(`{"id":`), []byte(entryAfter(ev).id))
	data := append(append(make([]byte, 0, len(id)+len(document)+48), id...), `,"version":"`...)
	if data = append(strconv.AppendUint(data, uint64(ev.Offset), 10), '"'); document != nil {
		data = append(append(data, `,"document":`...), document...)
	}
	e.Key, e.Data = append(id, '}'), append(data, '}')
	e.Attribute(ev, f.Source)
	return e
}
