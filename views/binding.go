package views

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
)

// Binding identifies the tables and columns that the view reads, by their numbers in Postgres's catalog. The hash knows
// them by name only: when a table or a column is replaced by another of the same name and type, the hash stays and the
// binding changes. It also changes with the version of Unicode or the rules of a time zone, if a key form uses them.
func (v *View) Binding() string { return v.binding }

// Same reports whether both views make the same documents of the same tables and columns.
func (v *View) Same(other *View) bool { return v.hash == other.hash && v.binding == other.binding }

func bindingOf(objects []*object) string {
	h := hasher{sha256.New()}
	for _, o := range objects {
		h.add("table", o.schema.OID)
		for _, s := range o.slots {
			h.add("column", s.column.Number)
		}
		for _, f := range slices.Concat(o.down.index.Forms, o.down.forms) {
			if rules := f.Rules(); rules != "" {
				h.add("rules", rules)
			}
		}
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}
