package shared

import "github.com/lanternist/lanternist/views"

// KeyAccepted is the prefix of the control store's keys of acceptances. The name of the view follows.
const KeyAccepted = "schema-accepted/"

// Acceptance has the definitions of its tables that a view is composed with. It is valid until the view is compiled
// with others. The leader or the only daemon writes it, and all nodes read it.
type Acceptance struct {
	Source string            `json:"source"` // the view's text
	Tables map[uint32]uint32 `json:"tables"` // by OID, the ID of the definition that the view was compiled with
	// Aliases has the names in Source that these definitions do not have.
	Aliases views.Names `json:"aliases,omitempty"`
	// Seen has the newest definitions at the time of the acceptance, where they differ from Tables. They made no
	// difference to the view.
	Seen map[uint32]uint32 `json:"seen,omitempty"`
	// Next has the definitions that the view is being built with because a person asked for it, or because it follows
	// migrations. They are stored before the build begins, so that a failure or a restart does not forget them.
	Next map[uint32]uint32 `json:"next,omitempty"`
	// Rejected is set while Source is an older definition, to which the view was rolled back.
	Rejected Rejected `json:"rejected,omitzero"`
}

// Rejected is the definition in the file of a view that was rolled back. The zero value stands for no rollback.
type Rejected struct {
	Source string      `json:"source"`
	Names  views.Names `json:"names,omitempty"` // what its names meant at the rollback
	Sinks  []string    `json:"sinks"`
}
