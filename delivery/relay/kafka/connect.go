package kafka

import (
	"context"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/projectors/sink"
)

const (
	// patience is how long a call of Send waits for the brokers. The client repeats its requests meanwhile. An election of
	// new leaders takes less.
	patience = time.Minute
	// reasonWithin is how long a call that has failed asks for the reason.
	reasonWithin = 10 * time.Second
)

// connect returns when the brokers answer and when the client has no records of earlier calls. So a message that is
// sent again cannot be stored before its first copy and after later messages.
func (t *Target) connect(ctx context.Context) error {
	if t.outdated {
		t.disconnect()
	}
	if t.client == nil {
		client, err := t.newClient()
		if err != nil {
			return err
		}
		t.client = client
	}
	if !t.ready {
		if err := t.inspect(ctx, t.client); err != nil {
			return err
		}
		t.ready = true
	}
	if t.unfinished == nil {
		return nil
	}
	select {
	case <-t.unfinished:
		t.unfinished = nil
		return nil
	case <-ctx.Done():
		return t.unconfirmed()
	}
}

// reason returns why the brokers have not confirmed messages in time.
func (t *Target) reason(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, reasonWithin)
	defer cancel()
	if err := t.inspect(ctx, t.client); err != nil {
		return err
	}
	return t.unconfirmed()
}

func (t *Target) unconfirmed() error {
	return fmt.Errorf("kafka: %s answers, but has not confirmed all messages within %s", t.address, t.patience)
}

// failed returns the error of a call that has ended early. The next call asks the brokers whether they answer. After an
// error that needs a person, it does so with a new client.
func (t *Target) failed(ctx context.Context, err error) error {
	t.ready = false
	if ctx.Err() != nil {
		return ctx.Err()
	}
	t.outdated = sink.Class(err) != sink.Transient
	return err
}

// disconnect closes the client. The next call of Send begins with a new one.
func (t *Target) disconnect() {
	if t.client != nil {
		t.client.Close()
	}
	t.client, t.ready, t.outdated, t.unfinished = nil, false, false, nil
}
