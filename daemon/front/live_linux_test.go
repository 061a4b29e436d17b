package front

import (
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/test/livetest"
)

func TestForwardedClientThatVanishesFreesItsPlace(t *testing.T) {
	w := newWorld(t)
	quick := func(c *route.Config) { c.StreamHeartbeat, c.StreamStall = 500*time.Millisecond, 3*time.Second }
	holder, asked := w.node("holder", quick), w.node("asked", quick)
	holder.holdLive()
	usual := w.client.Transport
	transport, vanish := livetest.Vanishing(t)
	w.client.Transport = transport
	asked.follow("/v1/live/orders/1")
	vanish()
	w.client.Transport = usual
	w.eventually("the end of the stream", func() bool {
		return len(asked.front.relayed) == 0 && strings.Contains(holder.send("GET /metrics").body, "\nlanternist_live_subscriptions 0\n")
	})
}
