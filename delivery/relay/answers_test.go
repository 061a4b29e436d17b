package relay

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"syscall"
	"testing"

	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/projectors/sink"
)

type refusingTarget struct {
	Target
	outcome
}

func (t refusingTarget) Send(context.Context, []Message) ([]Rejected, error) {
	return t.rejected, t.err
}

func TestLogHasNoAnswerOfATarget(t *testing.T) {
	const personal = "ann@example.com"
	for want, cause := range map[string]error{
		"hook: 422 Unprocessable Entity": sink.Permanentf("%w", &outgoing.StatusError{Request: "hook", Status: 422, Message: personal}),
		"dial: connection refused":       fmt.Errorf("stream %s: %w", personal, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}),
		"redis: ERR":                     sink.Fatalf("hint", "%s: %w", personal, secret.HideFromLog(errors.New("ERR "+personal), "redis: ERR")),
		"the target has failed":          errors.New("malformed response " + personal),
	} {
		for _, given := range []outcome{{err: cause}, {rejected: []Rejected{{Err: cause}}}} {
			rejected, err := markingTarget{refusingTarget{outcome: given}}.Send(t.Context(), nil)
			err = outcome{rejected, err}.errorOf(0)
			if err.Error() != cause.Error() || sink.Class(err) != sink.Class(cause) || sink.Hint(err) != sink.Hint(cause) {
				t.Errorf("%v has become %v", cause, err)
			}
			text := secret.ReplaceAttr(nil, slog.Any("error", fmt.Errorf("message 1: %w", err))).Value.String()
			if !strings.HasPrefix(text, want) || strings.Contains(text, personal) {
				t.Errorf("the log has %q, want %q", text, want)
			}
		}
	}
}
