package deadletter

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/jsonrecord"
)

// Waiting is the class of events that were not refused, but wait behind a refused one of the same key.
const Waiting = "waiting"

// Unembedded is the class of documents whose text an embedder has refused. The sink has them, without a vector.
const Unembedded = "unembedded"

// Letter is one document, or event, that a sink refused for good.
type Letter struct {
	// ID names the letter. Park derives it from the projector, the offset, the generation and the document, so
	// that parking the same thing again replaces the letter instead of adding one. It is safe in a URL path.
	ID         string       `json:"id"`
	Projector  string       `json:"projector"`
	View       string       `json:"view,omitempty"`
	Generation int          `json:"generation,omitempty"` // of the view; 0 when the projector has none
	DocumentID string       `json:"document_id"`          // or the id of the event; may be empty, as a text key may
	Offset     event.Offset `json:"offset"`               // the version that was refused
	// Payload is what was sent to the sink. It is nil for a deletion, and when it is larger than PayloadMaxBytes.
	// PayloadSize then still has its size, and the payload can be made again from the view, or from the journal at
	// Offset. List leaves it out.
	Payload     []byte `json:"-"`
	PayloadSize int    `json:"payload_size"` // bytes; set by Park
	// Event is the event itself, of whatever size, for streams that keep it: the journal may have dropped it when the
	// letter is tried again. List leaves it out.
	Event []byte `json:"-"`
	// Keys are the keys of the event in an ordered stream: later events with any of them wait.
	Keys []string `json:"keys,omitempty"`
	// Tables has the OIDs of all tables that the document is composed from. It is empty for an event, and in letters
	// that an older version has parked.
	Tables []uint32 `json:"tables,omitempty"`
	// Sent is the document that an event gives to a consumer with a view. It is nil for all other letters.
	Sent *Sent `json:"sent,omitempty"`

	Reason   string    `json:"reason"`   // as the sink has given it, at most ReasonMaxBytes
	Class    string    `json:"class"`    // of the error, as package projectors names it; or Waiting or Unembedded
	Attempts int       `json:"attempts"` // since it was parked first, of older versions of the document, too
	Time     time.Time `json:"time"`     // when it, or an older version of the document, was parked first; microseconds
	Last     time.Time `json:"last"`     // when it was refused last

	// RetryAt is when the letter is tried again by itself. It is zero if only a redrive does that.
	RetryAt time.Time `json:"retry_at,omitzero"`
	// RetrySince is when the first such attempt was scheduled.
	RetrySince time.Time `json:"retry_since,omitzero"`

	// Mark is the mark that the store had when the letter was parked or changed last; see Store.Mark.
	Mark string `json:"mark,omitempty"`

	// Pieces says where payload and event are kept. Set by Park.
	Pieces Pieces `json:"pieces"`

	damaged *damaged // nil when it could be read
}

// Sent names a document of a view.
type Sent struct {
	View string `json:"view"`
	ID   string `json:"id"`
}

// Document returns the view and the id by which a person knows the letter.
func (l *Letter) Document() (view, id string) {
	if l.Sent != nil {
		return l.Sent.View, l.Sent.ID
	}
	return l.View, l.DocumentID
}

// Pieces describes how payload and event of a letter are divided. A letter that is written again gets a new set of
// pieces, so that old and new ones are never mixed.
type Pieces struct {
	Set     int `json:"set"`
	Payload int `json:"payload,omitempty"` // how many
	Event   int `json:"event,omitempty"`
}

// Bounds on what is kept of a letter.
const (
	PayloadMaxBytes = 4 << 20
	ReasonMaxBytes  = 16 << 10
	// pieceBytes is how much of a payload is kept under one key: some control stores take no more than 1 MiB.
	pieceBytes = 512 << 10
)

// bound drops a payload that is over its bound, and shortens such a reason.
func (l *Letter) bound() {
	l.PayloadSize = len(l.Payload)
	if len(l.Payload) > PayloadMaxBytes {
		l.Payload = nil
	}
	l.Reason = clip(l.Reason, ReasonMaxBytes)
}

// clip removes the middle of a long reason. The cause is at its end, after an id of any length.
func clip(text string, bytes int) string {
	if len(text) <= bytes {
		return text
	}
	return strings.ToValidUTF8(text[:bytes/2], "") + "…" + strings.ToValidUTF8(text[len(text)-bytes/2:], "")
}

// validate checks what Park needs of a letter. The document id may be empty: a text key may be.
func (l *Letter) validate() error {
	if l.Projector == "" {
		return errors.New("letter without a projector")
	}
	return nil
}

// digest returns the number that stands for a document in keys and in the sketch.
func digest(documentID string) uint64 {
	sum := sha256.Sum256([]byte(documentID))
	return binary.BigEndian.Uint64(sum[:8])
}

// letterID returns "<projector>.<offset, 16 hex digits>.<generation>.<digest of the document id>". Letters sort by
// projector and offset, and the id stays short and plain whatever the document id contains.
func letterID(l *Letter) string {
	return entryOf(l).id()
}

// The formats of letters. In format 1, which has no number, Keys has no groups, and Event is never an existing row.
// Only a letter with RawID needs formatRawID.
const (
	format      = 2
	formatRawID = 3
)

// storedLetter is a letter in the control store.
type storedLetter struct {
	*Letter
	Format int    `json:"format"`
	RawID  []byte `json:"raw_id,omitempty"` // a DocumentID that is not UTF-8, which a JSON string cannot hold
}

func encode(l *Letter) ([]byte, error) {
	switch {
	case l.damaged != nil:
		return l.damaged.value, nil
	case !utf8.ValidString(l.DocumentID):
		return json.Marshal(storedLetter{l, formatRawID, []byte(l.DocumentID)})
	}
	return json.Marshal(storedLetter{l, format, nil})
}

func decode(id string, value []byte) (Letter, error) {
	var l Letter
	stored := storedLetter{Letter: &l}
	err := jsonrecord.Decode(value, formatRawID, &stored)
	if errors.Is(err, jsonrecord.ErrNewer) {
		return Letter{}, fmt.Errorf("dead letter %q: %w", id, err)
	}
	if err != nil {
		return Letter{}, fmt.Errorf("dead letter %q is damaged: %w", id, err)
	}
	l.DocumentID = cmp.Or(string(stored.RawID), l.DocumentID)
	return l, nil
}
