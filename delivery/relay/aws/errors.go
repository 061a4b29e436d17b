package aws

import (
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/cloudauth"
	"github.com/lanternist/lanternist/internal/outgoing"
	"github.com/lanternist/lanternist/projectors/sink"
)

// decode reads the body of an error: JSON, or XML from SNS.
func decode(e *outgoing.StatusError, header http.Header, body []byte) {
	var inJSON struct {
		Type    string `json:"__type"`
		Message string `json:"message"`
	}
	var inXML struct {
		Error     struct{ Code, Message string }
		RequestId string
	}
	switch {
	case json.Unmarshal(body, &inJSON) == nil:
		e.Code, e.Message = inJSON.Type[strings.LastIndexByte(inJSON.Type, '#')+1:], inJSON.Message
	case xml.Unmarshal(body, &inXML) == nil:
		e.Code, e.Message, e.ID = inXML.Error.Code, inXML.Error.Message, inXML.RequestId
	}
	if id := header.Get("X-Amzn-Requestid"); id != "" {
		e.ID = id
	}
}

// Codes of errors, or parts of them. The services have several names for the same error.
var (
	passingCodes = []string{
		"Throttl", "TooManyRequests", "LimitExceeded", "ThroughputExceeded", "OverLimit", "SlowDown", "InternalFailure", "InternalError",
		"InternalException", "ServiceUnavailable", "RequestTimeout",
	}
	expiredCodes = []string{"ExpiredToken"}
	missingCodes = []string{"QueueDoesNotExist", "NonExistentQueue", "NotFound"}
	deniedCodes  = []string{"AccessDenied", "NotAuthorized", "AuthorizationError", "InvalidAccountId", "OptInRequired"}
	loginCodes   = []string{
		"UnrecognizedClient", "InvalidClientTokenId", "InvalidAccessKeyId", "Signature", "MissingAuthenticationToken", "ExpiredToken", "RequestExpired",
		"InvalidSecurity",
	}
)

// failure returns the error of a request, with its class.
func (c *client) failure(topic string, err error) error {
	if e := new(outgoing.StatusError); errors.As(err, &e) {
		return c.classify(topic, e.Code, e.Status, err)
	}
	return fmt.Errorf("%s: %w", c.path(topic), err) // there was no answer
}

// refusal returns the error of one message of a request that succeeded. bySender reports whether the message is the reason.
func (c *client) refusal(topic, code, text string, bySender bool) error {
	status := http.StatusInternalServerError
	if bySender {
		status = http.StatusBadRequest
	}
	return c.classify(topic, code, status, errors.New(strings.TrimSuffix(code+": "+text, ": ")))
}

// isOneOf reports whether a code has one of the parts.
func isOneOf(code string, parts []string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(code, part) })
}

// classify returns the error that a service described by a code and a status. topic is Message.Topic. A service can deny
// access to a queue that does not exist.
func (c *client) classify(topic, code string, status int, err error) error {
	has := func(codes []string) bool { return isOneOf(code, codes) }
	path := c.path(topic)
	switch {
	case has(passingCodes), status >= 500, status == http.StatusTooManyRequests, status == http.StatusRequestTimeout:
		return fmt.Errorf("%s: %w", path, err)
	case has(expiredCodes) && cloudauth.DiscardAWSCredentials(c.config.Credentials):
		return fmt.Errorf("%s: %w", path, err)
	case strings.HasPrefix(strings.ToLower(code), "kms"):
		return sink.Fatalf("Check the KMS key that encrypts the "+c.noun+", and the permission to use it.", "%s: %w", path, err)
	case topic != "" && (has(missingCodes) || has(deniedCodes) || code == "" && status == http.StatusNotFound):
		return sink.Permanentf("%s, which the message names: %w", path, err)
	case has(missingCodes), code == "" && status == http.StatusNotFound:
		return sink.Fatalf("Create the "+c.noun+", or correct the address.", "%s: %w", path, err)
	case has(deniedCodes):
		return sink.Fatalf("Allow the user or role to send to this "+c.noun+".", "%s: %w", path, err)
	case has(loginCodes), status == http.StatusUnauthorized, status == http.StatusForbidden:
		return sink.Fatalf("Check the credentials for AWS, and the clock of this machine.", "%s: %w", path, err)
	case status != http.StatusBadRequest && status != http.StatusRequestEntityTooLarge:
		return sink.Fatalf("Check the address and the region of the "+c.noun+".", "%s: %w", path, err)
	}
	return sink.Permanentf("%s: %w", path, err)
}
