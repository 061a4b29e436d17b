package tracing

import (
	"bytes"
	"regexp"
	"strings"

	"github.com/lanternist/lanternist/event"
)

// Parent identifies the application's span in which a transaction ran. The ids are hexadecimal.
type Parent struct{ traceID, spanID string }

// traceparent matches version, trace id, span id, flags with the lowest bit (sampled), and fields of later versions.
var traceparent = regexp.MustCompile(`^([0-9a-f]{2})-([0-9a-f]{32})-([0-9a-f]{16})-[0-9a-f][13579bdf](-.*)?$`)

// ParentOf returns the parent of a transaction, and reports whether the transaction is traced. An invalid traceparent
// is ignored, as W3C Trace Context requires.
func ParentOf(tx *event.Transaction) (Parent, bool) {
	if !bytes.Contains(tx.Context, []byte("traceparent")) {
		return Parent{}, false
	}
	m := traceparent.FindStringSubmatch(event.ParseContext(tx.Context).TraceParent)
	if m == nil {
		return Parent{}, false
	}
	version, traceID, spanID, rest := m[1], m[2], m[3], m[4]
	if version == "ff" || version == "00" && rest != "" || isZero(traceID) || isZero(spanID) {
		return Parent{}, false
	}
	return Parent{strings.Clone(traceID), strings.Clone(spanID)}, true // queued spans must not retain the rest
}

func isZero(id string) bool { return strings.Trim(id, "0") == "" }
