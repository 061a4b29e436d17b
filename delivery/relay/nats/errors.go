package nats

import (
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/internal/natsconn"
	"github.com/lanternist/lanternist/projectors/sink"
)

// Codes of JetStream that the client does not name.
const (
	accountLimits  jetstream.ErrorCode = 10002
	headerTooLarge jetstream.ErrorCode = 10097
	streamSealed   jetstream.ErrorCode = 10109
)

// connectError returns the error of a connection with its class.
func connectError(err error) error {
	if natsconn.LoginRefused(err) {
		return sink.Fatalf("check the user and password in the URL, or its creds_file", "%w", err)
	}
	return err
}

// classify returns the error of a message with its class.
func (t *target) classify(ctx context.Context, m *relay.Message, err error) error {
	subject := t.subjectOf(m)
	if errors.Is(err, jetstream.ErrNoStreamResponse) {
		err = t.explain(ctx, subject, err)
	}
	err = fmt.Errorf("nats subject %q: %w", subject, err)
	var code jetstream.ErrorCode
	if api, ok := errors.AsType[*jetstream.APIError](err); ok {
		code = api.ErrorCode
	}
	switch {
	case subject == "":
		return relay.NoTopic(m, "write the subject at the end of the URL, or give the relay a topic", err)
	case errors.Is(err, jetstream.ErrStreamNotFound):
		return relay.WrongTopic(m, "add the subject to a stream", err)
	case errors.Is(err, nats.ErrPermissionViolation):
		return relay.WrongTopic(m, "allow the user to publish to the subject, and to subscribe to _INBOX.>", err)
	case errors.Is(err, nats.ErrBadSubject):
		return relay.WrongTopic(m, "change the subject in the URL", err)
	case code == streamSealed:
		return relay.WrongTopic(m, "choose another stream: this one is sealed", err)
	case errors.Is(err, jetstream.ErrInvalidJSAck):
		return relay.WrongTopic(m, "another program answers the messages of this subject: choose another subject", err)
	case errors.Is(err, nats.ErrHeadersNotSupported):
		return sink.Fatalf("use NATS 2.2 or later", "%w", err)
	case errors.Is(err, nats.ErrMaxPayload):
		return sink.Permanentf("%w: the message has %d bytes and its headers, and max_payload is %d", err, len(m.Body), t.maxPayload())
	case code == jetstream.JSErrCodeStreamMessageExceedsMaximum, code == headerTooLarge:
		return sink.Permanentf("%w: the message has %d bytes and its headers", err, len(m.Body))
	}
	if api, ok := errors.AsType[*jetstream.APIError](err); ok && api.Code == 400 && code != accountLimits {
		return sink.Permanentf("%w", err)
	}
	return err
}

// explain returns ErrStreamNotFound if no stream has the subject. The server gives the same answer if the stream has no
// leader now.
func (t *target) explain(ctx context.Context, subject string, err error) error {
	if _, reason := t.js.StreamNameBySubject(ctx, subject); errors.Is(reason, jetstream.ErrStreamNotFound) {
		return fmt.Errorf("no stream has it: %w", reason)
	}
	return err
}

func (t *target) maxPayload() int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.conn.MaxPayload()
}
