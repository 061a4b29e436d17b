package follow

import (
	"context"
	"testing"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/httpapi/wire"
)

// fakeStream calls asked for each request of a keepalive.
type fakeStream struct {
	stats cdc.Stats
	asked func()
}

func (s *fakeStream) Stats() cdc.Stats  { return s.stats }
func (s *fakeStream) RequestKeepalive() { s.asked() }

func TestBareTokenNeedsALiveStream(t *testing.T) {
	for name, c := range map[string]struct{ connected, answers, hasEpoch, want bool }{
		"idle":          {connected: true, answers: true, want: true},
		"silent":        {connected: true},
		"disconnected":  {answers: true},
		"with an epoch": {hasEpoch: true, want: true},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		s := &fakeStream{stats: cdc.Stats{Connected: c.connected, Received: 10}, asked: cancel}
		if c.answers {
			s.asked = func() { s.stats.Keepalive.Time = time.Now() }
		}
		confirmer := &Confirmer{cfg: ConfirmerConfig{Stream: s}}
		if got := confirmer.isOfStream(ctx, wire.ConfirmRequest{LSN: 5, HasEpoch: c.hasEpoch}); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
		cancel()
	}
}
