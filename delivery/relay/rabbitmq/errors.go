package rabbitmq

import (
	"context"
	"errors"
	"fmt"
	"strings"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
)

const (
	hintRunning  = "check that RabbitMQ runs, that the host and port are those of the address, and whether it needs amqps://"
	hintLogin    = "check the user and the password of the address; the user guest can log in only from the server's own machine"
	hintVhost    = "check the virtual host of the address, and that the user has access to it"
	hintExchange = "create the exchange, or correct the address; Lanternist does not create exchanges"
	hintQueue    = "create the queue, or correct the address; Lanternist does not create queues"
	hintRights   = "give the user the right to write to the exchange"
)

// isTooLarge reports whether the server closed a channel because of the size of a message. It has no other reason to
// answer a message of this package with that code.
func isTooLarge(err error) bool {
	e, ok := errors.AsType[*amqp.Error](err)
	return ok && e.Server && e.Code == amqp.PreconditionFailed
}

// unroutable returns the error of a message that the server has returned.
func (t *Target) unroutable(m *relay.Message, r *amqp.Return) error {
	if r.Exchange != "" {
		return sink.Permanentf("rabbitmq: %d %s: no queue is bound to the exchange %s for the routing key %q; with mandatory=false in the address, such messages are dropped",
			r.ReplyCode, r.ReplyText, r.Exchange, r.RoutingKey)
	}
	if m.Topic != "" {
		return sink.Permanentf("rabbitmq: %d %s: there is no queue %q, which the message names", r.ReplyCode, r.ReplyText, r.RoutingKey)
	}
	return sink.Fatalf(hintQueue, "rabbitmq: %d %s: there is no queue %q", r.ReplyCode, r.ReplyText, r.RoutingKey)
}

// classify adds class and hint to an error. Errors that can end by themselves are transient.
func (t *Target) classify(err error) error {
	err = fmt.Errorf("rabbitmq: %s: %w", t.address, err)
	e, ok := errors.AsType[*amqp.Error](err)
	if !ok {
		return err
	}
	switch {
	case errors.Is(err, amqp.ErrCredentials), errors.Is(err, amqp.ErrSASL), strings.Contains(e.Reason, "Login was refused"):
		return sink.Fatalf(hintLogin, "%w", err)
	case errors.Is(err, amqp.ErrVhost), e.Code == amqp.NotAllowed && !strings.Contains(e.Reason, "limit"):
		return sink.Fatalf(hintVhost, "%w", err)
	case e.Code == amqp.AccessRefused:
		return sink.Fatalf(hintRights, "%w", err)
	case e.Code == amqp.NotFound && t.address.exchange != "":
		return sink.Fatalf(hintExchange, "%w", err)
	case e.Code == amqp.NotFound:
		return sink.Fatalf(hintQueue, "%w", err)
	}
	return err
}

// failed returns the error of a call of Send that has ended early. The next call connects again, unless the server has
// yet to answer.
func (t *Target) failed(ctx, call context.Context, err error) error {
	var blocked *string
	if t.link != nil {
		blocked = t.link.blocked.Load()
	}
	if t.unfinished == nil {
		t.disconnect()
	}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case call.Err() != nil && blocked != nil:
		return fmt.Errorf("rabbitmq: %s accepts no messages now: %s", t.address, *blocked)
	case call.Err() != nil:
		return fmt.Errorf("rabbitmq: %s has not confirmed all messages within %s", t.address, t.patience)
	}
	return t.classify(err)
}
