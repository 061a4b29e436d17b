package rabbitmq

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/relaytest"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestRabbitMQ runs the suite and the tests of the server's answers, because a server takes long to start.
func TestRabbitMQ(t *testing.T) {
	testplan.Subject(t, "events/brokers")
	s := newServer(t)
	relaytest.Run(t, func(t *testing.T) relaytest.Service {
		exchange := s.exchange(t)
		to := s.target(t, "?exchange="+exchange)
		return relaytest.Service{
			Kind: "rabbitmq", Name: "RabbitMQ " + devstack.RabbitMQVersion, Target: to, TooLarge: devstack.RabbitMQMaxBytes, Reason: "PRECONDITION_FAILED",
			Received: s.consume(t, s.queue(t, exchange, "#", nil)),
			Interrupt: func(*testing.T) {
				socket := to.link.socket
				go func() { _ = socket.Close() }()
			},
		}
	})
	t.Run("rejects what no queue is bound for", s.unroutable)
	t.Run("repeats what a full queue does not accept", s.fullQueue)
	t.Run("waits for a server that does not read", s.silent)
	t.Run("closes in each state of the server", s.closes)
	t.Run("checks the address", s.check)
	t.Run("sends a long attribute in the body", func(t *testing.T) {
		queue := s.queue(t, "", "", nil)
		relaytest.LongAttribute(t, s.target(t, "?queue="+queue), maxHeaderBytes+1, s.consume(t, queue))
	})
}

// server is a RabbitMQ with a channel for the tests.
type server struct {
	url     string
	channel *amqp.Channel
	names   int
}

func newServer(t *testing.T) *server {
	t.Helper()
	s := &server{url: devstack.RabbitMQ(t).URL()}
	connection, err := amqp.Dial(s.url)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { connection.Close() })
	if s.channel, err = connection.Channel(); err != nil {
		t.Fatal(err)
	}
	return s
}

// target opens a target. rest follows the host in the URL.
func (s *server) target(t *testing.T, rest string) *Target {
	t.Helper()
	to, err := open(relay.Address{URL: s.url + rest})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := to.Close(); err != nil {
			t.Error(err)
		}
	})
	return to
}

func (s *server) name() string {
	s.names++
	return fmt.Sprintf("orders-%d", s.names)
}

// exchange returns the name of a new topic exchange.
func (s *server) exchange(t *testing.T) string {
	t.Helper()
	name := s.name()
	if err := s.channel.ExchangeDeclare(name, "topic", true, false, false, false, nil); err != nil {
		t.Fatal(err)
	}
	return name
}

// queue returns the name of a new queue, and binds it to an exchange if there is one.
func (s *server) queue(t *testing.T, exchange, key string, arguments amqp.Table) string {
	t.Helper()
	name := s.name()
	if _, err := s.channel.QueueDeclare(name, true, false, false, false, arguments); err != nil {
		t.Fatal(err)
	}
	if exchange != "" {
		if err := s.channel.QueueBind(name, key, exchange, false, nil); err != nil {
			t.Fatal(err)
		}
	}
	return name
}

// consume returns a function that returns the messages of a queue so far.
func (s *server) consume(t *testing.T, queue string) func(context.Context) ([]relay.Message, error) {
	t.Helper()
	deliveries, err := s.channel.Consume(queue, queue, true, false, false, false, nil)
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	var got []relay.Message
	go func() {
		for d := range deliveries {
			m := relay.Message{ID: d.MessageId, ContentType: d.ContentType, Body: d.Body}
			for name, value := range d.Headers {
				m.Headers = append(m.Headers, relay.Header{Name: name, Value: fmt.Sprint(value)})
			}
			mu.Lock()
			got = append(got, m)
			mu.Unlock()
		}
	}()
	return func(context.Context) ([]relay.Message, error) {
		mu.Lock()
		defer mu.Unlock()
		return append([]relay.Message(nil), got...), nil
	}
}

func (s *server) unroutable(t *testing.T) {
	exchange := s.exchange(t)
	s.queue(t, exchange, "order.*", nil)
	to := s.target(t, "?exchange="+exchange)
	messages := []relay.Message{relaytest.Message(to, "a", 1), relaytest.Message(to, "b", 2), relaytest.Message(to, "c", 3)}
	messages[1].Topic = "invoice.sent"
	rejected, err := to.Send(t.Context(), messages)
	if err != nil || len(rejected) != 1 || rejected[0].Index != 1 || sink.Class(rejected[0].Err) != sink.Permanent ||
		!strings.Contains(rejected[0].Err.Error(), "312 NO_ROUTE") {
		t.Errorf("rejected %v, error %v; want message 1, permanently", rejected, err)
	}
	to = s.target(t, "?mandatory=false&exchange="+exchange)
	if rejected, err := to.Send(t.Context(), messages); err != nil || len(rejected) > 0 {
		t.Errorf("with mandatory=false: rejected %v, error %v", rejected, err)
	}
	to = s.target(t, "?queue=missing")
	messages[1].Topic = "missing, too"
	rejected, err = to.Send(t.Context(), messages)
	if err != nil || len(rejected) != 3 || sink.Hint(rejected[0].Err) != hintQueue || sink.Class(rejected[1].Err) != sink.Permanent {
		t.Errorf("missing queues: rejected %v, error %v; want a fatal error for the address and a permanent one for the topic", rejected, err)
	}
}

func (s *server) fullQueue(t *testing.T) {
	queue := s.queue(t, "", "", amqp.Table{"x-max-length": 1, "x-overflow": "reject-publish"})
	to := s.target(t, "?queue="+queue)
	var refused error
	for number := 0; refused == nil && number < 100; number++ {
		rejected, err := to.Send(t.Context(), []relay.Message{relaytest.Message(to, "a", number)})
		if err != nil {
			t.Fatal(err)
		}
		if len(rejected) > 0 {
			refused = rejected[0].Err
		}
	}
	if refused == nil || sink.Class(refused) != sink.Transient {
		t.Errorf("a full queue: %v; want a transient error", refused)
	}
}

// silent sends through a gate that is closed, until a call of Send gives up. The messages arrive when it opens, and once
// more, but not after later ones.
func (s *server) silent(t *testing.T) {
	queue := s.queue(t, "", "", nil)
	gate := newGate(t, s.url)
	to, err := open(relay.Address{URL: gate.url + "?queue=" + queue})
	if err != nil {
		t.Fatal(err)
	}
	defer to.Close()
	send := func(number int) error {
		rejected, err := to.Send(t.Context(), []relay.Message{relaytest.Message(to, "a", number)})
		if len(rejected) > 0 {
			t.Fatal(rejected)
		}
		return err
	}
	if err := send(1); err != nil {
		t.Fatal(err)
	}
	gate.closed.Lock()
	to.patience = 50 * time.Millisecond
	for range 3 {
		if err := send(2); err == nil || sink.Class(err) != sink.Transient {
			t.Errorf("error %v, want a transient one", err)
		}
	}
	gate.closed.Unlock()
	to.patience = patience
	for number := 2; number <= 3; number++ {
		if err := send(number); err != nil {
			t.Fatal(err)
		}
	}
	var got []string
	received := s.consume(t, queue)
	devstack.Eventually(t, time.Minute, func() error {
		all, err := received(t.Context())
		got = nil
		for _, m := range all {
			got = append(got, m.ID[len(m.ID)-1:])
		}
		if len(all) < 4 {
			return fmt.Errorf("received %v", got)
		}
		return err
	})
	if strings.Join(got, " ") != "1 2 2 3" {
		t.Errorf("received %v, want 1 2 2 3", got)
	}
}

// gate forwards connections to a server. While it is closed, nothing passes to the server.
type gate struct {
	url    string
	closed sync.Mutex
}

func newGate(t *testing.T, server string) *gate {
	t.Helper()
	u, err := url.Parse(server)
	if err != nil {
		t.Fatal(err)
	}
	behind := u.Host
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	u.Host = listener.Addr().String()
	g := &gate{url: u.String()}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", behind)
			if err != nil {
				client.Close()
				continue
			}
			go func() { defer client.Close(); io.Copy(client, server) }()
			go func() { defer server.Close(); io.Copy(through{g, server}, client) }()
		}
	}()
	return g
}

// through writes when the gate is open.
type through struct {
	gate *gate
	net.Conn
}

func (w through) Write(p []byte) (int, error) {
	w.gate.closed.Lock()
	defer w.gate.closed.Unlock()
	return w.Conn.Write(p)
}

func (s *server) check(t *testing.T) {
	exchange, queue := s.exchange(t), s.queue(t, "", "", nil)
	u, err := url.Parse(s.url)
	if err != nil {
		t.Fatal(err)
	}
	password, _ := u.User.Password()
	for _, test := range []struct{ url, hint string }{
		{s.url, ""},
		{s.url + "?exchange=" + exchange, ""},
		{s.url + "/%2F?queue=" + queue, ""},
		{s.url + "?exchange=missing", hintExchange},
		{s.url + "?queue=missing", hintQueue},
		{s.url + "/missing", hintVhost},
		{strings.Replace(s.url, password, "hunter2", 1), hintLogin},
		{strings.Replace(s.url, "amqp", "amqps", 1), hintRunning},
	} {
		to, err := open(relay.Address{URL: test.url})
		if err != nil {
			t.Fatal(err)
		}
		err = to.Check(t.Context())
		if (err == nil) != (test.hint == "") || sink.Hint(err) != test.hint {
			t.Errorf("%s: %v, hint %q; want %q", strings.Replace(test.url, password, "…", 1), err, sink.Hint(err), test.hint)
		}
		if err != nil && (strings.Contains(err.Error(), password) || strings.Contains(err.Error(), "hunter2")) {
			t.Errorf("the error has the password: %v", err)
		}
		if test.hint == hintExchange {
			if _, err := to.Send(t.Context(), []relay.Message{relaytest.Message(to, "a", 1)}); sink.Hint(err) != test.hint {
				t.Errorf("send: %v, hint %q; want %q", err, sink.Hint(err), test.hint)
			}
		}
	}
}
