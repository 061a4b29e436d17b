package privacy

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/google/uuid"

	"github.com/lanternist/lanternist/internal/row"
)

// CheckID returns an error if Postgres would refuse a subject's id, or print it differently. Keys are
// found by the printed form, so an erasure would find nothing.
func (r Rules) CheckID(who Subject, tables []*row.Schema, versions Versions) (err error) {
	valid := false // for any of the columns, whose types may differ
	for _, s := range tables {
		plan, _ := r.plan(s, versions) // a table without a plan has no encrypted rows
		for _, p := range plan {
			if p.subjects != who.Kind {
				continue
			}
			column := &s.Columns[p.id]
			switch id := printed(column.Type.Class, who.ID); id {
			case who.ID:
				valid = true
			case "":
				err = fmt.Errorf("%w: %q is not of type %s; give a value of %s.%s", ErrUnknownKind, who.ID, column.Type.Name, s.QualifiedName(), column.Name)
			default:
				return fmt.Errorf("%w: write the id %q as Postgres prints it: %s", ErrUnknownKind, who.ID, id)
			}
		}
	}
	if valid {
		return nil
	}
	return err
}

// printed returns the text that Postgres prints for an integer or a UUID. It returns "" if the input is invalid, and
// the input itself for other types.
func printed(class row.Class, input string) string {
	text := strings.TrimSpace(input)
	if n, err := strconv.ParseInt(text, 10, 64); err == nil && class == row.Int {
		return strconv.FormatInt(n, 10)
	}
	if id, err := uuid.Parse(text); err == nil && class == row.UUID {
		return id.String()
	}
	if class == row.Int || class == row.UUID {
		return ""
	}
	return input
}
