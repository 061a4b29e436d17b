package pubsub

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/projectors/sink"
)

// decode reads the body of an error.
func decode(e *outgoing.StatusError, _ http.Header, body []byte) {
	var said struct {
		Error struct{ Message, Status string }
	}
	if json.Unmarshal(body, &said) == nil {
		e.Code, e.Message = said.Error.Status, said.Error.Message
	} else {
		e.Message = string(body[:min(len(body), 1000)])
	}
}

// failure returns the error of a request, with its class. topic is Message.Topic.
func (t *target) failure(topic string, err error) error {
	path := t.path(topic)
	e := new(outgoing.StatusError)
	if !errors.As(err, &e) {
		return fmt.Errorf("%s: %w", path, err) // there was no answer
	}
	switch {
	case e.Status >= 499, e.Status == http.StatusRequestTimeout, e.Status == http.StatusConflict, e.Status == http.StatusTooManyRequests:
		return fmt.Errorf("%s: %w", path, err)
	case topic != "" && (e.Status == http.StatusNotFound || e.Status == http.StatusForbidden): // also if it does not exist
		return sink.Permanentf("%s, which the message names: %w", path, err)
	case e.Status == http.StatusNotFound:
		return sink.Fatalf("Create the topic, or correct the address.", "%s: %w", path, err)
	case e.Status == http.StatusUnauthorized:
		return sink.Fatalf("Check the credentials for Google Cloud, and the clock of this machine.", "%s: %w", path, err)
	case e.Status == http.StatusForbidden:
		return sink.Fatalf("Give the account the role Pub/Sub Publisher for this topic.", "%s: %w", path, err)
	case e.Code == "FAILED_PRECONDITION":
		return sink.Fatalf("Check the settings of the topic, such as its key and its regions.", "%s: %w", path, err)
	case e.Status != http.StatusBadRequest && e.Status != http.StatusRequestEntityTooLarge:
		return sink.Fatalf("Check the endpoint.", "%s: %w", path, err)
	}
	return sink.Permanentf("%s: %w", path, err)
}

// isUnauthenticated reports whether the service has refused the token of a request.
func isUnauthenticated(err error) bool {
	e, ok := errors.AsType[*outgoing.StatusError](err)
	return ok && e.Status == http.StatusUnauthorized
}
