package relay

import (
	"context"
	"crypto/tls"
	"errors"
	"net"

	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/internal/secret"
)

// markingTarget keeps the answers of a target out of the log, because any of them may quote a message.
type markingTarget struct{ Target }

// Send implements Target.
func (t markingTarget) Send(ctx context.Context, messages []Message) ([]Rejected, error) {
	rejected, err := t.Target.Send(ctx, messages)
	marked := outcome{rejected, err}.wrapped(func(err error) error { return secret.HideFromLog(err, summaryOf(err)) })
	return marked.rejected, marked.err
}

// summaryOf returns the part of a target's error that cannot have data. A target can provide its own with secret.HideFromLog.
func summaryOf(err error) string {
	if answer, ok := errors.AsType[*outgoing.StatusError](err); ok {
		return (&outgoing.StatusError{Request: answer.Request, Status: answer.Status, Code: answer.Code, ID: answer.ID}).Error()
	}
	if cause, ok := errors.AsType[*net.OpError](err); ok {
		return cause.Error()
	}
	if cause, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return cause.Error()
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return "the target has not answered in time"
	}
	return "the target has failed; the status or the dead letter has the cause"
}
