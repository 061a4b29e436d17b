package wire

import (
	"encoding/json"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/deadletter"
)

// LettersBody is a page of dead letters.
type LettersBody struct {
	Letters []Letter `json:"letters" doc:"Ordered by projector and offset, without payloads."`
	Cursor  string   `json:"cursor,omitempty" doc:"For the next page; absent when there is none."`
}

// Letter is a dead letter as readers see it: a payload that is JSON is shown as such.
type Letter struct {
	ID          string          `json:"id"`
	Projector   string          `json:"projector"`
	View        string          `json:"view,omitempty"`
	Generation  int             `json:"generation,omitempty"`
	DocumentID  string          `json:"document_id"`
	Offset      event.Offset    `json:"offset" doc:"The version that was refused."`
	Keys        []string        `json:"keys,omitempty" doc:"The keys by which events of an ordered stream are kept in order. Later events with any of these keys wait."`
	Reason      string          `json:"reason"`
	Class       string          `json:"class" doc:"permanent; or waiting: it was not tried, because an earlier event of its key is a dead letter; or damaged: it cannot be read."`
	Attempts    int             `json:"attempts" doc:"Attempts since it was parked first, including those with older versions of the document."`
	Time        time.Time       `json:"time" doc:"When it, or an older version of the document, was parked first."`
	Last        time.Time       `json:"last,omitzero" doc:"When it was refused last."`
	RetryAt     time.Time       `json:"retry_at,omitzero" doc:"When its relay tries it again. Absent if only a redrive does that."`
	PayloadSize int             `json:"payload_size" doc:"In bytes."`
	Payload     json.RawMessage `json:"payload,omitempty" doc:"What the sink was sent. Base64 in a string when it is not JSON; absent for a deletion, and when it was too large to keep."`
}

// LetterOf returns a dead letter as readers see it, with or without its payload.
func LetterOf(l deadletter.Letter, payload bool) Letter {
	view, id := l.Document()
	shown := Letter{
		ID: l.ID, Projector: l.Projector, View: view, Generation: l.Generation, DocumentID: id, Offset: l.Offset,
		Keys: l.Keys, Reason: l.Reason, Class: l.Class, Attempts: l.Attempts, Time: l.Time, Last: l.Last, RetryAt: l.RetryAt, PayloadSize: l.PayloadSize,
	}
	if payload && l.Payload != nil {
		shown.Payload = l.Payload
		if !json.Valid(l.Payload) {
			shown.Payload, _ = json.Marshal(l.Payload) // bytes always can be encoded
		}
	}
	return shown
}

// ChangesBody is a page of changes of dead letters.
type ChangesBody struct {
	Changes []LetterChange `json:"changes" doc:"In the order in which they happened."`
	Next    string         `json:"next" doc:"The value of after= for the next request."`
	Missed  bool           `json:"missed" doc:"Earlier changes are missing, because there were too many, or because the daemon was restarted. List the dead letters to see which exist now."`
}

// LetterChange is a change of a dead letter.
type LetterChange struct {
	Kind   deadletter.ChangeKind `json:"kind" enum:"parked,resolved,discarded"`
	Time   time.Time             `json:"time"`
	Letter Letter                `json:"letter" doc:"The dead letter after the change, or before it was removed, without its payload."`
}
