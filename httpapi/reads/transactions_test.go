package reads

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/test/devstack"
)

// TestTransactionsFromTheJournal resolves transactions that were read from the log, without asking the source.
func TestTransactionsFromTheJournal(t *testing.T) {
	w := newWorld(t, nil)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	head := w.journal.Head().Offset
	go func() {
		defer close(ended)
		w.server.follower.run(ctx, head)
	}()
	appendOrders(t, w, 2)
	w.docs.OnGet = anything
	w.cache.Advance(0x2030, event.NewOffset(2, 0))
	devstack.Eventually(t, time.Minute, func() error {
		if _, _, err := w.server.follower.resolve(ctx, 702); err != nil {
			return err
		}
		return nil
	})
	w.get("/v1/views/orders/1?after=xid:702").want(t, 200)
	p := w.get("/v1/views/orders/1?after=xid:703").want(t, 422).problem(t)
	if !strings.Contains(p.Errors[0].Message, "703 is not known") {
		t.Errorf("got %+v", p.Errors[0])
	}
	cancel()
	<-ended
}

func TestWiden(t *testing.T) {
	for _, c := range []struct {
		xid  uint32
		next uint64
		want uint64
	}{
		{741, 800, 741},
		{900, 800, 900}, // not yet born
		{741, 1<<32 + 800, 1<<32 + 741},
		{900, 1<<32 + 800, 900},
		{1<<32 - 1, 3<<32 + 5, 3<<32 - 1},
	} {
		if got := widen(c.xid, c.next); got != c.want {
			t.Errorf("widen(%d, %d) is %d, want %d", c.xid, c.next, got, c.want)
		}
	}
}

func TestLogEnd(t *testing.T) {
	for what, c := range map[string]struct{ inserted, flushed, want pglogrepl.LSN }{
		"the header of a segment": {0x3000028, 0x3000000, 0x3000000}, // nothing to wait for
		"the header of a page":    {0x3002018, 0x3002000, 0x3002000},
		"inside a page":           {0x3000128, 0x3000100, 0x3000128},
		"all is flushed":          {0x3000100, 0x3000100, 0x3000100},
	} {
		if got := (wal{inserted: c.inserted, flushed: c.flushed}).end(); got != c.want {
			t.Errorf("%s: %s, want %s", what, got, c.want)
		}
	}
}
