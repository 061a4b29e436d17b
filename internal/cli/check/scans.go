package check

import (
	"github.com/lanternist/lanternist/internal/engine/kind"
	"github.com/lanternist/lanternist/views"
)

// scanNotes returns a note for each join whose cost grows with its rows, although the document does not.
func scanNotes(compiled []*views.View) (notes []kind.Problem) {
	for _, v := range compiled {
		for _, join := range v.ScannedJoins() {
			notes = append(notes, kind.Problem{Where: "views", What: join.Error(), Fix: "this matters only if one document has many thousands of these rows"})
		}
	}
	return notes
}
