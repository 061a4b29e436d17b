package nats

import (
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/projectors/sink"
)

// Check returns an error if no server answers, the credentials are refused, or no stream has the subject. It does not
// find out whether the user can publish to the subject.
func (t *target) Check(ctx context.Context) error {
	defer t.watch(ctx)()
	js, err := t.connect()
	if err != nil {
		return err
	}
	if t.subject == "" {
		_, err = js.AccountInfo(ctx)
	} else {
		_, err = js.StreamNameBySubject(ctx, t.subject)
	}
	switch {
	case err == nil:
		return nil
	case errors.Is(err, jetstream.ErrStreamNotFound):
		return sink.Fatalf("add the subject to a stream", "nats subject %q: no stream has it: %w", t.subject, err)
	case errors.Is(err, jetstream.ErrJetStreamNotEnabled), errors.Is(err, jetstream.ErrJetStreamNotEnabledForAccount):
		return sink.Fatalf("enable JetStream", "nats: %w", err)
	}
	return fmt.Errorf("nats: %w", err)
}
