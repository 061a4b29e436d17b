package process

import (
	"fmt"
	"regexp"
	"strings"
)

// Trace is a W3C trace context.
type Trace struct {
	Parent string `json:"parent"`
	State  string `json:"state,omitempty"`
}

var (
	traceParent = regexp.MustCompile(`^[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}(-[!-~]{1,200})?$`)
	traceState  = regexp.MustCompile(`^[ -~]{1,512}$`)
)

// NewTrace returns a trace context without its malformed values.
func NewTrace(parent, state string) Trace {
	if !traceParent.MatchString(parent) {
		return Trace{}
	}
	if !traceState.MatchString(state) {
		state = ""
	}
	return Trace{parent, state}
}

// CheckMember returns an error for a member of metadata that an instance does not copy from its start event.
func CheckMember(name string) error {
	lower := strings.ToLower(name) // Go's decoder ignores case
	if lower == "traceparent" || lower == "tracestate" || lower == "process_depth" || strings.HasPrefix(lower, "lanternist.") {
		return fmt.Errorf("the member %q is set by Lanternist; remove it from the list", name)
	}
	return nil
}
