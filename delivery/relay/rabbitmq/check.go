package rabbitmq

import (
	"context"

	"github.com/lanternist/lanternist/projectors/sink"
)

// Check returns an error if the server does not answer or refuses the login, or if the exchange or queue does not exist.
// It is for a person who checks a configuration: sink.Hint returns what to do. It does not know whether the user
// may write to the exchange.
func (t *Target) Check(ctx context.Context) error {
	err := t.inspect(ctx)
	if err == nil {
		return nil
	}
	if err = t.classify(err); sink.Class(err) == sink.Transient {
		return sink.Fatalf(hintRunning, "%w", err)
	}
	return err
}

func (t *Target) inspect(ctx context.Context) error {
	l, err := t.dial(ctx)
	if err != nil {
		return err
	}
	defer l.close()
	defer closeAfter(ctx, l.socket)()
	// A passive declaration only asks whether the name exists. The server ignores the other arguments.
	if t.address.queue != "" {
		_, err = l.channel.QueueDeclarePassive(t.address.queue, true, false, false, false, nil)
	} else if t.address.exchange != "" {
		err = l.channel.ExchangeDeclarePassive(t.address.exchange, "topic", true, false, false, false, nil)
	}
	return err
}
