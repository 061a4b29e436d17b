package rabbitmq

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
)

func TestErrorClasses(t *testing.T) {
	to, err := open(relay.Address{URL: "amqp://rabbit?exchange=events"})
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		code   int
		reason string
		class  sink.ErrorClass
		hint   string
	}{
		{amqp.NotFound, "NOT_FOUND - no exchange 'events' in vhost '/'", sink.Fatal, hintExchange},
		{amqp.AccessRefused, "ACCESS_REFUSED - write access to exchange 'events' in vhost '/' refused for user 'u'", sink.Fatal, hintRights},
		{amqp.AccessRefused, "ACCESS_REFUSED - Login was refused using authentication mechanism PLAIN", sink.Fatal, hintLogin},
		{amqp.NotAllowed, "NOT_ALLOWED - vhost shop not found", sink.Fatal, hintVhost},
		{amqp.NotAllowed, "NOT_ALLOWED - access to vhost 'shop' refused for user 'u': connection limit (1) is reached", sink.Transient, ""},
		{amqp.ConnectionForced, "CONNECTION_FORCED - broker forced connection closure with reason 'shutdown'", sink.Transient, ""},
		{amqp.InternalError, "INTERNAL_ERROR", sink.Transient, ""},
	} {
		err := to.classify(&amqp.Error{Code: test.code, Reason: test.reason, Server: true})
		if sink.Class(err) != test.class || sink.Hint(err) != test.hint || !strings.Contains(err.Error(), test.reason) {
			t.Errorf("%s: %v (%s, hint %q); want %s, hint %q", test.reason, err, sink.Class(err), sink.Hint(err), test.class, test.hint)
		}
	}
}

// TestUnrepresentable checks that a message is rejected before the server would close the connection because of it.
func TestUnrepresentable(t *testing.T) {
	to, err := open(relay.Address{URL: "amqp://rabbit"})
	if err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		message relay.Message
		class   sink.ErrorClass
	}{
		"no queue":          {relay.Message{Type: "order.placed"}, sink.Fatal},
		"long routing key":  {relay.Message{Topic: strings.Repeat("x", 256)}, sink.Permanent},
		"long header":       {relay.Message{Topic: "q", Headers: []relay.Header{{Name: "ce-subject", Value: strings.Repeat("x", maxHeaderBytes)}}}, sink.Permanent},
		"long header names": {relay.Message{Topic: "q", Headers: []relay.Header{{Name: strings.Repeat("x", 256)}}}, sink.Permanent},
	} {
		rejected, err := to.Send(t.Context(), []relay.Message{test.message})
		if err != nil || len(rejected) != 1 || sink.Class(rejected[0].Err) != test.class {
			t.Errorf("%s: rejected %v, error %v; want a %s error", name, rejected, err, test.class)
		}
	}
}

// acceptPending accepts and closes all connections that were made to a listener before the call.
func acceptPending(t *testing.T, listener net.Listener) {
	t.Helper()
	last, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer last.Close()
	for {
		conn, err := listener.Accept()
		if err != nil {
			t.Fatal(err)
		}
		conn.Close()
		if conn.RemoteAddr().String() == last.LocalAddr().String() {
			return
		}
	}
}

// TestNoAnswer connects to a server that accepts connections and says nothing.
func TestNoAnswer(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	to, err := open(relay.Address{URL: "amqp://" + listener.Addr().String() + "?exchange=events"})
	if err != nil {
		t.Fatal(err)
	}
	message := []relay.Message{{ID: "1", Type: "order.placed"}}
	to.patience = 50 * time.Millisecond
	if _, err := to.Send(t.Context(), message); err == nil || sink.Class(err) != sink.Transient || !strings.Contains(err.Error(), "has not confirmed") {
		t.Errorf("error %v, want a transient one", err)
	}
	short, cancel := context.WithTimeout(t.Context(), to.patience)
	defer cancel()
	if err := to.Check(short); sink.Hint(err) != hintRunning {
		t.Errorf("check: %v, hint %q; want %q", err, sink.Hint(err), hintRunning)
	}
	ctx, cancel := context.WithCancel(t.Context())
	to.patience = patience
	acceptPending(t, listener) // the calls before may have ended before they connected
	go func() {
		defer cancel()
		if conn, err := listener.Accept(); err == nil {
			context.AfterFunc(t.Context(), func() { conn.Close() })
		}
	}()
	if _, err := to.Send(ctx, message); !errors.Is(err, context.Canceled) {
		t.Errorf("error %v, want %v", err, context.Canceled)
	}
}
