package redis

import (
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/test/relaytest"
)

func TestClose(t *testing.T) {
	proxy := relaytest.Proxy(t, start(t).client.Options().Addr)
	relaytest.Closes(t, proxy, func() (relay.Target, error) {
		return Open(t.Context(), relay.Address{URL: "redis://" + proxy.Address() + "?stream=orders"})
	})
}
