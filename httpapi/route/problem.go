package route

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"
)

// Problem is the body of an error: RFC 9457, with a code, and more members for clients that wait.
type Problem struct {
	huma.ErrorModel
	Code    string `json:"code" doc:"The kind of the error. Later releases may add codes: handle an unknown one by its status."`
	Wanted  string `json:"wanted,omitempty" doc:"The position that the answer had to reflect."`
	Reached string `json:"reached,omitempty" doc:"The position that the view has reached."`
	// Stream and CurrentVersion are only set for a conflict.
	Stream         string `json:"stream,omitempty" doc:"The stream that does not have the expected version, after a conflict."`
	CurrentVersion *int64 `json:"current_version,omitempty" doc:"The version that the stream has, after a conflict."`

	// Public is the Detail for a restricted caller; "" for the fixed text of the status.
	Public string `json:"-"`
	// Replaced reports that the view was replaced, and that the request may succeed with the new one.
	Replaced bool `json:"-"`
	// Patience is set by PassesWithin.
	Patience time.Duration `json:"-"`

	headers http.Header
}

// NotRunHeader marks the answer to a request that a node of a cluster may send again.
const NotRunHeader = "Lanternist-Not-Run"

// EndUserHeader marks a read whose answer goes to an end user. A view with access rules then needs claims.
const EndUserHeader = "Lanternist-End-User"

// The values of NotRunHeader.
const (
	NotRun      = "true"
	NotAdmitted = "credential" // it could not be checked
)

// NotRun sets NotRunHeader.
func (p *Problem) NotRun(value string) *Problem {
	p.headers.Set(NotRunHeader, value)
	return p
}

// GetHeaders implements huma.HeadersError.
func (p *Problem) GetHeaders() http.Header { return p.headers }

// NewProblem returns a problem with the status of its code. format and args make its Detail.
func NewProblem(code Code, format string, args ...any) *Problem {
	return &Problem{
		Status: code.Status, Title: http.StatusText(code.Status), Detail: fmt.Sprintf(format, args...),
		Code:    code.Name,
		headers: http.Header{},
	}
}

// finishProblem is a huma.Transformer. It gives a code to the errors that huma makes itself, such as those of invalid
// bodies, and keeps the answer to an invalid request short.
func finishProblem(_ huma.Context, _ string, body any) (any, error) {
	if model, ok := body.(*huma.ErrorModel); ok {
		body = &Problem{ErrorModel: *model, Code: GeneralCode(model.Status).Name}
	}
	if p, ok := body.(*Problem); ok && p.Code == GeneralCode(p.Status).Name {
		return p.brief(), nil
	}
	return body, nil
}

// Limits of Problem.Errors. A request can have a mistake in each member of an object, and in values of any size.
const (
	maxErrors     = 20
	maxErrorValue = 1 << 10
)

// brief returns the problem with its first errors, and without their large values.
func (p *Problem) brief() *Problem {
	short := *p
	short.Errors = slices.Clone(p.Errors[:min(len(p.Errors), maxErrors)])
	if len(p.Errors) > maxErrors {
		short.Detail += fmt.Sprintf("; only the first %d errors are listed", maxErrors)
	}
	for i, detail := range short.Errors {
		if value, err := json.Marshal(detail.Value); err != nil || len(value) > maxErrorValue {
			short.Errors[i] = &huma.ErrorDetail{Location: detail.Location, Message: detail.Message}
		}
	}
	return &short
}

// BadQuery returns the problem of one query parameter.
func BadQuery(name string, value any, format string, args ...any) *Problem {
	p := NewProblem(CodeInvalidRequest, "validation failed")
	p.Errors = []*huma.ErrorDetail{{Location: "query." + name, Value: value, Message: fmt.Sprintf(format, args...)}}
	return p
}

// RetryAfter sets the time after which the client should ask again.
func (p *Problem) RetryAfter(d time.Duration) *Problem {
	p.headers.Set("Retry-After", strconv.Itoa(max(1, int(d.Round(time.Second)/time.Second))))
	return p
}

// statusClientGone is the status that metrics count if the client has disconnected.
const statusClientGone = 499

// PassesWithin marks a problem that may end by itself within some time.
func (p *Problem) PassesWithin(d time.Duration) *Problem {
	p.Patience = d
	return p
}

// WriteProblem answers with a problem outside of an operation. It ignores write errors: the client may have
// disconnected.
func WriteProblem(w http.ResponseWriter, p *Problem) {
	maps.Copy(w.Header(), p.headers)
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(p.Status)
	_ = json.NewEncoder(w).Encode(p)
}

// Refuse answers with a problem that has the general code of its status. If retryAfter is not 0, the client is asked
// to try again after that time.
func Refuse(w http.ResponseWriter, status int, retryAfter time.Duration, detail string) {
	p := NewProblem(GeneralCode(status), "%s", detail)
	if retryAfter > 0 {
		p = p.RetryAfter(retryAfter)
	}
	WriteProblem(w, p)
}
