package row

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/jsonrecord"
)

// The formats of a Schema as JSON. Format 1 has no number, and its types lack Base, Labels and Collation.
// Releases that know only format 1 ignore the other members.
const (
	schemaFormat = 2
	localeFormat = 3 // a type has a Casing or a Shift
	unusedFormat = 4 // a column has Switches
)

// plainSchema is Schema without its methods.
type plainSchema Schema

type storedSchema struct {
	plainSchema
	Format int `json:"format,omitempty"`
}

// MarshalJSON writes the definition with the number of its format. An Incomplete one keeps format 1.
func (s *Schema) MarshalJSON() ([]byte, error) {
	stored := storedSchema{plainSchema: plainSchema(*s)}
	switch {
	case slices.ContainsFunc(s.Columns, func(c Column) bool { return c.Switches > 0 }):
		stored.Format = unusedFormat
	case s.Incomplete:
	case slices.ContainsFunc(s.Columns, func(c Column) bool { return c.Type.Element().Casing != "" || c.Type.Element().Shift != 0 }):
		stored.Format = localeFormat
	default:
		stored.Format = schemaFormat
	}
	return json.Marshal(stored)
}

// UnmarshalJSON reads a definition in any format up to the present one, and sets Incomplete.
func (s *Schema) UnmarshalJSON(text []byte) error {
	var stored storedSchema
	if err := jsonrecord.Decode(text, unusedFormat, &stored); err != nil {
		return fmt.Errorf("definition of a table: %w", err)
	}
	*s = Schema(stored.plainSchema)
	s.Incomplete = stored.Format < schemaFormat
	return nil
}
