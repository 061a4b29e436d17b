package wire

import "time"

// Outage describes why a running daemon does not read its source.
type Outage struct {
	Since   time.Time `json:"since"`
	Reasons []string  `json:"reasons" doc:"Codes, such as slot-missing or source-unavailable."`
	What    []string  `json:"what" doc:"The same as sentences."`
	Next    string    `json:"next" doc:"What ends it. It begins with the word nothing if the daemon needs no person."`
	Heals   bool      `json:"heals,omitempty" doc:"True if the daemon needs no person to end it."`
	System  string    `json:"system,omitempty" doc:"The identifier of the system to which source.url has last led."`
}

// AcceptedGap is the result of accepting a gap.
type AcceptedGap struct {
	Accepted   bool   `json:"accepted" doc:"False if there was no gap."`
	From       string `json:"from,omitempty" doc:"The position after which changes are missing."`
	NewJournal bool   `json:"new_journal" doc:"The journal cannot be continued, and a new one begins."`
}
