package apitest

import (
	"sync"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
)

// Source is a source whose keepalives the test answers.
type Source struct {
	Mu        sync.Mutex // guards the fields below
	Reported  cdc.Stats  // the result of Stats
	Requests  int        // calls of RequestKeepalive
	OnRequest func()     // called for each request; may be nil
}

// RequestKeepalive counts the request, and calls OnRequest.
func (s *Source) RequestKeepalive() {
	s.Mu.Lock()
	s.Requests++
	answer := s.OnRequest
	s.Mu.Unlock()
	if answer != nil {
		answer()
	}
}

// Stats returns Reported.
func (s *Source) Stats() cdc.Stats {
	s.Mu.Lock()
	defer s.Mu.Unlock()
	return s.Reported
}

// ReceiveKeepalive records a keepalive with the end of the source's log.
func (s *Source) ReceiveKeepalive(lsn pglogrepl.LSN) {
	s.Mu.Lock()
	defer s.Mu.Unlock()
	s.Reported.Keepalive = cdc.Keepalive{WALEnd: lsn, Time: time.Now()}
}
