package erasure

import (
	"context"

	"github.com/lanternist/lanternist/store/privacy"
)

// Eraser makes the data of a subject unreadable in a store that has copies of its own. Its methods can be
// repeated, also after a crash.
type Eraser interface {
	// Find returns what Erase would do.
	Find(ctx context.Context, s privacy.Subject) (Found, error)
	// Erase erases the data, and returns when it is gone from the disk.
	Erase(ctx context.Context, s privacy.Subject) (Found, error)
}

// Store is a store with its Eraser.
type Store struct {
	Name string // as the report names it
	Eraser
}

// optional is implemented by an Eraser that is left out of a report in which it has neither counts nor anything left.
type optional interface{ Optional() }

// Found is what a store has about a subject.
type Found struct {
	Store  string  `json:"store"`
	Counts []Count `json:"counts,omitempty"` // of what was made unreadable, or, from Find, would be
	// Left lists data about the subject that is left, and what can be done about it.
	Left []string `json:"left,omitempty"`
}

// Count is a number of things of one kind.
type Count struct {
	What string `json:"what"` // in the plural: "events"
	N    int64  `json:"count"`
}

// Report is the result of an erasure, or of Find.
type Report struct {
	privacy.Subject
	// Erased is true if the erasure was carried out. Otherwise the report has what would be done.
	Erased bool `json:"erased"`
	// Keys is how many keys were destroyed, now or before, or how many there are if Erased is false. 0 means that no
	// sealed data is about the subject.
	Keys   int     `json:"keys"`
	Stores []Found `json:"stores"`
}
