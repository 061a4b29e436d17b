package nats

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/natsconn"
	"github.com/lanternist/lanternist/internal/outgoing"
)

const (
	maxMessages     = 1000
	maxRequestBytes = 8 << 20
	// maxHeaderBytes leaves room for separators and Nats-Msg-Id in the 65,535 bytes that a stream stores of headers.
	maxHeaderBytes = 62_000
	// confirmWithin is the longest time that the server may take to confirm a message.
	confirmWithin = 10 * time.Second
	// interruptAfter is how long a call may continue after its context has ended, before its connection is closed.
	interruptAfter = time.Second
)

type target struct {
	servers, subject string
	options          []nats.Option
	sockets          *outgoing.Sockets // of conn

	mu     sync.Mutex
	conn   *nats.Conn // nil before the first use
	js     jetstream.JetStream
	inbox  *inbox
	denied []error // what the server has forbidden

	denials chan struct{} // has a value after denied has grown
}

// Open returns a target for an address. It does not connect.
func Open(_ context.Context, address relay.Address) (relay.Target, error) {
	servers, subject, files, err := parse(address)
	if err != nil {
		return nil, err
	}
	options, err := files.Options()
	if err != nil {
		return nil, fmt.Errorf("nats: %w", err)
	}
	return &target{servers: servers, subject: subject, options: options, sockets: newSockets(), denials: make(chan struct{}, 1)}, nil
}

func newSockets() *outgoing.Sockets {
	return outgoing.NewSockets((&net.Dialer{Timeout: nats.DefaultTimeout}).DialContext)
}

// Capabilities implements relay.Target.
func (t *target) Capabilities() relay.Capabilities {
	return relay.Capabilities{
		Order: true, Deduplicate: true, MaxMessages: maxMessages, MaxRequestBytes: maxRequestBytes,
		Binding: relay.Binding{Prefix: "ce-", ContentType: contentType, Escape: true, MaxHeaderBytes: maxHeaderBytes},
	}
}

// Close implements relay.Target.
func (t *target) Close() error {
	t.disconnect()
	return nil
}

// disconnect closes the sockets first. Otherwise the client waits for the server to read what is not confirmed anyway.
func (t *target) disconnect() {
	t.sockets.Close()
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.conn != nil {
		t.conn.Close()
	}
}

// watch closes the sockets if ctx ends and stop is not called soon afterwards. The client observes no context while it
// connects or writes, and each write to a silent server blocks for a minute. The next call begins a new connection.
func (t *target) watch(ctx context.Context) (stop func()) {
	if t.sockets.Closed() {
		t.disconnect()
		t.sockets = newSockets()
	}
	stopped, finished := make(chan struct{}), make(chan struct{})
	cancel := context.AfterFunc(ctx, func() {
		defer close(finished)
		select {
		case <-stopped:
		case <-time.After(interruptAfter):
			t.sockets.Close()
		}
	})
	return func() {
		if close(stopped); !cancel() {
			<-finished
		}
	}
}

// connect returns the connection. The client closes it by itself if the server refuses the credentials twice; then this
// connects again, and returns the server's error.
func (t *target) connect() (jetstream.JetStream, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.conn != nil && !t.conn.IsClosed() {
		t.denied = slices.DeleteFunc(t.denied, func(err error) bool { return !isInboxDenial(err) })
		return t.js, nil
	}
	t.denied = nil
	options := append(slices.Clip(t.options), nats.SetCustomDialer(t.sockets))
	conn, err := natsconn.Connect(t.servers, "lanternist relay", slog.New(slog.DiscardHandler), options...)
	if err != nil {
		return nil, connectError(err)
	}
	conn.SetErrorHandler(t.handleError)
	js, err := jetstream.New(conn)
	if err == nil {
		t.inbox, err = newInbox(conn)
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	t.conn, t.js = conn, js
	return js, nil
}

// handleError records what the server forbids. It does not answer a forbidden message.
func (t *target) handleError(_ *nats.Conn, _ *nats.Subscription, err error) {
	if !errors.Is(err, nats.ErrPermissionViolation) {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.denied) < maxMessages {
		t.denied = append(t.denied, err)
	}
	select {
	case t.denials <- struct{}{}:
	default: // it has a value
	}
}

// denial returns the server's error if it has forbidden to publish to a subject, or to receive confirmations.
func (t *target) denial(subject string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, err := range t.denied {
		if strings.Contains(err.Error(), `Publish to "`+subject+`"`) || isInboxDenial(err) {
			return err
		}
	}
	return nil
}

// isInboxDenial reports whether the user cannot subscribe to the subject of the confirmations. The client subscribes once
// for each connection.
func isInboxDenial(err error) bool { return strings.Contains(err.Error(), "Subscription to") }
