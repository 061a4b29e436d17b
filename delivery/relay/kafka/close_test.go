package kafka

import (
	"net"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/relaytest"
)

// behindProxy is a listener with the address of its proxy, so that the broker names that to its clients.
type behindProxy struct {
	net.Listener
	address net.Addr
}

func (l behindProxy) Addr() net.Addr { return l.address }

func TestClose(t *testing.T) {
	var proxy *faultproxy.Proxy
	cluster(t, kfake.NumBrokers(1), kfake.ListenFn(func(network, address string) (net.Listener, error) {
		listener, err := new(net.ListenConfig).Listen(t.Context(), network, address)
		if err != nil {
			return nil, err
		}
		proxy = relaytest.Proxy(t, listener.Addr().String())
		public, err := net.ResolveTCPAddr("tcp", proxy.Address())
		return behindProxy{listener, public}, err
	}))
	relaytest.Closes(t, proxy, func() (relay.Target, error) {
		return Open(t.Context(), relay.Address{URL: "kafka://" + proxy.Address() + "/orders?compression=none"})
	})
}
