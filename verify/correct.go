package verify

import (
	"context"
	"errors"
	"fmt"
	"sync"
)

// Correct compares all documents once, at DefaultRate, and makes the projectors write those that differ. It returns
// their number. Unlike Run, it has no limit of differences, and also writes a right document that has just changed.
// It does not check the mirror's indexes.
func Correct(ctx context.Context, c Comparison) (written int64, err error) {
	r := newRun(c, Options{Rate: DefaultRate}, nil)
	p, err := r.at(ctx)
	if err != nil {
		return 0, fmt.Errorf("correct %s: %w", c.View.Name(), err)
	}
	var mu sync.Mutex
	wrong := make([][]string, len(c.Sinks))
	write := func(sink int) error {
		ids := wrong[sink]
		wrong[sink], written = nil, written+int64(len(ids))
		return c.Sinks[sink].Projector.Refresh(ctx, ids)
	}
	err = r.compare(ctx, p, func(t task, sink int, s *observation) error {
		if !s.wrong() && !s.uncomposable { // the projector makes a dead letter of what it cannot compose
			return nil
		}
		mu.Lock()
		defer mu.Unlock()
		if wrong[sink] = append(wrong[sink], t.id); len(wrong[sink]) < refreshSize {
			return nil
		}
		return write(sink)
	})
	err = errors.Join(err, p.Close())
	for sink := range wrong {
		if err == nil && len(wrong[sink]) > 0 {
			err = write(sink)
		}
	}
	if err != nil {
		return 0, fmt.Errorf("correct %s: %w", c.View.Name(), err)
	}
	return written, nil
}
