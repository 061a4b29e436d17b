package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Errors that callers can test for. An error of the daemon wraps *Error, which has the details, and one of these if its
// status has one.
var (
	// ErrStale: the view has not reached the token, or the version, in the time that the request allowed. Ask again, or
	// with a longer Within.
	ErrStale = errors.New("the view has not reached the token or version yet")
	// ErrGone: the token is of another server or of an earlier timeline, a cursor has expired, or events are no longer
	// retained. Do not use that token, cursor or offset again.
	ErrGone = errors.New("the token, cursor or offset is no longer valid")
	// ErrConflict: the token's transaction was rolled back, or a stream is not at the expected version.
	ErrConflict = errors.New("conflict")
	// ErrNotFound: there is no such document, as of the token, or no such view. Error.Code distinguishes them.
	ErrNotFound = errors.New("not found")
	// ErrUnavailable: the daemon, or what it reads from, cannot answer now. Ask again after Error.RetryAfter.
	ErrUnavailable = errors.New("cannot be answered now")
)

// kinds has the errors by the HTTP status that means them.
var kinds = map[int]error{
	http.StatusGatewayTimeout: ErrStale, http.StatusGone: ErrGone, http.StatusConflict: ErrConflict, http.StatusNotFound: ErrNotFound,
	http.StatusServiceUnavailable: ErrUnavailable,
}

// Error is an error answer of the daemon.
type Error struct {
	Status     int           // of HTTP
	Detail     string        // what is wrong, in a sentence
	Wanted     string        // the token that the answer had to reflect; "" when none was asked for
	Reached    string        // the position that the view has reached; a token, too
	RetryAfter time.Duration // when it is worth asking again; 0 when the daemon does not say
	// CurrentVersion is the version of a stream, if an append expected another one.
	CurrentVersion int64
	// Code is the kind of the error, such as "view_paused"; docs/reference/errors.md lists all. It is "" if the answer
	// has none, such as that of a proxy.
	Code string
}

// Error returns the daemon's message with the HTTP status.
func (e *Error) Error() string { return fmt.Sprintf("%s (%d)", e.Detail, e.Status) }

// Unwrap returns the kind of the error: one of the sentinels, or nil.
func (e *Error) Unwrap() error { return kinds[e.Status] }

// problemMax bounds the body of an error, in bytes.
const problemMax = 64 << 10

// readError reads a problem document.
func readError(res *http.Response) error {
	body, err := io.ReadAll(io.LimitReader(res.Body, problemMax))
	if err != nil {
		return fmt.Errorf("%s: %w", res.Status, err)
	}
	e := problemOf(body)
	if e.Detail == "" { // not from the daemon, but from something before it
		e.Detail = strings.TrimSpace(res.Status + " " + string(body))
	}
	e.Status = res.StatusCode
	if seconds, err := strconv.Atoi(res.Header.Get("Retry-After")); err == nil {
		e.RetryAfter = time.Duration(seconds) * time.Second
	}
	return e
}

// problemOf parses a problem document. The result has no Detail if the text is not one.
func problemOf(text []byte) *Error {
	var p struct {
		Status                  int
		Detail, Wanted, Reached string
		CurrentVersion          int64 `json:"current_version"`
		Code                    any   // a proxy may send a number
		Errors                  []struct{ Location, Message string }
	}
	if json.Unmarshal(text, &p) != nil {
		return &Error{}
	}
	e := &Error{Status: p.Status, Detail: p.Detail, Wanted: p.Wanted, Reached: p.Reached, CurrentVersion: p.CurrentVersion}
	e.Code, _ = p.Code.(string)
	for _, problem := range p.Errors {
		e.Detail += fmt.Sprintf("; %s: %s", problem.Location, problem.Message)
	}
	return e
}
