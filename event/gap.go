package event

import (
	"encoding/json"
	"fmt"
	"time"
)

// GapPrefix is the Prefix of every Gap.
const GapPrefix = "lanternist.gap"

// GapInfo describes a Gap: changes that are missing in the journal. The tables are read again after it, so views become
// correct. Consumers of events have missed some changes; the source has the current rows.
type GapInfo struct {
	Reasons  []string  `json:"reasons"`           // codes: "slot-lost", …
	What     []string  `json:"what"`              // the same as sentences, with their ranges
	From     string    `json:"from"`              // position up to which the journal has everything; "0/0" when nothing was known
	To       string    `json:"to"`                // position from which it has everything again
	Epoch    string    `json:"epoch"`             // of To
	Before   string    `json:"epoch_before"`      // of From; "" when not known
	Journal  string    `json:"journal,omitempty"` // the journal before this one, if this one was begun at the gap
	Accepted time.Time `json:"accepted"`
	// Compared reports that the differences of all tables follow, in transactions that are Recovered.
	Compared bool `json:"compared,omitempty"`
	// Table is the qualified name of the only table that has missed changes, or "" if all may have. Nobody has to accept
	// the gap of a table. Its differences follow in transactions that are Recovered.
	Table string `json:"table,omitempty"`
	OID   uint32 `json:"oid,omitempty"` // of Table
}

// NewGap returns a Gap without its transaction.
func NewGap(info GapInfo) (Event, error) {
	content, err := json.Marshal(info)
	if err != nil {
		return Event{}, fmt.Errorf("encode gap: %w", err)
	}
	return Event{Op: Gap, Prefix: GapPrefix, Content: content}, nil
}

// GapOf returns the description in a Gap.
func GapOf(e *Event) (info GapInfo, err error) {
	if e.Op != Gap {
		return info, fmt.Errorf("event %s is not a gap but %s", e.Offset, e.Op)
	}
	if err := json.Unmarshal(e.Content, &info); err != nil {
		return info, fmt.Errorf("decode gap %s: %w", e.Offset, err)
	}
	return info, nil
}

// GapTable returns GapInfo.Table of a gap, and "" for any other event.
func (e *Event) GapTable() string {
	if e.Op != Gap {
		return ""
	}
	return gapTable(e.Content)
}

// GapTable is like Event.GapTable.
func (e *Envelope) GapTable() string {
	if e.Type != Type(Gap, nil) || e.Subject != GapPrefix {
		return ""
	}
	return gapTable(e.Data)
}

func gapTable(content []byte) string {
	var info GapInfo
	if json.Unmarshal(content, &info) != nil {
		return "" // any table may be meant
	}
	return info.Table
}
