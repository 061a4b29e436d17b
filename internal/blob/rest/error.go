package rest

import (
	"fmt"
	"net/http"
	"strings"
)

// Error is an answer that refuses a request.
type Error struct {
	Request string // the method and the address, without parameters
	Status  int
	Code    string // the service's name of the error; may be ""
	Message string // may be ""
	ID      string // for the service's support; may be ""
	Kind    error  // one of the errors of package blob, or nil
	Passing bool   // the request may succeed if it is sent again, whatever the status
}

// Error implements error.
func (e *Error) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %d", e.Request, e.Status)
	if e.Code != "" {
		fmt.Fprintf(&b, " %s", e.Code)
	} else {
		fmt.Fprintf(&b, " %s", http.StatusText(e.Status))
	}
	if message := strings.Join(strings.Fields(e.Message), " "); message != "" {
		fmt.Fprintf(&b, ": %s", message)
	}
	if e.ID != "" {
		fmt.Fprintf(&b, " (request %s)", e.ID)
	}
	return b.String()
}

// Unwrap returns the error of package blob.
func (e *Error) Unwrap() error { return e.Kind }
