package views

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
)

// Binding identifies the tables and columns that the view reads, by their numbers in Postgres's catalog. The hash
// covers only their names. If a table or a column is replaced by another of the same name and type, only the binding
// changes. The binding also changes with the version of Unicode or the rules of a time zone, if a key form uses them,
// and with the rules by which the view compares values.
func (v *View) Binding() string { return v.binding }

// Same reports whether both views make the same documents of the same tables and columns.
func (v *View) Same(other *View) bool {
	return v.hash == other.hash && v.binding == other.binding && v.sameTypes(other, comparesAlike)
}

// rulesSeparator precedes the part of a binding that identifies the view's dependencies. A view without any lacks
// that part.
const rulesSeparator = "-"

// SameRules reports whether two bindings are of views that compare values by the same rules.
func SameRules(a, b string) bool {
	_, a, _ = strings.Cut(a, rulesSeparator)
	_, b, _ = strings.Cut(b, rulesSeparator)
	return a == b
}

func bindingOf(v *View) string {
	h := hasher{sha256.New()}
	for _, o := range v.objects {
		h.add("table", o.schema.OID)
		if o.schema.Era > 0 {
			h.add("era", o.schema.Era)
		}
		for _, s := range o.declaredSlots() {
			h.add("column", s.column.Number)
			if t := s.typ.Element(); t.Class == row.Enum {
				h.add("enum", t.OID, t.Labels == "") // another enum of the same name may have another order
			}
		}
		for _, f := range slices.Concat(o.down.index.Forms, o.down.forms) {
			if rules := f.Rules(); rules != "" {
				h.add("rules", rules)
			}
		}
	}
	for _, b := range v.branches { // one tenant can lose a rule that the others keep
		if v.tenants && len(b.view.dependencies) > 0 {
			h.json(b.name, b.view.dependencies)
		}
	}
	binding := hex.EncodeToString(h.Sum(nil)[:16])
	if rules := v.allDependencies(); len(rules) > 0 {
		h.Reset()
		h.json("rules", rules)
		binding += rulesSeparator + hex.EncodeToString(h.Sum(nil)[:8])
	}
	return binding
}

// allDependencies returns the dependencies of the view and of its branches, sorted, each once.
func (v *View) allDependencies() []string {
	rules := slices.Clone(v.dependencies)
	for _, b := range v.branches {
		for _, rule := range b.view.dependencies {
			if !v.tenants { // rules omit the tenant's name, so that a new tenant does not change them
				rule = b.name + " " + rule
			}
			rules = append(rules, rule)
		}
	}
	slices.Sort(rules)
	return slices.Compact(rules)
}
