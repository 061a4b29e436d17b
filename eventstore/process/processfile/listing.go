package processfile

import (
	"fmt"

	"github.com/lanternist/lanternist/schemas/listing"
)

// Listing describes the types of process.OwnTypes, with the members that consumers can rely on.
func Listing() (all []listing.Entry) {
	const (
		text   = `{"type": "string"}`
		moment = `{"type": "string", "format": "date-time"}`
		record = `"state": ` + text + `, "status": ` + text + `, "reason": ` + text + `, "since": ` + moment + `, "due": ` + moment +
			`, "columns": {"type": "object"}`
		result = `"call": ` + text + `, "step": ` + text + `, "attempt": {"type": "integer"}`
	)
	for _, t := range []struct{ typ, description, members string }{
		{"process.started", "An instance of a process has started.", record},
		{"process.moved", "An instance has another state or status, or has undone a step.", record},
		{"process.heard", "An input has left an instance in its state.", record + `, "input": ` + text},
		{"process.called", "An instance makes a call.", `"called": {"type": "object", "properties": {"step": ` + text + `, "undo": {"type": "boolean"}}}`},
		{"process.stuck", "An instance needs an operator.", record},
		{"process.ended", "An instance has ended.", record},
		{"process.fired", "A timer of an instance was due.", `"timer": ` + text + `, "due": ` + moment},
		{"process.answered", "A call was answered.", result + `, "columns": {"type": "object"}`},
		{"process.refused", "A call was refused, or has used up its attempts.", result + `, "reason": ` + text + `, "unknown": {"type": "boolean"}`},
		{"process.asked", "An operator has made a request.", `"action": ` + text + `, "step": ` + text + `, "why": ` + text + `, "by": ` + text},
		{"process.locked", "An instance has its locks.", `"fence": {"type": "integer"}`},
	} {
		schema := fmt.Appendf(nil, `{"type": "object", "properties": {%s}}`, t.members)
		all = append(all, listing.Entry{Type: t.typ, Description: t.description, Versions: []listing.Version{{Version: 1, Schema: schema}}})
	}
	return all
}
