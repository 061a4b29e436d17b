package webhook

import (
	"context"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/test/relaytest"
)

func TestSuite(t *testing.T) {
	relaytest.Run(t, func(t *testing.T) relaytest.Service {
		r := newReceiver(t)
		return relaytest.Service{
			Kind: "webhook", Name: "the library Standard Webhooks 1.3.0", Target: r.open(), TooLarge: r.sizeMax, Reason: "bytes are too many",
			Accept: func(*testing.T) {
				r.mu.Lock()
				r.sizeMax *= 2
				r.mu.Unlock()
			},
			Received: func(context.Context) ([]relay.Message, error) {
				r.mu.Lock()
				defer r.mu.Unlock()
				return slices.Clone(r.messages), nil
			},
			// Some messages are stored, but the sender gets no answer. Connections that are not in use break, too.
			Interrupt: func(*testing.T) {
				r.mu.Lock()
				r.breaks = 7
				r.mu.Unlock()
				r.CloseClientConnections()
			},
		}
	})
}
