package stream

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestWaitsBeforeAnEventThatIsNotAdmitted(t *testing.T) {
	w := newWorld(t, journal.Config{})
	w.append(chunk{events: 2}, chunk{events: 1, table: items}, chunk{events: 2})
	all := w.offsets(everything)
	var corrected atomic.Bool
	admits := func(c *Config) {
		c.CheckpointInterval = time.Hour
		c.Admit = func(ev *event.Event) error {
			if ev.Schema == items && !corrected.Load() {
				return sink.Fatalf("correct it", "items have changed")
			}
			return nil
		}
	}
	f := newFile()
	start := func() (*Projector, func() error) {
		p := w.projector(f, admits)
		stop := w.run(p)
		devstack.Eventually(t, time.Minute, func() error {
			if s := p.Status(); s.State != projectors.StateWaiting || s.Error != "items have changed" || s.Hint != "correct it" {
				return fmt.Errorf("status %+v", s)
			}
			return nil
		})
		if cp, _, err := LoadCheckpoint(t.Context(), w.control, "file"); err != nil || cp.Offset != all[1] {
			t.Errorf("checkpoint %+v, %v, want %s", cp, err, all[1])
		}
		return p, stop
	}
	_, stop := start()
	if err := stop(); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	p, _ := start()
	same(t, "before the correction", f.reach(t, 2), all[:2])
	if _, err := p.Replay(t.Context(), projectors.ReplayRange{}, nil); sink.Hint(err) != "correct it" {
		t.Errorf("replay: %v", err)
	}
	corrected.Store(true)
	same(t, "after the correction", f.reach(t, len(all)), all)
	if s := p.Status(); s.State != projectors.StateRunning || s.Error != "" {
		t.Errorf("status %+v", s)
	}
}
