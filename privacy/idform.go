package privacy

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"github.com/lanternist/lanternist/row"
)

// CheckID returns an error if Postgres would print a subject's id differently, as it does an upper-case UUID. Keys are
// found by the printed form, so an erasure would find nothing.
func (r Rules) CheckID(who Subject, tables []*row.Schema, versions Versions) (err error) {
	for _, s := range tables {
		plan, _ := r.plan(s, versions) // a table without a plan has no encrypted rows
		for _, p := range plan {
			if p.subjects != who.Kind {
				continue
			}
			if id := printed(s.Columns[p.id].Type.Class, who.ID); id != who.ID {
				err = fmt.Errorf("%w: write the id %q as Postgres prints it: %s", ErrUnknownKind, who.ID, id)
			}
		}
	}
	return err
}

// printed returns the text that Postgres prints for an integer or a UUID. It returns any other input unchanged.
func printed(class row.Class, input string) string {
	text := strings.TrimSpace(input)
	if n, err := strconv.ParseInt(text, 10, 64); err == nil && class == row.Int {
		return strconv.FormatInt(n, 10)
	}
	if id, err := uuid.Parse(text); err == nil && class == row.UUID {
		return id.String()
	}
	return input
}
