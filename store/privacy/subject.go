package privacy

import (
	"fmt"
	"strings"
)

// Subject is the person that personal data is about: customer 42.
type Subject struct {
	Kind string `json:"kind"` // as the configuration names it; for a tenant, after its schema: "tenant_a.customer"
	ID   string `json:"id"`   // in Postgres text form
}

// String names the subject: "customer 42".
func (s Subject) String() string { return s.Kind + " " + s.ID }

// Name returns the name that the subject's key is found by. Neither a kind nor a text of Postgres has a zero byte.
func (s Subject) Name() string { return s.Kind + "\x00" + s.ID }

// Rules say which columns hold data of which kind of subject.
type Rules map[string]map[string]Table // by kind, then by table: "public.orders", "tenant_*.orders"

// Table describes the data of a kind of subject in a table.
type Table struct {
	// ID is the column that names the subject.
	ID string
	// Prefix comes before the subject's id in the column's text, as in the streams of an event store: "customer-". Rows
	// without the prefix belong to no subject.
	Prefix string
	// Columns hold the subject's data.
	Columns []string
	// Shared is true if the schemas of a pattern have the same subjects. Otherwise each has its own.
	Shared bool `json:",omitempty"`
}

// has reports whether there is such a kind of subjects.
func (r Rules) has(kind string) bool { _, ok := r[kind]; return ok }

// Check returns an error if there can be no such subject.
func (r Rules) Check(s Subject) error {
	if _, _, ok := r.splitKind(s.Kind); !ok && !r.has(s.Kind) {
		return fmt.Errorf("%w %q", ErrUnknownKind, s.Kind)
	}
	if s.ID == "" || strings.ContainsRune(s.ID, 0) {
		return fmt.Errorf("%w: %q is not an id", ErrUnknownKind, s.ID)
	}
	return nil
}
