package harness

import (
	"bytes"
	"slices"
	"sync"
	"time"
)

// daemonLog has the output of a daemon.
type daemonLog struct {
	mu      sync.Mutex
	content bytes.Buffer
	ended   bool
	more    chan struct{} // closed when there is more output
}

func newDaemonLog() *daemonLog { return &daemonLog{more: make(chan struct{})} }

func (l *daemonLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.more)
	l.more = make(chan struct{})
	return l.content.Write(p)
}

func (l *daemonLog) end() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended = true
	close(l.more)
	l.more = make(chan struct{})
}

func (l *daemonLog) text() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.content.String()
}

// find waits until the log has one of the texts. It returns false if the process or the time ended before.
func (l *daemonLog) find(within time.Duration, texts ...string) bool {
	limit := time.NewTimer(within)
	defer limit.Stop()
	for {
		l.mu.Lock()
		found, ended, more := slices.ContainsFunc(texts, func(text string) bool {
			return bytes.Contains(l.content.Bytes(), []byte(text))
		}), l.ended, l.more
		l.mu.Unlock()
		if found || ended {
			return found
		}
		select {
		case <-more:
		case <-limit.C:
			return false
		}
	}
}
