package accesstest

import (
	"log/slog"
	"regexp"
	"strings"
	"sync"
)

// Log keeps the lines of a logger. The zero value is ready to use, and safe for concurrent use.
type Log struct {
	mu    sync.Mutex
	lines []string
}

// Logger returns a logger that writes text to l.
func (l *Log) Logger(level slog.Level) *slog.Logger {
	return slog.New(slog.NewTextHandler(l, &slog.HandlerOptions{Level: level}))
}

var varying = regexp.MustCompile(`^time=\S+ |:\d+\b|\n`)

// Write implements io.Writer. It leaves out the time and the numbers of ports.
func (l *Log) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, varying.ReplaceAllString(string(line), ""))
	return len(line), nil
}

// Take returns the lines since the last call.
func (l *Log) Take() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	text := strings.Join(l.lines, "\n")
	l.lines = nil
	return text
}

// String returns the lines since the last call of Take.
func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Join(l.lines, "\n")
}
