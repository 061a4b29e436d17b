package sqlvalue

import (
	"errors"
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
)

// A Comparer lets filters and sorts compare the values of a field as Postgres does, in every engine.
//
// Engines compare texts by their bytes. Where Postgres does not, the daemon computes a key of each value, and the sinks
// store it beside the document. A query then compares keys. Enums have no keys, because a new label would change them:
// filters use their present labels, and each engine sorts by those in its own way.
//
// Package sqlvalue decides how values are equal and ordered.

// FieldSpec describes a field whose values are compared as in Postgres. Generations store it as JSON.
type FieldSpec struct {
	Path string   `json:"path"`
	Type row.Type `json:"type"` // of one value
	// NoKeys reports that the field is indexed for full text only.
	NoKeys bool `json:"no_keys,omitempty"`
	// Strcoll is set for a collation of the C library. A stored FieldSpec of such a collation that lacks it has keys
	// in another order.
	Strcoll bool `json:"strcoll,omitempty"`
}

// Comparer compares the values of one field. It is immutable.
type Comparer struct {
	spec      *FieldSpec
	order     Order
	equality  Equality
	unordered error // why the values have no order here
	unequal   error // why equal values cannot be found
}

// Comparer returns the comparer of the field.
func (s *FieldSpec) Comparer() *Comparer {
	c := &Comparer{spec: s}
	c.order, c.unordered = OrderOf(&s.Type)
	c.equality, c.unequal = EqualityOf(&s.Type)
	return c
}

// IsEnum reports whether the field is ordered by Labels.
func (c *Comparer) IsEnum() bool { return c.spec.Type.Class == row.Enum }

// Labels returns the labels of an enum in their order. Any other value comes after them.
func (c *Comparer) Labels() []string { return Labels(&c.spec.Type) }

// OrdersByKey reports whether sorts and bounds need keys.
func (c *Comparer) OrdersByKey() bool { return c.order != Order{} && !c.IsEnum() }

// EqualsByKey reports whether equal values can have different texts.
func (c *Comparer) EqualsByKey() bool { return c.equality != Same }

// HasKeys reports whether sinks store a key of each value.
func (c *Comparer) HasKeys() bool { return !c.spec.NoKeys && (c.OrdersByKey() || c.EqualsByKey()) }

// Rules identifies how keys are computed. Keys of different rules cannot be compared.
func (c *Comparer) Rules() string {
	return strings.Join([]string{keyFormat, c.order.Name(), string(c.equality), c.equality.Rules()}, "/")
}

// Ordering identifies the order in which a sort returns the values. It is "" for that of their bytes.
func (c *Comparer) Ordering() string {
	switch {
	case c.IsEnum():
		return Digest(c.spec.Type.Labels)
	case c.OrdersByKey():
		return Digest(c.Rules())
	}
	return ""
}

var errNoKeys = errors.New(`it is indexed for full text only; remove "as" or its type in the mappings`)

// CheckOrder returns the reason why the field cannot be sorted or compared with a bound, or nil.
func (c *Comparer) CheckOrder() error {
	switch {
	case c.unordered != nil:
		return fmt.Errorf("%w; add a field with cel that has the order", c.unordered)
	case c.spec.NoKeys && c.OrdersByKey():
		return errNoKeys
	}
	return nil
}

// CheckEquality returns the reason why equal values cannot be found, or nil.
func (c *Comparer) CheckEquality() error {
	switch {
	case c.unequal != nil:
		return fmt.Errorf("%w; to compare their texts, add a field with cel and string(…)", c.unequal)
	case c.spec.NoKeys && c.EqualsByKey():
		return errNoKeys
	}
	return nil
}

// Parse returns a reader's value as documents have it.
func (c *Comparer) Parse(literal string) (string, error) {
	return Parse(&c.spec.Type, literal)
}
