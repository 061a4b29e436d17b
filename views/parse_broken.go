package views

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/diag"
)

// brokenExpression has no type, so that the uses of a broken field are not reported as well.
const brokenExpression = "dyn(null)"

// brokenField returns the replacement for a field whose mistake was reported.
func brokenField(name word) *fieldDef {
	return &fieldDef{name: name, kind: exprField, expr: &exprDef{text: brokenExpression, line: name.line}, broken: true}
}

// fieldNamed returns the field with a name, or nil.
func fieldNamed(fields []*fieldDef, name string) *fieldDef {
	for _, f := range fields {
		if f.name.text == name {
			return f
		}
	}
	return nil
}

// leadsToBroken reports whether a path such as "items.amount" contains a broken field.
func leadsToBroken(fields []*fieldDef, path string) bool {
	name, rest, _ := strings.Cut(path, ".")
	f := fieldNamed(fields, name)
	return f != nil && (f.broken || f.join != nil && leadsToBroken(f.join.fields, rest))
}

// excuseUsesOfBroken removes the parts of a definition that name a broken field, so that each mistake is reported once.
func (d *Definition) excuseUsesOfBroken() {
	roots := [][]*fieldDef{d.fields}
	for _, b := range d.union {
		roots = append(roots, b.def.fields)
	}
	var rows []*fieldDef
	if d.group != nil {
		breakDependents(d.group.fields, nil)
		rows = []*fieldDef{{name: word{text: "rows"}, kind: joinField, join: &joinDef{fields: d.group.fields}}}
	}
	for _, fields := range roots {
		breakDependents(fields, rows)
	}
	broken := func(path word) bool {
		return slices.ContainsFunc(roots, func(fields []*fieldDef) bool { return leadsToBroken(fields, path.text) })
	}
	anyBroken := func(paths []word) bool { return slices.ContainsFunc(paths, broken) }
	if broken(d.versionField) {
		d.versionField = word{}
	}
	if d.cache != nil {
		d.cache.lookups = slices.DeleteFunc(d.cache.lookups, anyBroken)
	}
	if d.postgres != nil {
		d.postgres.indexes = slices.DeleteFunc(d.postgres.indexes, anyBroken)
	}
	if d.rules != nil {
		for _, r := range d.rules.list {
			rows, fields := len(r.compared), len(r.fields)
			r.compared = slices.DeleteFunc(r.compared, broken)
			r.fields = slices.DeleteFunc(r.fields, broken)
			d.rules.broken = d.rules.broken || len(r.compared) < rows || len(r.fields) < fields
		}
	}
}

// breakDependents marks the aggregates and merges of broken fields as broken. implied has the joins that the fields can
// use without declaring them.
func breakDependents(fields, implied []*fieldDef) {
	for _, f := range fields {
		if f.join != nil {
			breakDependents(f.join.fields, nil)
		}
	}
	for i, f := range fields {
		of := f.of
		if f.merge != nil {
			of = f.merge.of
		}
		if of.text != "" && (leadsToBroken(fields, of.text) || leadsToBroken(implied, of.text)) {
			fields[i] = brokenField(f.name)
		}
	}
}

// unknownKeys returns the keys of a mapping that are not among the known ones.
func unknownKeys(n *yaml.Node, known []string) (keys []string) {
	for i := 0; n.Kind == yaml.MappingNode && i < len(n.Content); i += 2 {
		if key := n.Content[i].Value; !slices.Contains(known, key) {
			keys = append(keys, key)
		}
	}
	return keys
}

// intended reports whether a mapping has an unknown key that was probably meant as the wanted one. The message about
// the unknown key then replaces the one about the missing key.
func intended(n *yaml.Node, wanted string, known []string) bool {
	return slices.ContainsFunc(unknownKeys(n, known), func(key string) bool {
		if foreign, ok := foreignKey(key, known); ok {
			return slices.Contains(foreign.replaces, wanted)
		}
		_, near := diag.Nearest(key, []string{wanted})
		return near
	})
}
