package search

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/lanternist/lanternist/projectors/sink"
)

var errNotElasticsearch = errors.New("the server is neither Elasticsearch 7.14 or later nor OpenSearch 2 or later")

// statusError is an answer other than 2xx.
type statusError struct {
	status int
	kind   string // "index_not_found_exception"; "" when the answer was not Elasticsearch's
	reason string
	root   string // the innermost reason
}

func (e *statusError) Error() string {
	if e.kind == "" && e.reason == "" {
		return fmt.Sprintf("answered %d %s", e.status, http.StatusText(e.status))
	}
	return fmt.Sprintf("answered %d: %s: %s", e.status, e.kind, e.reason)
}

// fromElasticsearch reports whether the answer has an error object of Elasticsearch.
func (e *statusError) fromElasticsearch() bool { return e.kind != "" && e.kind != kindProxy }

// Is reports that the error is sink.ErrUnanswered if the login was refused, or if a proxy answered that could not
// reach Elasticsearch. A 403 may concern only one index or action.
func (e *statusError) Is(target error) bool {
	unreachable := e.kind == kindProxy && e.status >= http.StatusBadGateway
	return target == sink.ErrUnanswered && (unreachable || e.status == http.StatusUnauthorized)
}

// passes reports whether the cause may end by itself, whatever the status is. A person or a full disk sets a block, and a
// restore closes an index. A proxy may answer anything while it has no server; only its refusal of a login lasts.
func (e *statusError) passes() bool {
	denied := e.status == http.StatusUnauthorized || e.status == http.StatusForbidden
	return e.kind == "cluster_block_exception" || e.kind == "index_closed_exception" || e.kind == kindProxy && !denied
}

// kindProxy is the kind of an answer that is not from Elasticsearch.
const kindProxy = "proxy"

// unreachableError is a request without an answer.
type unreachableError struct {
	nodes string
	err   error
}

func (e *unreachableError) Error() string { return fmt.Sprintf("reach %s: %v", e.nodes, e.err) }
func (e *unreachableError) Unwrap() error { return e.err }

// Is reports that there was no answer: the error is sink.ErrUnanswered.
func (e *unreachableError) Is(target error) bool { return target == sink.ErrUnanswered }

// cause is an error object of Elasticsearch's answers.
type cause struct {
	Type      string  `json:"type"`
	Reason    string  `json:"reason"`
	CausedBy  *cause  `json:"caused_by"`
	RootCause []cause `json:"root_cause"`
	Failed    []struct {
		Reason cause `json:"reason"`
	} `json:"failed_shards"`
}

// text returns the reason, followed by those of its causes.
func (c *cause) text() string {
	text := c.Reason
	for inner := c.CausedBy; inner != nil; inner = inner.CausedBy {
		if inner.Reason != "" && !strings.Contains(text, inner.Reason) {
			text += ": " + inner.Reason
		}
	}
	return text
}

// innermost returns the reason of the innermost cause.
func (c *cause) innermost() string {
	for c.CausedBy != nil && c.CausedBy.Reason != "" {
		c = c.CausedBy
	}
	return c.Reason
}

func newStatusError(status int, header http.Header, body []byte) error {
	e := &statusError{status: status}
	var answer struct {
		Error   json.RawMessage `json:"error"`
		Message string          `json:"message"` // of a gateway, such as that of AWS
	}
	if json.Unmarshal(body, &answer) == nil && len(answer.Error) > 0 {
		var c cause
		if json.Unmarshal(answer.Error, &c) == nil {
			e.kind, e.reason, e.root = c.Type, c.text(), c.innermost()
			// The outermost error of a search says only that all shards failed.
			if len(c.Failed) > 0 {
				e.kind, e.reason = c.Failed[0].Reason.Type, c.Failed[0].Reason.text()
			} else if len(c.RootCause) > 0 && c.RootCause[0].Reason != "" && c.CausedBy == nil {
				e.kind, e.reason = c.RootCause[0].Type, c.RootCause[0].text()
			}
		} else {
			_ = json.Unmarshal(answer.Error, &e.reason)
		}
	}
	if e.kind == "" && header.Get("X-Elastic-Product") == "" && status != http.StatusRequestEntityTooLarge {
		e.kind = kindProxy
		// The later lines of AWS repeat the signed request, with its session token.
		message, _, _ := strings.Cut(answer.Message, "\n")
		e.reason = strings.TrimSpace(cmp.Or(e.reason, fmt.Sprintf("%.300s", message)) + " not an answer of Elasticsearch")
	}
	return e
}

// statusOf returns the status of an answer, or 0.
func statusOf(err error) int {
	if e, ok := errors.AsType[*statusError](err); ok {
		return e.status
	}
	return 0
}

func isKind(err error, kind string) bool {
	e, ok := errors.AsType[*statusError](err)
	return ok && e.kind == kind
}

const (
	hintCredentials = "check username and password, or the API key, of the elasticsearch section"
	hintGateway     = "for Amazon OpenSearch Service, set elasticsearch.aws_region and allow es:ESHttp* in the domain's access policy"
	hintAWS         = "give the process credentials of AWS: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AWS_PROFILE, or a role"
	hintRequest     = "correct the view's search section, or the elasticsearch section"
	hintURL         = "check the url of the elasticsearch section: it must be the HTTP address of Elasticsearch 7.14 or later, or of OpenSearch 2 or later"
	hintRunning     = "check that Elasticsearch runs and that its host and port are those of the url"
	hintTLS         = "set ca_file or fingerprint of the elasticsearch section to the server's certificate, or use the right scheme in the url"
)

// classify adds class and hint to the error of a request. An error that can end by itself is transient.
func classify(err error) error {
	switch status, ok := errors.AsType[*statusError](err); {
	case !ok || status.passes():
	case status.status == http.StatusUnauthorized:
		return sink.Fatalf(hintCredentials, "%w", err)
	case status.status == http.StatusForbidden && status.kind == kindProxy:
		return sink.Fatalf(hintCredentials+"; "+hintGateway, "%w", err)
	case status.status == http.StatusForbidden:
		return sink.Fatalf(hintRights, "%w", err)
	case status.kind == "index_not_found_exception", status.kind == "alias_not_found_exception":
		return fmt.Errorf("%w: %w", sink.ErrLost, err) // deleted by someone else: it is rebuilt
	case (status.status == http.StatusNotFound || status.status == http.StatusMethodNotAllowed) && !status.fromElasticsearch():
		return sink.Fatalf(hintURL, "%w", err)
	case status.status == http.StatusBadRequest:
		return sink.Fatalf(hintRequest, "%w", err)
	}
	return err
}
