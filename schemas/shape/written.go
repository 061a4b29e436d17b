package shape

import (
	"slices"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// kinds is a set of kinds of JSON values. Integers and other numbers are different kinds.
type kinds uint8

const (
	null kinds = 1 << iota
	boolean
	integer
	fraction
	text
	array
	object

	anyKind = null | boolean | integer | fraction | text | array | object
)

var kindNames = map[string]kinds{
	"null": null, "boolean": boolean, "integer": integer, "number": integer | fraction, "string": text, "array": array, "object": object,
}

// kindsOf returns the kinds that a schema's own "type" allows.
func kindsOf(s *jsonschema.Schema) kinds {
	if s.Bool != nil && !*s.Bool {
		return 0
	}
	if s.Types == nil {
		return anyKind
	}
	var k kinds
	for _, name := range s.Types.ToStrings() {
		k |= kindNames[name]
	}
	return k
}

// writerSchema is what a writer writes in one place: values of these kinds that all the schemas allow.
type writerSchema struct {
	schemas []*jsonschema.Schema // including those that they refer to by $ref and allOf
	kinds   kinds
}

// writtenBy returns what a writer writes when all of the schemas apply.
func writtenBy(schemas ...*jsonschema.Schema) writerSchema {
	return writerSchema{kinds: anyKind}.and(schemas...)
}

// and returns w with other schemas that apply, too.
func (w writerSchema) and(schemas ...*jsonschema.Schema) writerSchema {
	w.schemas = slices.Clip(w.schemas)
	for _, s := range schemas {
		if s == nil || slices.Contains(w.schemas, s) {
			continue
		}
		w.schemas = append(w.schemas, s)
		w.kinds &= kindsOf(s)
		w = w.and(s.Ref).and(s.AllOf...)
	}
	return w
}

// union returns the first choice between schemas that w has not made: its name and its branches, each with all schemas
// that apply in it. At least one branch applies. done has the names of the choices that were made. An "if" is a choice
// between "if" with "then", and "else".
func (w writerSchema) union(done map[string]bool) (string, [][]*jsonschema.Schema) {
	for _, s := range w.schemas {
		if len(s.AnyOf) > 0 && !done[s.Location+"/anyOf"] {
			return s.Location + "/anyOf", each(s.AnyOf)
		}
		if len(s.OneOf) > 0 && !done[s.Location+"/oneOf"] {
			return s.Location + "/oneOf", each(s.OneOf)
		}
		if s.If != nil && !done[s.Location+"/if"] {
			return s.Location + "/if", [][]*jsonschema.Schema{{s.If, s.Then}, {s.Else}}
		}
	}
	return "", nil
}

// each returns a branch for each schema.
func each(schemas []*jsonschema.Schema) [][]*jsonschema.Schema {
	branches := make([][]*jsonschema.Schema, len(schemas))
	for i, s := range schemas {
		branches[i] = []*jsonschema.Schema{s}
	}
	return branches
}

// finite returns the only values that w can have, when enum or const lists them.
func (w writerSchema) finite() ([]any, bool) {
	for _, s := range w.schemas {
		var values []any
		switch {
		case s.Const != nil:
			values = []any{*s.Const}
		case s.Enum != nil:
			values = s.Enum.Values
		default:
			continue
		}
		return slices.DeleteFunc(slices.Clone(values), func(v any) bool { return !w.allows(v) }), true
	}
	return nil, false
}

// allows reports whether all schemas allow a value.
func (w writerSchema) allows(value any) bool {
	return kindOf(value)&w.kinds != 0 && !slices.ContainsFunc(w.schemas, func(s *jsonschema.Schema) bool { return s.Validate(value) != nil })
}

// names returns the members that an object of w may have by their names, sorted.
func (w writerSchema) names() []string { return Shape(w.schemas).Names() }

// member returns what w writes as a member of that name. A member that no schema declares is written where others may
// be; see others.
func (w writerSchema) member(name string) writerSchema {
	m := writerSchema{kinds: anyKind}
	for _, s := range w.schemas {
		own := false
		if p := s.Properties[name]; p != nil {
			m, own = m.and(p), true
		}
		for pattern, p := range s.PatternProperties {
			if pattern.MatchString(name) {
				m, own = m.and(p), true
			}
		}
		if !own {
			m = m.additional(s)
		}
	}
	return m
}

// additional adds what a schema says of members that it does not name.
func (w writerSchema) additional(s *jsonschema.Schema) writerSchema {
	switch more := s.AdditionalProperties.(type) {
	case *jsonschema.Schema:
		return w.and(more)
	case bool:
		if !more {
			w.kinds = 0
		}
	}
	return w
}

// others returns what w writes as members that are not declared, and whether it writes any. It does if a schema allows
// them explicitly, or if none declares members.
func (w writerSchema) others() (writerSchema, bool) {
	m, open := writerSchema{kinds: anyKind}, len(w.names()) == 0
	patterns := false
	for _, s := range w.schemas {
		m = m.additional(s)
		more, isBool := s.AdditionalProperties.(bool)
		open = open || s.AdditionalProperties != nil && (!isBool || more) || s.UnevaluatedProperties != nil && kindsOf(s.UnevaluatedProperties) != 0
		patterns = patterns || len(s.PatternProperties) > 0
	}
	if patterns { // which schemas apply depends on the name
		return writerSchema{kinds: anyKind}, true
	}
	return m, open && m.kinds != 0
}

// required returns the members that every object of w has.
func (w writerSchema) required() map[string]bool {
	names := map[string]bool{}
	for _, s := range w.schemas {
		for _, name := range s.Required {
			names[name] = true
		}
	}
	return names
}

// item returns what w writes at a place of an array.
func (w writerSchema) item(i int) writerSchema {
	m := writerSchema{kinds: anyKind}
	for _, s := range w.schemas {
		if i < len(s.PrefixItems) {
			m = m.and(s.PrefixItems[i])
		} else {
			m = m.and(s.Items2020)
		}
	}
	return m
}

// prefix returns how many places of an array have schemas of their own.
func (w writerSchema) prefix() int {
	n := 0
	for _, s := range w.schemas {
		n = max(n, len(s.PrefixItems))
	}
	return n
}
