package servicebus

import (
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"

	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/projectors/sink"
)

// The service gives the same status for several errors. These match its texts.
var (
	entityFull    = regexp.MustCompile(`(?i)maximum entity size`)
	tooLarge      = regexp.MustCompile(`(?i)MessageSizeExceeded|message.{0,80}(too large|larger than|exceeds the (limit|maximum))`)
	missingManage = regexp.MustCompile(`\b(Manage|EntityRead)\b[A-Za-z,']* claim(s|\(s\)) (are )?required|failed for specified action: [A-Za-z,]*\b(Manage|EntityRead)\b`)
)

// decode reads the body of an error.
func decode(e *outgoing.StatusError, _ http.Header, body []byte) {
	var said struct{ Detail string }
	if xml.Unmarshal(body, &said) == nil {
		e.Message = said.Detail
	} else {
		e.Message = string(body[:min(len(body), 1000)])
	}
}

// isMissing reports whether the queue or topic does not exist.
func isMissing(e *outgoing.StatusError) bool {
	return e.Status == http.StatusGone || e.Status == http.StatusNotFound
}

// failure returns the error of a request, with its class. topic is Message.Topic.
func (t *target) failure(topic string, err error) error {
	path := t.path(topic)
	e := new(outgoing.StatusError)
	if !errors.As(err, &e) {
		return fmt.Errorf("%s: %w", path, err) // there was no answer
	}
	switch {
	case e.Status >= 500, e.Status == http.StatusTooManyRequests, e.Status == http.StatusRequestTimeout, e.Status/100 == 2:
		return fmt.Errorf("%s: %w", path, err)
	case e.Status == http.StatusForbidden && entityFull.MatchString(e.Message):
		return fmt.Errorf("%s: the queue or topic is full: %w", path, err)
	case e.Status == http.StatusForbidden && tooLarge.MatchString(e.Message):
		return sink.Permanentf("%s: the message is too large: %w", path, err)
	case e.Status == http.StatusForbidden: // another quota, or a disabled queue
		return fmt.Errorf("%s: %w", path, err)
	case e.Status == http.StatusUnauthorized && t.tokens != nil && strings.Contains(e.Message, "ExpiredToken"):
		t.tokens.Discard()
		return fmt.Errorf("%s: %w", path, err)
	case e.Status == http.StatusUnauthorized && strings.Contains(e.Message, "LocalAuthDisabled"):
		return sink.Fatalf("The namespace accepts no shared access keys: remove the secret, and give the account the role Azure Service Bus Data Sender.",
			"%s: %w", path, err)
	case isMissing(e) && topic != "":
		return sink.Permanentf("%s, which the message names: %w", path, err)
	case isMissing(e):
		return sink.Fatalf("Create the queue or topic, or correct the address.", "%s: %w", path, err)
	case e.Status == http.StatusUnauthorized:
		return sink.Fatalf("Check the shared access key and its claim Send, or the role of the account, and the clock of this machine.", "%s: %w", path, err)
	case e.Status != http.StatusBadRequest && e.Status != http.StatusRequestEntityTooLarge:
		return sink.Fatalf("Check the address.", "%s: %w", path, err)
	}
	return sink.Permanentf("%s: %w", path, err)
}

// mayOnlySend reports whether an error means that the service has accepted the credentials, but does not allow them to
// read settings.
func mayOnlySend(err error) bool {
	e := new(outgoing.StatusError)
	if !errors.As(err, &e) || e.Status != http.StatusUnauthorized && e.Status != http.StatusForbidden {
		return false
	}
	return missingManage.MatchString(e.Message)
}
