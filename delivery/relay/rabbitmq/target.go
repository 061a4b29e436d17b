package rabbitmq

import (
	"context"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/outgoing"
)

const (
	maxMessages     = 1000
	maxRequestBytes = 16 << 20
	// patience is how long a call of Send waits for the server.
	patience = time.Minute
)

// Target sends messages to RabbitMQ.
type Target struct {
	address  *address
	tls      *outgoing.Trust
	patience time.Duration
	link     *link // nil before the first call of Send, and after an error
	// unfinished has the answers to a call of Send that ended before they arrived.
	unfinished <-chan answers
}

var _ relay.Target = (*Target)(nil)

// Open returns a target for an address that the package comment describes. It connects at the first call of Send.
func Open(_ context.Context, given relay.Address) (relay.Target, error) { return open(given) }

func open(given relay.Address) (*Target, error) {
	a, err := parse(given)
	if err != nil {
		return nil, err
	}
	t := &Target{address: a, patience: patience}
	if t.tls, err = (outgoing.TLS{CAFile: a.caFile, CertFile: a.certFile, KeyFile: a.keyFile}).Trust(); err != nil {
		return nil, fmt.Errorf("rabbitmq address: %w", err)
	}
	return t, nil
}

// Capabilities implements relay.Target. The binding is that of Knative: CloudEvents have none for AMQP 0.9.1.
func (t *Target) Capabilities() relay.Capabilities {
	return relay.Capabilities{
		Order: true, MaxMessages: maxMessages, MaxRequestBytes: maxRequestBytes, Binding: relay.Binding{Prefix: "ce-", MaxHeaderBytes: maxHeaderBytes},
	}
}

// Close implements relay.Target.
func (t *Target) Close() error {
	t.disconnect()
	return nil
}

func (t *Target) disconnect() {
	if t.link == nil {
		return
	}
	if t.unfinished != nil { // the server may not read any more
		_ = t.link.socket.Close()
	}
	t.link.close()
	t.link, t.unfinished = nil, nil
}
