package output

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"math"
	"strings"
	"sync"
	"time"
)

// Intervals between two lines of progress.
const (
	jsonEvery = time.Second      // also at the start and at the end
	textEvery = 10 * time.Second // shorter work prints nothing

	terminalEvery = 100 * time.Millisecond
)

// Progress shows the progress of work. The zero value shows nothing. It is safe for concurrent use.
type Progress struct {
	mu    sync.Mutex
	what  string // the current description, "rebuild order_summary"; Describe changes it
	asked string // the first description
	unit  string
	show  func(line ProgressLine, last bool)
	every time.Duration
	eager bool // also show the start and the end of short work

	meter Meter
	begun bool
	told  time.Time // time of the last line, or of the start
	said  bool      // a line was shown
}

// ProgressLine is the progress at one moment, as --json prints it.
type ProgressLine struct {
	Time    time.Time `json:"time"`
	Kind    string    `json:"kind"`
	Subject string    `json:"subject"`
	Step    string    `json:"step,omitempty"`
	Reading
	Unit string `json:"unit"`
}

// NewProgress returns a Progress that prints to w. what names the kind of work and its subject, and unit is what is
// counted. On a terminal it updates one line; elsewhere it prints a line from time to time. With asJSON these lines are
// JSON.
func NewProgress(w io.Writer, what, unit string, asJSON bool) *Progress {
	if asJSON {
		encoder := json.NewEncoder(w)
		return &Progress{what: what, asked: what, unit: unit, every: jsonEvery, eager: true, show: func(line ProgressLine, _ bool) {
			_ = encoder.Encode(line) // the work continues if its progress cannot be printed
		}}
	}
	p := &Progress{what: what, asked: what, unit: unit}
	if IsTerminal(w) {
		p.every, p.show = terminalEvery, overwrite(w, func() int { return widthOf(w) })
		return p
	}
	p.every = textEvery
	p.show = func(line ProgressLine, _ bool) { fmt.Fprintln(w, line.Text()) }
	return p
}

// LogProgress shows progress in the log, or on w if that is a terminal.
func LogProgress(w io.Writer, log *slog.Logger, what, unit string) *Progress {
	if IsTerminal(w) {
		return NewProgress(w, what, unit, false)
	}
	return &Progress{what: what, asked: what, unit: unit, every: textEvery, show: func(line ProgressLine, last bool) {
		attrs := []slog.Attr{
			slog.Int64("done", line.Done), slog.Int64("total", line.Total), slog.String("unit", line.Unit),
			slog.Float64("percent", line.Percent), slog.Float64("rate", line.Rate),
		}
		if line.Left != nil && !last {
			attrs = append(attrs, slog.Duration("left", line.left()))
		}
		log.LogAttrs(context.Background(), slog.LevelInfo, line.Kind+" progressed", attrs...)
	}}
}

// overwrite shows progress in one line of a terminal, which is updated and removed at the end. width returns the width
// of the terminal, or 0 if it is unknown.
func overwrite(w io.Writer, width func() int) func(ProgressLine, bool) {
	return func(line ProgressLine, last bool) {
		text := []rune{}
		if !last {
			text = []rune(line.Text())
			if n := width(); n > 0 && len(text) >= n {
				text = text[:n-1]
			}
		}
		ReplaceLine(w, string(text))
	}
}

// Set stores how much is done. total may change during the work; below 1 it is unknown.
func (p *Progress) Set(done, total int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.show == nil {
		return
	}
	now := time.Now()
	p.meter.Observe(done, total)
	if !p.begun {
		p.begun = true
		if !p.eager {
			p.told = now
		}
	}
	if p.every > 0 && now.Sub(p.told) < p.every {
		return
	}
	p.told, p.said = now, true
	p.show(p.line(now), false)
}

// Describe changes the description of the work.
func (p *Progress) Describe(what string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.what = what
}

// Finish ends the work. Another one may begin then.
func (p *Progress) Finish() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.show == nil || !p.begun {
		return
	}
	// The end is not printed if nothing was printed before.
	if now := time.Now(); p.eager || p.every == 0 || p.said {
		p.show(p.line(now), true)
	}
	p.meter, p.begun, p.said, p.told = Meter{}, false, false, time.Time{}
}

func (p *Progress) line(now time.Time) ProgressLine {
	line := ProgressLine{Time: now.UTC(), Reading: p.meter.Read(), Unit: p.unit}
	line.Kind, line.Subject, _ = strings.Cut(p.asked, " ")
	line.Step = strings.TrimSpace(strings.TrimPrefix(p.what, p.asked))
	line.Percent, line.Rate = round(line.Percent, 100), round(line.Rate, 10)
	if line.Left != nil {
		seconds := round(*line.Left, 10)
		line.Left = &seconds
	}
	return line
}

func round(v, parts float64) float64 { return math.Round(v*parts) / parts }

func (l *ProgressLine) what() string {
	return strings.Join(strings.Fields(l.Kind+" "+l.Subject+" "+l.Step), " ")
}

func (l *ProgressLine) left() time.Duration {
	return time.Duration(*l.Left * float64(time.Second)).Round(time.Second)
}

// Text returns the line as it is printed for people.
func (l *ProgressLine) Text() string {
	text := l.what() + ": " + Thousands(l.Done)
	if l.Total > 0 {
		text += fmt.Sprintf(" of %s %s (%.1f%%)", Thousands(l.Total), l.Unit, l.Percent)
	} else {
		text += " " + l.Unit
	}
	text += fmt.Sprintf(", %s/s", Thousands(int64(math.Round(l.Rate))))
	if l.Left != nil && *l.Left > 0 {
		text += fmt.Sprintf(", %s left", l.left())
	}
	return text
}
