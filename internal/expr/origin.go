package expr

import (
	"maps"
	"slices"

	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// Columns describes a place whose values come from columns. Its expressions compare them by their types in Postgres.
// What JSON or a list lacks is null there, and a division by zero is an error for all numbers.
type Columns struct {
	// Origin returns the origin of a member of an object type, or of a variable if object is "".
	Origin func(object, name string) Origin
	// BreakTies lets bytes decide between two equal values that look different, unless one is a literal.
	BreakTies bool
}

// Origin lists the column types and literals that a value, or each element of a list, can come from. The zero value lists none.
type Origin struct {
	texts    []*row.Type       // the types whose CEL type is string
	numbers  []*row.Type       // floats and numerics
	literals []string          // texts that take the type of what they are compared with
	members  map[string]Origin // of a map that the expression has made
	depth    int               // of lists around the values
	whole    bool              // it is a column that CEL has as JSON, and not one of its members
	shape    bool              // it can be a geometry of PostGIS
	binary   bool              // it can be a float, or computed from one
}

// Types of values that no column has.
var (
	// anyText is a text from JSON, or computed from other types. It takes the collation of what it is compared with.
	anyText        = &row.Type{Name: "text", Class: row.String}
	computedNumber = &row.Type{Name: "double precision", Class: row.Float}
)

// OriginOf returns the origin of a column's value.
func OriginOf(t *row.Type) Origin {
	switch t.Class {
	case row.Array:
		return OriginOf(t.Elem).List()
	case row.Float, row.Numeric:
		return Origin{numbers: []*row.Type{t}, binary: t.Class == row.Float}
	case row.JSON, row.HStore:
		return Origin{texts: []*row.Type{anyText}, whole: true}
	case row.Point, row.Vector, row.Geometry:
		return Origin{whole: true, shape: t.Class == row.Geometry}
	case row.String, row.UUID, row.Time, row.Interval, row.Enum, row.Range, row.Composite, row.Network, row.Other:
		return Origin{texts: []*row.Type{t}}
	}
	return Origin{}
}

// List returns the origin of a list of such values.
func (o Origin) List() Origin {
	o.depth++
	return o
}

func (o Origin) element() Origin {
	o.depth, o.whole = max(o.depth-1, 0), false
	return o
}

// member returns the origin of a member of a map. If name is "", it can be any member.
func (o Origin) member(name string) Origin {
	if o.members == nil {
		return Origin{texts: []*row.Type{anyText}}
	}
	if m, ok := o.members[name]; ok && name != "" {
		return m
	}
	var all Origin
	for _, name := range slices.Sorted(maps.Keys(o.members)) {
		all = all.or(o.members[name])
	}
	return all
}

// or returns the origin of a value that has one of two origins.
func (o Origin) or(other Origin) Origin {
	sum := Origin{
		texts: union(o.texts, other.texts), numbers: union(o.numbers, other.numbers), literals: union(o.literals, other.literals),
		members: maps.Clone(o.members), depth: max(o.depth, other.depth), shape: o.shape || other.shape, binary: o.binary || other.binary,
	}
	if sum.members == nil {
		sum.members = other.members
		return sum
	}
	for name, m := range other.members {
		sum.members[name] = sum.members[name].or(m)
	}
	return sum
}

func union[T comparable](a, b []T) []T {
	all := slices.Clone(a)
	for _, v := range b {
		if !slices.Contains(all, v) {
			all = append(all, v)
		}
	}
	return all
}

// computed returns the origin of a function's result, given that of its arguments. A text keeps only their collations.
func (o Origin) computed(result *types.Type) Origin {
	if result.Kind() == types.ListKind {
		return o.computed(result.Parameters()[0]).List()
	}
	var made Origin
	unknown := result.Kind() == types.DynKind || result.Kind() == types.OpaqueKind
	made.binary = o.binary && (unknown || result.Kind() == types.DoubleKind)
	if len(o.numbers) > 0 && (unknown || result.Kind() == types.DoubleKind) {
		made.numbers = []*row.Type{computedNumber}
	}
	if unknown || result.Kind() == types.StringKind {
		made.texts = []*row.Type{anyText}
		for _, c := range o.Collations() {
			made.texts = append(made.texts, &row.Type{Name: "text", Class: row.String, Collation: c})
		}
	}
	return made
}

// Collations returns the different collations of the texts.
func (o Origin) Collations() (all []row.Collation) {
	for _, t := range o.texts {
		if t.Class == row.String && t != anyText {
			all = union(all, []row.Collation{t.Collation})
		}
	}
	return all
}

// Collation returns the collation of the texts. It is the zero Collation if they have none, or several.
func (o Origin) Collation() row.Collation {
	if all := o.Collations(); len(all) == 1 {
		return all[0]
	}
	return row.Collation{}
}

// textType returns the type that SQL gives to a choice among the texts, or nil if there are none. The first type wins, but
// citext yields to any other.
func (o Origin) textType() *row.Type {
	if len(o.texts) == 0 {
		return nil
	}
	return o.texts[max(slices.IndexFunc(o.texts, func(t *row.Type) bool { return !sqlvalue.IsCaseless(t) }), 0)]
}

// IsBinary reports whether a number can be a float of a column or a square root, or computed from these without round.
func (o Origin) IsBinary() bool { return o.binary }

// isPadded reports whether the value can have the blanks that fill a character(n).
func (o Origin) isPadded() bool { return slices.ContainsFunc(o.texts, sqlvalue.IsPadded) }

// isReal reports whether the value is a float of four bytes.
func (o Origin) isReal() bool {
	return len(o.numbers) > 0 && !slices.ContainsFunc(o.numbers, func(t *row.Type) bool { return t.BaseName() != "real" })
}
