package event

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pglogrepl"
)

// ParseEnvelope reads the native form that AppendJSON writes, and a notification, which has only some of its members.
// It ignores members that it does not know.
func ParseEnvelope(text []byte) (Envelope, error) {
	var e struct {
		ID            string          `json:"event_id"`
		Type          string          `json:"event_type"`
		Version       int             `json:"event_version"`
		Time          time.Time       `json:"timestamp"`
		Source        string          `json:"source"`
		Subject       string          `json:"subject"`
		Key           json.RawMessage `json:"key"`
		Data          json.RawMessage `json:"data"`
		Metadata      json.RawMessage `json:"metadata"`
		CorrelationID string          `json:"correlation_id"`
		CausationID   string          `json:"causation_id"`
		TraceParent   string          `json:"traceparent"`
		Recovered     bool            `json:"recovered"`
		Place         Place           `json:"offset"`
		Transaction   struct {
			XID   uint32 `json:"xid"`
			LSN   string `json:"lsn"`
			Index uint32 `json:"index"`
			Count uint32 `json:"count"`
		} `json:"transaction"`
	}
	if err := json.Unmarshal(text, &e); err != nil {
		return Envelope{}, fmt.Errorf("read envelope: %w", err)
	}
	if e.ID == "" || e.Type == "" {
		return Envelope{}, errors.New("read envelope: event_id or event_type is missing")
	}
	lsn, err := parseLSN(e.Transaction.LSN)
	if err != nil {
		return Envelope{}, fmt.Errorf("read envelope %s: %w", e.ID, err)
	}
	return Envelope{
		ID: e.ID, Type: e.Type, Version: e.Version, Time: e.Time, Source: e.Source, Subject: e.Subject,
		Key: orNil(e.Key), Data: e.Data, Metadata: orNil(e.Metadata), Recovered: e.Recovered,
		CorrelationID: e.CorrelationID, CausationID: e.CausationID, TraceParent: e.TraceParent, Place: e.Place,
		Transaction: TransactionInfo{XID: e.Transaction.XID, LSN: lsn, Index: e.Transaction.Index, Count: e.Transaction.Count},
	}, nil
}

// orNil returns value, or nil for null.
func orNil(value json.RawMessage) json.RawMessage {
	if string(value) == "null" {
		return nil
	}
	return value
}

// parseLSN reads what pglogrepl.LSN prints; no text is 0.
func parseLSN(text string) (pglogrepl.LSN, error) {
	if text == "" {
		return 0, nil
	}
	lsn, err := pglogrepl.ParseLSN(text)
	if err == nil && lsn.String() != text {
		err = errors.New("want a position such as 0/16B3748")
	}
	if err != nil {
		return 0, fmt.Errorf("position %q: %w", text, err)
	}
	return lsn, nil
}
