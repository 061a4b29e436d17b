package views

import (
	"slices"

	"cel.dev/cel-go/common/types"
)

// UntypedFields returns the paths of the computed fields whose type follows neither from their expression nor from as:
// or a mapping. Sinks store such a field as json, and do not index it.
func (v *View) UntypedFields() (paths []string) {
	for _, o := range v.objects {
		if o.isInKeyed() {
			continue // it is indexed as a part of that object
		}
		for _, f := range o.fields {
			if f.kind != exprField || f.prefix == nil || f.as != "" || f.keepsColumn() || f.program.def.text == brokenExpression {
				continue
			}
			path := joinPath(o.path, f.name)
			if v.search != nil && v.search.Mappings[path] != nil {
				continue
			}
			t := f.program.celType
			for t.Kind() == types.ListKind {
				t = t.Parameters()[0]
			}
			if t.Kind() == types.DynKind && !slices.Contains(paths, path) { // branches share paths
				paths = append(paths, path)
			}
		}
	}
	return paths
}
