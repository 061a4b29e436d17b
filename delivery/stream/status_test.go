package stream

import (
	"errors"
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/journal"
)

// Until a projector has finished a transaction, its lag counts from the first one that waits.
func TestLagBeforeTheFirstDelivery(t *testing.T) {
	for _, earlier := range []int{0, 2} {
		w := newWorld(t, journal.Config{})
		for range earlier {
			w.append(chunk{events: 1})
		}
		f := newFile()
		f.handle = func([]event.Event) error { return errors.New("the target is down") }
		p := w.projector(f, func(c *Config) { c.Start = End() })
		stop := w.run(p)
		eventually(t, func() error {
			if s := p.Status(); s.State != projectors.StateRunning || s.LagBytes != 0 {
				return fmt.Errorf("with nothing to deliver: %+v", s)
			}
			return nil
		})
		w.append(chunk{events: 1})
		eventually(t, func() error {
			if s := p.Status(); s.State != projectors.StateRetrying || s.LSN != w.all[earlier].lsn || s.LagBytes != 0x10 {
				return fmt.Errorf("with one waiting event: %+v", s)
			}
			return nil
		})
		_ = stop()
	}
}
