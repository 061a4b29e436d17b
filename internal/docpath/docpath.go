// Package docpath makes the path of a document in the HTTP API, for any id.
package docpath

import (
	"net/url"
	"slices"
)

// A path with Placeholder in place of the id names the document in the query parameter Parameter.
const (
	Placeholder = "-"
	Parameter   = "document_id"
)

// unfit has the ids that are no segment of a path, or name another route.
var unfit = []string{"", ".", "..", "/", "asof", "generations", "rebuild", "retire", "rollback", "search", "verify"}

// Of returns the path of a document. If the path cannot have the id, Of adds it to the query.
func Of(view, id string, query url.Values) string {
	if slices.Contains(unfit, id) {
		query.Set(Parameter, id)
		id = Placeholder
	}
	return "/v1/views/" + url.PathEscape(view) + "/" + url.PathEscape(id)
}
