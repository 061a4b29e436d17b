package views

import (
	"crypto/sha256"
	"hash"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/lanternist/lanternist/internal/row"
)

// Respells reports whether v differs from an earlier view only in the names by which it refers to the same tables and
// columns, as after a rename was corrected in its file. Both then make the same documents, mapping and lookups.
func (v *View) Respells(earlier *View) bool {
	if v.binding != earlier.binding || !equalFields(v.fields, earlier.fields) || v.version != earlier.version || !v.sameTypes(earlier, keepsLabelOrder) ||
		!slices.EqualFunc(v.lookups, earlier.lookups, func(a, b lookupPath) bool { return a.lookup.Name() == b.lookup.Name() }) {
		return false
	}
	renamed := map[string]bool{}
	for i, o := range v.objects {
		was := earlier.objects[i]
		if !slices.Equal(o.inputs, was.inputs) || !slices.Equal(o.shown, was.shown) {
			return false
		}
		if a, b := o.schema, was.schema; a.QualifiedName() != b.QualifiedName() {
			renamed[a.QualifiedName()], renamed[b.QualifiedName()], renamed[a.Name], renamed[b.Name] = true, true, true, true
		}
		for k, s := range o.slots {
			if s.name != was.slots[k].name {
				renamed[s.name], renamed[was.slots[k].name] = true, true
			}
		}
	}
	return len(renamed) > 0 && slices.Equal(v.Branches(), earlier.Branches()) && hashWithout(renamed, v) == hashWithout(renamed, earlier)
}

// resizesFreely reports whether the length or precision of a type has no effect on how a stored value is shown. A
// running view keeps the size with which it was compiled.
func resizesFreely(t *row.Type) bool {
	return slices.Contains([]uint32{pgtype.TextOID, pgtype.VarcharOID, pgtype.NumericOID, pgtype.TimestampOID, pgtype.TimestamptzOID}, t.OID)
}

// hashWithout returns a hash of the view that ignores the given names and the sizes of most types.
func hashWithout(names map[string]bool, v *View) string {
	return hasher{masked{sha256.New(), names}}.view(v, v.def)
}

// masked is a hash for which hasher replaces some names.
type masked struct {
	hash.Hash
	names map[string]bool
}

// textOrPath matches a quoted text, or names that are joined by points.
var textOrPath = regexp.MustCompile(`"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[\pL\pN_.]+`)

// mask replaces the names in a word, a key form, the input of an aggregate, or an expression.
func (m masked) mask(text string) string {
	const blank = "\x00"
	if m.names[text] {
		return blank
	}
	return textOrPath.ReplaceAllStringFunc(text, func(path string) string {
		parts := strings.Split(path, ".")
		at := len(parts) - 1
		if parts[0] == "row" {
			at = min(at, 1)
		}
		if parts[0] != "doc" && m.names[parts[at]] {
			parts[at] = blank
		}
		return strings.Join(parts, ".")
	})
}
