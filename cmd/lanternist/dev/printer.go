package dev

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/internal/output"
)

// rememberedMax limits how many texts a printer remembers.
const rememberedMax = 1000

// printer prints each text once, so that retries do not fill the terminal. It is safe for concurrent use.
type printer struct {
	to   io.Writer
	mu   sync.Mutex
	seen []string
}

func (p *printer) print(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Contains(p.seen, text) {
		p.seen = append(p.seen[max(0, len(p.seen)-rememberedMax+1):], text)
		fmt.Fprintln(p.to, text)
	}
}

// problem prints a heading, and an error below it.
func (p *printer) problem(heading string, err error) {
	p.print(heading + ":\n  " + strings.ReplaceAll(err.Error(), "\n", "\n  "))
}

// forget lets all texts be printed again.
func (p *printer) forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.seen = nil
}

// shownKeys are the attributes of the log that name a thing, a cause or a fix. Others differ between attempts.
var shownKeys = []string{"projector", "view", "table", "column", "id", "why", "reason", "error", "fix", "hint"}

// warningHandler is a slog.Handler that prints warnings and errors in a short form.
type warningHandler struct {
	out   *printer
	attrs []slog.Attr
}

func (warningHandler) Enabled(_ context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn
}

func (h warningHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return warningHandler{h.out, slices.Concat(h.attrs, attrs)}
}

func (h warningHandler) WithGroup(string) slog.Handler { return h }

func (h warningHandler) Handle(_ context.Context, r slog.Record) error {
	if r.Message == daemon.LogStopping {
		return nil // the run prints why a session has ended
	}
	text := "Warning: " + r.Message
	for _, a := range slices.AppendSeq(slices.Clone(h.attrs), r.Attrs) {
		if value := a.Value.Resolve().String(); value != "" && slices.Contains(shownKeys, a.Key) {
			text += "; " + a.Key + ": " + value
		}
	}
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = output.EscapeLine(lines[i])
	}
	h.out.print(strings.Join(lines, "\n  "))
	return nil
}
