package projectors

import (
	"cmp"
	"context"
	"time"
)

// Throttle slows down a reader of many documents while their sinks do not keep up with live changes. It uses the
// pacer of rebuilds, with one piece at a time. It is not safe for concurrent use.
type Throttle struct {
	pacer     *pacer
	pressures []*fillPressure
	size      int       // of a piece, in documents
	left      int       // documents of the present piece
	began     time.Time // of that piece; zero before the first one
}

// throttledPiece is the size of a piece, in documents. A low rate uses smaller pieces, to avoid bursts.
const throttledPiece = 500

// NewThrottle returns a throttle that watches the given sinks, and ignores nil entries. A positive perSecond also limits
// the number of documents per second. The caller must call End.
func NewThrottle(perSecond int, sinks ...*Congestion) *Throttle {
	t := &Throttle{size: throttledPiece}
	if perSecond > 0 {
		t.size = min(t.size, max(1, perSecond/50))
	}
	for _, sink := range sinks {
		if sink != nil {
			t.pressures = append(t.pressures, sink.begin())
		}
	}
	t.pacer = newPacer(1, perSecond, t.look, func(string) {})
	return t
}

func (t *Throttle) look() (reason string) {
	for _, pressure := range t.pressures {
		reason = cmp.Or(pressure.look(), reason)
	}
	return reason
}

// Wait blocks until the next document may be read. It must not be called again after an error.
func (t *Throttle) Wait(ctx context.Context) error {
	if t.left--; t.left > 0 {
		return context.Cause(ctx)
	}
	if !t.began.IsZero() {
		t.pacer.leave(time.Since(t.began))
	}
	err := t.pacer.enter(ctx, t.size)
	t.left, t.began = t.size, time.Now()
	return err
}

// End tells the sinks that the reader has finished.
func (t *Throttle) End() {
	for _, pressure := range t.pressures {
		pressure.end()
	}
}
