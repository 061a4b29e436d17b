package query

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// comparer returns how the field's values are compared, or nil if the engine's own comparison applies.
func (f *Field) comparer() *sqlvalue.Comparer {
	if f == nil || f.SQL == nil {
		return nil
	}
	return f.SQL.Comparer()
}

// compareAsSQL changes a valid filter so that a comparison of bytes finds what Postgres finds.
func (f *PlannedFilter) compareAsSQL() error {
	c := f.On.comparer()
	if c == nil || f.Op == Exists || f.Op == Prefix || f.Op == Contains {
		return nil
	}
	check, byKey := c.CheckOrder, c.OrdersByKey()
	if f.Op == In {
		check, byKey = c.CheckEquality, c.EqualsByKey()
	}
	if err := check(); err != nil {
		return fmt.Errorf("%q cannot be compared as in SQL: %w", f.Field, err)
	}
	if f.Op == In && c.IsEnum() {
		return nil // documents may have a label that is newer than the definition, or that of another tenant
	}
	values := make([]string, len(f.Values))
	for i, literal := range f.Values {
		var err error
		if values[i], err = c.Parse(literal); err != nil {
			return fmt.Errorf("%q: %w", f.Field, err)
		}
		if byKey && f.Op != In && len(literal) > sqlvalue.BoundBytesMax {
			return fmt.Errorf("%q is ordered by its beginning, so a bound has at most %d bytes; shorten it", f.Field, sqlvalue.BoundBytesMax)
		}
		if byKey {
			values[i] = c.Key(values[i])
		}
	}
	if f.Values = values; byKey {
		f.Keys = c
	} else if c.IsEnum() {
		f.Op, f.Values = In, labelsBeyond(c.Labels(), f.Op, values[0])
	}
	return nil
}

// labelsBeyond returns the labels that meet a comparison with one of them.
func labelsBeyond(labels []string, op Op, bound string) []string {
	at := slices.Index(labels, bound)
	if op == Gt || op == Lte {
		at++
	}
	if op == Gt || op == Gte {
		return labels[at:]
	}
	return labels[:at]
}

// orderAsSQL chooses what a sort by a field compares.
func (s *PlannedSort) orderAsSQL() error {
	c := s.On.comparer()
	if c == nil {
		return nil
	}
	if err := c.CheckOrder(); err != nil {
		return fmt.Errorf("%q cannot be sorted as in SQL: %w", s.Field, err)
	}
	if s.ByKey, s.Ordering = c.OrdersByKey(), c.Ordering(); c.IsEnum() {
		s.Labels = c.Labels()
	}
	return nil
}
