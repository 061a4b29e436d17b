package rabbitmq

import (
	"fmt"
	"io"
	"net"
	"net/url"
	"sync"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/test/relaytest"
)

func (s *server) closes(t *testing.T) {
	u, err := url.Parse(s.url + "?queue=" + s.queue(t, "", "", nil))
	if err != nil {
		t.Fatal(err)
	}
	proxy := relaytest.Proxy(t, u.Host)
	u.Host = proxy.Address()
	relaytest.Closes(t, proxy, func() (relay.Target, error) { return Open(t.Context(), relay.Address{URL: u.String()}) })
}

// TestCloseWithHeartbeats closes the connection to a server that sends heartbeats but no answers, as RabbitMQ does
// while it lacks memory or disk space. The library extends its deadline at each heartbeat.
func TestCloseWithHeartbeats(t *testing.T) {
	client, server := net.Pipe()
	var serving sync.WaitGroup
	defer serving.Wait()
	defer server.Close()
	serving.Go(func() { _, _ = io.Copy(io.Discard, server) })
	serving.Go(func() {
		for _, method := range []string{
			"\x00\x0a\x00\x0a\x00\x09\x00\x00\x00\x00\x00\x00\x00\x05PLAIN\x00\x00\x00\x05en_US", // connection.start
			"\x00\x0a\x00\x1e\x00\x00\x00\x02\x00\x00\x00\x00",                                   // connection.tune
			"\x00\x0a\x00\x29\x00", // connection.open-ok
		} {
			_, _ = server.Write(fmt.Appendf(nil, "\x01\x00\x00\x00\x00\x00%c%s\xce", len(method), method))
		}
		for range time.Tick(50 * time.Millisecond) {
			if _, err := server.Write([]byte("\x08\x00\x00\x00\x00\x00\x00\xce")); err != nil {
				return
			}
		}
	})
	l := &link{socket: newBufferedSocket(client)}
	var err error
	config := amqp.Config{SASL: []amqp.Authentication{&amqp.PlainAuth{}}, Heartbeat: time.Hour} // no timeout of the library ends the test
	if l.connection, err = amqp.Open(l.socket, config); err != nil {
		t.Fatal(err)
	}
	closed := make(chan error)
	go func() { closed <- (&Target{link: l}).Close() }()
	select {
	case err := <-closed:
		if err != nil || !l.connection.IsClosed() {
			t.Errorf("error %v, closed %t", err, l.connection.IsClosed())
		}
	case <-time.After(20 * time.Second):
		t.Fatal("Close hangs")
	}
}
