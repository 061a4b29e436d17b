package mirror

import (
	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
)

// Progress is the position up to which the mirror has applied transactions. It covers only whole ones.
type Progress struct {
	Offset event.Offset  // of the last event applied
	LSN    pglogrepl.LSN // every captured change committed before it has been applied
}

// Progress returns the progress of the mirror, and a channel that is closed when it changes. It never waits for the
// disk.
func (m *Mirror) Progress() (Progress, <-chan struct{}) {
	m.posMu.Lock()
	defer m.posMu.Unlock()
	return m.pos.progress, m.changed.Next()
}

// isPartial reports whether the transaction with this commit LSN has been applied only in part.
func (m *Mirror) isPartial(lsn pglogrepl.LSN) bool {
	m.posMu.Lock()
	defer m.posMu.Unlock()
	return !m.pos.whole && m.pos.applied == lsn
}

// Advance moves the progress to lsn. The source must have reported lsn as the end of its log, and everything that it
// sent before must be committed here. Advance ignores an lsn that is not ahead of the progress. It also ignores one
// inside a large transaction, whose end moves the progress further.
func (m *Mirror) Advance(lsn pglogrepl.LSN) {
	m.commit.Lock()
	defer m.commit.Unlock()
	if !m.pos.whole || lsn <= m.pos.progress.LSN {
		return
	}
	pos := m.pos
	pos.progress.LSN = lsn
	m.setPosition(pos)
}

// setPosition moves the mirror to a position. If this is the end of a transaction, it wakes all callers that wait for
// the progress. The caller holds commit.
func (m *Mirror) setPosition(pos position) {
	m.posMu.Lock()
	defer m.posMu.Unlock()
	m.pos = pos
	if pos.whole {
		m.changed.Notify()
	}
}
