package executor

import (
	"bytes"
	"cmp"
	"encoding/json"
	"net/http"
	"regexp"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/process"
)

// maxCorrelationHeader limits the escaped correlation id, in bytes. A service may refuse a request with a longer header.
const maxCorrelationHeader = 1024

var (
	traceParent = regexp.MustCompile(`^[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}(-[!-~]{1,200})?$`)
	traceState  = regexp.MustCompile(`^[ -~]{1,512}$`)
)

// traceOf returns the trace context of an event. It omits malformed values. An event of the event store may have its
// traceparent in its metadata.
func traceOf(e *event.Envelope) (t process.Trace) {
	var metadata struct{ TraceParent, TraceState any }
	if bytes.Contains(e.Metadata, []byte(`"trace`)) && json.Unmarshal(e.Metadata, &metadata) == nil {
		t.Parent, _ = metadata.TraceParent.(string)
		t.State, _ = metadata.TraceState.(string)
	}
	if t.Parent = cmp.Or(e.TraceParent, t.Parent); !traceParent.MatchString(t.Parent) {
		return process.Trace{}
	}
	if !traceState.MatchString(t.State) {
		t.State = ""
	}
	return t
}

// setContext sets the headers that link a request to the event that started its instance. The correlation id has the
// name and the escapes that it has in a webhook.
func (r *request) setContext(header http.Header) {
	if id := event.EscapeHeader(cmp.Or(r.StartCorrelationID, r.CorrelationID)); id != "" && len(id) <= maxCorrelationHeader {
		header.Set("Ce-Correlationid", id)
	}
	if r.Trace.Parent != "" {
		header.Set("Traceparent", r.Trace.Parent)
	}
	if r.Trace.State != "" {
		header.Set("Tracestate", r.Trace.State)
	}
}
