package event

import (
	"bytes"
	"cmp"
	"encoding/json"
	"strconv"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/row"
)

// Envelope is an event as consumers see it. It describes a change of a row, or what a declared rule, an outbox, a
// message or an event store makes of the change. It is made when the event is read, and never stored.
type Envelope struct {
	ID      string          // the same on every re-delivery, in every journal
	Type    string          // "order.placed", "orders.updated"
	Version int             // of the type, from 1
	Time    time.Time       // when the transaction committed, by the source's clock, microseconds
	Source  string          // the database; see Source
	Subject string          // what it is about: "public.orders/42", "order-42"
	Key     json.RawMessage // the primary key's columns and values, an object; nil if the event has no key
	Data    json.RawMessage // never nil
	// Metadata has further data about the event, such as a user or tenant, from the transaction or the event's author.
	// It is an object, or nil.
	Metadata      json.RawMessage
	CorrelationID string // common to everything that one request caused; "" when it is not known
	CausationID   string // the id of the event, or command, that caused this one; "" when it is not known
	TraceParent   string // W3C trace context; "" if the transaction was not traced
	Place         Place
	Transaction   TransactionInfo
	// AggregateType and AggregateID are the parts of the subject of an event from an outbox or a stream of the event store,
	// "order" and "42". They are "" for other events, and no members of the JSON.
	AggregateType, AggregateID string
	// Recovered reports that a comparison with the source has found the event. Time and Transaction are then those of
	// the comparison.
	Recovered bool
	// Failure is why the event could not be made. Such an envelope has no data. The daemon turns it into a dead letter, and
	// never delivers it.
	Failure error
}

// TransactionInfo describes an envelope's transaction.
type TransactionInfo struct {
	XID   uint32
	LSN   pglogrepl.LSN // of its commit record
	Index uint32        // place of the change in it, from 0
	Count uint32        // how many changes it has in the journal; 0 when that is not known, because it is larger than a batch
}

// timestampLayout is ISO 8601 with microseconds, which are all that Postgres has.
const timestampLayout = "2006-01-02T15:04:05.000000Z07:00"

var null = []byte("null")

// AppendJSON appends the native form: one line of JSON with the members event_id, event_type, event_version, timestamp,
// source, subject, key, data, metadata, correlation_id, causation_id, traceparent, offset and transaction. What is not
// known is null. The offset is a string: it does not fit a JSON number everywhere. Only a recovered event has the
// member recovered.
func (e *Envelope) AppendJSON(dst []byte) []byte {
	dst = append(dst, `{"event_id":`...)
	dst = row.AppendJSONString(dst, []byte(e.ID))
	dst = append(dst, `,"event_type":`...)
	dst = row.AppendJSONString(dst, []byte(e.Type))
	dst = append(dst, `,"event_version":`...)
	dst = strconv.AppendInt(dst, int64(e.Version), 10)
	dst = append(dst, `,"timestamp":"`...)
	dst = appendTime(dst, e.Time)
	dst = append(dst, `","source":`...)
	dst = row.AppendJSONString(dst, []byte(e.Source))
	dst = append(dst, `,"subject":`...)
	dst = row.AppendJSONString(dst, []byte(e.Subject))
	dst = appendRaw(dst, "key", e.Key)
	dst = appendRaw(dst, "data", e.Data)
	dst = appendRaw(dst, "metadata", e.Metadata)
	dst = appendOptional(dst, "correlation_id", e.CorrelationID)
	dst = appendOptional(dst, "causation_id", e.CausationID)
	dst = appendOptional(dst, "traceparent", e.TraceParent)
	if e.Recovered {
		dst = append(dst, `,"recovered":true`...)
	}
	dst = append(dst, `,"offset":"`...)
	dst = e.Place.append(dst)
	dst = append(dst, `","transaction":{"xid":`...)
	dst = strconv.AppendUint(dst, uint64(e.Transaction.XID), 10)
	dst = append(dst, `,"lsn":"`...)
	dst = appendLSN(dst, e.Transaction.LSN)
	dst = append(dst, `","index":`...)
	dst = strconv.AppendUint(dst, uint64(e.Transaction.Index), 10)
	dst = append(dst, `,"count":`...)
	if e.Transaction.Count == 0 {
		return append(dst, "null}}"...)
	}
	dst = strconv.AppendUint(dst, uint64(e.Transaction.Count), 10)
	return append(dst, "}}"...)
}

func appendRaw(dst []byte, name string, value json.RawMessage) []byte {
	dst = append(dst, `,"`...)
	dst = append(dst, name...)
	dst = append(dst, `":`...)
	if value == nil {
		value = null
	}
	return append(dst, value...)
}

func appendOptional(dst []byte, name, value string) []byte {
	dst = append(dst, `,"`...)
	dst = append(dst, name...)
	dst = append(dst, `":`...)
	if value == "" {
		return append(dst, null...)
	}
	return row.AppendJSONString(dst, []byte(value))
}

// Attribute sets the fields that every envelope of an event of the journal has: time, source, place and transaction.
// From the transaction's context it sets only the fields, and the members of the metadata, that the envelope does not
// have yet. The event store and lanternist.emit have their traceparent in the metadata.
func (e *Envelope) Attribute(ev *Event, source Source) {
	tx := ev.Transaction
	e.Time, e.Source, e.Place.Offset = tx.CommitTime, source.String(), ev.Offset
	e.Transaction = TransactionInfo{XID: tx.XID, LSN: tx.CommitLSN, Index: ev.Ordinal, Count: tx.Count}
	e.Recovered = tx.Recovered && ev.Op != Gap
	if e.TraceParent == "" && bytes.Contains(e.Metadata, []byte(`"traceparent"`)) {
		e.TraceParent = ParseContext(e.Metadata).TraceParent
	}
	if tx.Context == nil {
		return
	}
	c := ParseContext(tx.Context)
	e.CorrelationID = cmp.Or(e.CorrelationID, c.CorrelationID)
	e.CausationID = cmp.Or(e.CausationID, c.CausationID)
	e.TraceParent = cmp.Or(e.TraceParent, c.TraceParent)
	switch {
	case e.Metadata == nil:
		e.Metadata = c.Metadata
	case c.Metadata != nil:
		e.Metadata = mergeObjects(c.Metadata, e.Metadata)
	}
}
