package relay

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
)

// exhaustedError is a transient error that has used up the attempts of a message.
type exhaustedError struct{ error }

func (e exhaustedError) Unwrap() error { return e.error }

// asRefusal returns the permanent error of a message whose last attempt has failed.
func asRefusal(err error) error {
	if sink.Class(err) == sink.Transient {
		err = exhaustedError{err}
	}
	return sink.Permanentf("%w", err)
}

// retry returns how dead letters are tried again if the receiver has failed, and has not rejected them.
func (r *Relay) retry() *stream.Retry {
	sender := New(r.cfg, r.target) // it has its own buffers, because Handle runs at the same time
	return &stream.Retry{
		First:     cmp.Or(r.cfg.FirstRetry, 5*time.Second),
		Temporary: func(err error) bool { return errors.As(err, &exhaustedError{}) },
		Send: func(ctx context.Context, ev *event.Event) error {
			defer sender.batch.reset()
			err := sender.sendRounds(ctx, []event.Event{*ev}, progress{ofLetters: true}, func(ctx context.Context, round []Message) ([]Rejected, error) {
				return nil, r.dispatcher.call(ctx, round[:1]).errorOf(0) // the messages of one event follow each other
			})
			r.sent.Add(uint64(sender.batch.stored))
			if err == nil || sink.Class(err) == sink.Fatal {
				return err
			}
			return asRefusal(err)
		},
	}
}
