package wire

import (
	"encoding/json"
	"time"

	"github.com/lanternist/lanternist/event"
)

// DocumentHistory is a page of the changes of a document.
type DocumentHistory struct {
	View       string           `json:"view"`
	ID         string           `json:"id"`
	Changes    []DocumentChange `json:"changes" doc:"The newest first."`
	Cursor     string           `json:"cursor,omitempty" doc:"For the next page; absent when there is none."`
	End        string           `json:"end,omitempty" doc:"Why older changes are not known; absent when from= was reached, or there is another page."`
	EndSummary string           `json:"end_summary,omitempty" doc:"The same reason as one sentence for people."`
}

// DocumentChange is a transaction that changed a document.
type DocumentChange struct {
	Time     time.Time    `json:"time" doc:"When the transaction committed, by the source's clock."`
	Position string       `json:"position" doc:"Where the transaction ended. With this position as as_of=, the document after the change is returned."`
	XID      uint32       `json:"xid,omitempty" doc:"The transaction's id. Absent for a caller with claims, as are events, correlation_id, causation_id, traceparent, metadata and error."`
	Offset   event.Offset `json:"offset" doc:"Journal offset of the transaction's first event."`
	Events   []string     `json:"events,omitzero" doc:"Types of the transaction's events that changed rows of the document."`
	// The transaction has set these with lanternist.context.
	CorrelationID string          `json:"correlation_id,omitempty"`
	CausationID   string          `json:"causation_id,omitempty"`
	TraceParent   string          `json:"traceparent,omitempty"`
	Metadata      json.RawMessage `json:"metadata,omitempty" doc:"What else the transaction has set with SELECT lanternist.context(…), such as the user."`
	Change        string          `json:"change" enum:"created,updated,deleted,failed" doc:"What happened to the document. failed: it could not be composed."`
	Fields        []FieldChange   `json:"fields" doc:"The fields that differ."`
	More          bool            `json:"more,omitempty" doc:"More fields differ than are listed."`
	Document      json.RawMessage `json:"document,omitempty" doc:"The document after the change, when documents=true; null when there was none."`
	Error         string          `json:"error,omitempty" doc:"Why no document could be composed after the change; the sinks did not get one either."`
}

// DocumentDiff is what differs in a document between two moments.
type DocumentDiff struct {
	View   string          `json:"view"`
	ID     string          `json:"id"`
	Was    json.RawMessage `json:"was" doc:"The document at the first moment; null when there was none."`
	Is     json.RawMessage `json:"is" doc:"The document at the second moment; null when there was none."`
	Fields []FieldChange   `json:"fields" doc:"The fields that differ."`
	More   bool            `json:"more,omitempty" doc:"More fields differ than are listed."`
}

// FieldChange is a field whose value has changed.
type FieldChange struct {
	Path string          `json:"path" doc:"items[2].sku"`
	Was  json.RawMessage `json:"was,omitempty" doc:"Absent when there was none."`
	Is   json.RawMessage `json:"is,omitempty" doc:"Absent when there is none."`
}
