package rabbitmq

import (
	"cmp"
	"context"
	"errors"
	"net"
	"sync/atomic"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/outgoing"
)

// closeWithin is how long a link waits for the server's answer when it is closed.
const closeWithin = time.Second

// link is a connection with one channel that confirms messages. The order of messages is kept only within a channel.
type link struct {
	socket     *bufferedSocket
	connection *amqp.Connection
	channel    *amqp.Channel
	// returned has the messages that no queue is bound for. The server sends them back before it confirms them, so there is
	// room for all of one call.
	returned chan amqp.Return
	closed   chan *amqp.Error       // why the server closed the channel
	blocked  atomic.Pointer[string] // why the server accepts no messages now, such as a full disk
}

// dial connects and logs in. The library returns ErrCredentials also if the connection breaks during the login, because
// RabbitMQ closes it without a reason. So there is a second attempt.
func (t *Target) dial(ctx context.Context) (*link, error) {
	l, err := t.dialOnce(ctx)
	if errors.Is(err, amqp.ErrCredentials) && ctx.Err() == nil {
		l, err = t.dialOnce(ctx)
	}
	if err != nil && ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return l, err
}

func (t *Target) dialOnce(ctx context.Context) (*link, error) {
	l := &link{}
	conf, invalid := t.tls.Current()
	config := amqp.Config{Vhost: t.address.vhost, TLSClientConfig: conf, Properties: amqp.NewConnectionProperties()}
	config.Properties.SetClientConnectionName("lanternist")
	config.SASL = []amqp.Authentication{&amqp.PlainAuth{Username: t.address.user, Password: t.address.password}}
	if t.address.user == "" {
		config.SASL = []amqp.Authentication{&amqp.ExternalAuth{}}
	}
	stop := func() bool { return true }
	config.Dial = func(network, host string) (net.Conn, error) {
		socket, err := new(net.Dialer).DialContext(ctx, network, host)
		if err != nil {
			return nil, err
		}
		l.socket, stop = newBufferedSocket(socket), closeAfter(ctx, socket)
		return l.socket, nil
	}
	defer func() { stop() }()
	var err error
	if l.connection, err = amqp.DialConfig(t.address.scheme+"://"+t.address.host, config); err != nil {
		return nil, outgoing.Mention(err, invalid)
	}
	if err := l.openChannel(); err != nil {
		l.close()
		return nil, err
	}
	blocked := l.connection.NotifyBlocked(make(chan amqp.Blocking, 1))
	go func() {
		for b := range blocked { // until the connection is closed
			if b.Active {
				l.blocked.Store(&b.Reason)
			} else {
				l.blocked.Store(nil)
			}
		}
	}()
	return l, nil
}

// closeAfter closes a socket when ctx ends, because the library does not observe a context while it reads or writes. The
// result ends that.
func closeAfter(ctx context.Context, socket net.Conn) (stop func() bool) {
	return context.AfterFunc(ctx, func() { _ = socket.Close() })
}

// openChannel opens the channel, or a new one after the server has closed it.
func (l *link) openChannel() (err error) {
	if l.channel, err = l.connection.Channel(); err != nil {
		return err
	}
	l.returned = l.channel.NotifyReturn(make(chan amqp.Return, maxMessages))
	l.closed = l.channel.NotifyClose(make(chan *amqp.Error, 1))
	return l.channel.Confirm(false)
}

// outbound is a message on its way.
type outbound struct {
	index         int // in the messages of the call
	exchange, key string
	mandatory     bool
	publishing    amqp.Publishing
	headers       []relay.Header
}

// answers are those of the server to a batch.
type answers struct {
	refused []int // indexes of the messages that it has not confirmed
	// broken is why the server closed the channel, or nil. If it is set, it is not known what became of the refused ones.
	broken   error
	returned []amqp.Return // no queue is bound for them. The server confirms them nevertheless
}

// publish sends messages and waits for the answers. It ends early only when the connection breaks.
func (l *link) publish(batch []outbound) (a answers) {
	confirmations := make([]*amqp.DeferredConfirmation, len(batch))
	table := amqp.Table{} // the library encodes it before it returns
	l.socket.hold()
	for n, o := range batch {
		clear(table)
		for _, h := range o.headers {
			table[h.Name] = h.Value
		}
		o.publishing.Headers = table
		if confirmations[n], a.broken = l.channel.PublishWithDeferredConfirm(o.exchange, o.key, o.mandatory, false, o.publishing); a.broken != nil {
			break
		}
	}
	a.broken = cmp.Or(a.broken, l.socket.flush())
	for n, c := range confirmations {
		if c == nil || !c.Wait() {
			a.refused = append(a.refused, batch[n].index)
		}
	}
	if l.channel.IsClosed() {
		a.broken = amqp.ErrClosed
		if reason := <-l.closed; reason != nil {
			a.broken = reason
		}
	}
	for {
		select {
		case r, open := <-l.returned:
			if !open {
				return a
			}
			a.returned = append(a.returned, r)
		default:
			return a
		}
	}
}

// close closes the connection. It does not use CloseDeadline, because each heartbeat of the server extends that deadline.
func (l *link) close() {
	defer time.AfterFunc(closeWithin, func() { _ = l.socket.Close() }).Stop()
	_ = l.connection.Close()
	_ = l.socket.Close()
}
