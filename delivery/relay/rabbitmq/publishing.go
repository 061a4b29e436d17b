package rabbitmq

import (
	"bytes"
	"cmp"
	"errors"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/projectors/sink"
)

const (
	// maxName is the longest text of most fields, such as the routing key, in bytes.
	maxName = 255
	// maxHeaderBytes keeps the headers below the size of a frame, 128 KiB. The server closes the connection if they are not.
	maxHeaderBytes = 100_000
)

// route returns the exchange and the routing key of a message. The exchange "" has every queue, by its name.
func (a *address) route(m *relay.Message) (exchange, key string) {
	if a.exchange != "" {
		return a.exchange, cmp.Or(m.Topic, m.Type)
	}
	return "", cmp.Or(m.Topic, a.queue)
}

// validate returns an error for a message that RabbitMQ cannot represent.
func (t *Target) validate(m *relay.Message) error {
	exchange, key := t.address.route(m)
	if exchange == "" && key == "" {
		return relay.NoTopic(m, "add exchange=NAME or queue=NAME to the address",
			errors.New("rabbitmq: neither the address nor the message names an exchange or a queue"))
	}
	if len(key) > maxName {
		return sink.Permanentf("rabbitmq: the routing key has %d bytes, and can have %d: %.40s…", len(key), maxName, key)
	}
	size := 0
	for _, h := range m.Headers {
		if len(h.Name) > maxName {
			return sink.Permanentf("rabbitmq: the name of a header has %d bytes, and can have %d: %.40s…", len(h.Name), maxName, h.Name)
		}
		size += len(h.Name) + len(h.Value)
	}
	if size > maxHeaderBytes {
		return sink.Permanentf("rabbitmq: the headers have %d bytes, and can have %d", size, maxHeaderBytes)
	}
	return nil
}

// publishing returns a message in the form of the library, without its headers. Fields that are too long for the
// protocol are omitted: the headers have them, too.
func publishing(m *relay.Message) amqp.Publishing {
	p := amqp.Publishing{DeliveryMode: amqp.Persistent, ContentType: m.ContentType, Timestamp: m.Time, Body: m.Body}
	if len(m.ID) <= maxName {
		p.MessageId = m.ID
	}
	if len(m.Type) <= maxName {
		p.Type = m.Type
	}
	return p
}

// isCopy reports whether the server has returned this message.
func isCopy(m *relay.Message, key string, r *amqp.Return) bool {
	return r.RoutingKey == key && (r.MessageId == m.ID || r.MessageId == "") && bytes.Equal(r.Body, m.Body)
}
