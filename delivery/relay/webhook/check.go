package webhook

import (
	"context"
	"net/http"

	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/projectors/sink"
)

// Check returns an error if the receiver does not answer, redirects, or refuses the login. It
// sends the request OPTIONS, which receivers do not take for a message. So it cannot find out whether the path and the
// secret are right: many receivers answer 403, 404 or 405 to OPTIONS and accept POST.
func (t *target) Check(ctx context.Context) error {
	status, header, body, err := t.request(ctx, http.MethodOptions, nil, nil)
	if err != nil {
		return err
	}
	answer := &outgoing.StatusError{Request: t.name, Status: status, Message: t.message(body)}
	switch {
	case status >= 502 && status <= 504:
		return answer
	case status/100 == 3, status == http.StatusGone, status == http.StatusProxyAuthRequired,
		status == http.StatusUnauthorized && header.Get("WWW-Authenticate") != "":
		return sink.Fatalf(advice(status, header), "%w", answer)
	}
	return nil
}
