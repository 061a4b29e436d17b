package main

import (
	"bytes"
	"io"
	"sync"
)

// streamStarted is the text that the daemon logs directly before it requests the stream.
const streamStarted = `msg="stream started"`

// logLines stores the log of a daemon, passes it on, and detects a text in it.
type logLines struct {
	also   io.Writer
	wanted string
	begun  chan struct{} // closed when the log has the text

	mu      sync.Mutex
	content bytes.Buffer
	seen    bool
}

func newLogLines(also io.Writer, wanted string) *logLines {
	return &logLines{also: also, wanted: wanted, begun: make(chan struct{})}
}

// Write receives a piece of the log, which may be less than a line.
func (l *logLines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.content.Write(p)
	if !l.seen && bytes.Contains(l.content.Bytes(), []byte(l.wanted)) {
		l.seen = true
		close(l.begun)
	}
	return l.also.Write(p)
}

func (l *logLines) text() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.content.String()
}
