package pattern

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Limits of a pattern. EventBridge accepts 2,048 characters by default, and 1,000 combinations.
const (
	TextMax         = 64 << 10 // bytes of the pattern's JSON
	FieldsMax       = 256      // lists, which is one for each field and each alternative of $or
	ValuesMax       = 4096     // entries of all lists, including the values within operators
	DepthMax        = 32       // names in the path of a field, and objects within each other
	WildcardsMax    = 256      // stars in all wildcards
	CombinationsMax = 1000     // ways to choose one alternative of each $or
)

// Pattern is a compiled pattern. It does not change, and can be used by several goroutines.
type Pattern struct {
	root         clause
	conditions   []*condition // sorted by path; fieldSets have their indexes
	combinations []fieldSet   // an event matches if all conditions of one combination do
	absent       fieldSet     // conditions that accept a missing field
	fields       *node
}

// FromValue returns the pattern that a decoded document describes, such as a part of a YAML file. It accepts the types
// map[string]any, []any, string, bool, nil, int, int64, uint64, float64 and json.Number.
//
// Maps have no order. If a field is both inside and beside a $or, the list inside applies.
func FromValue(v any) (*Pattern, error) {
	tree, err := readValue(v)
	if err != nil {
		return nil, err
	}
	return compile(tree)
}

func compile(tree any) (*Pattern, error) {
	top, ok := tree.(object)
	if !ok {
		return nil, errors.New(`a pattern is an object, such as {"detail-type": ["order.placed"]}`)
	}
	var r parser
	root := r.object(top, place{})
	if err := r.error(); err != nil {
		return nil, err
	}
	p := &Pattern{root: root, conditions: r.conditions}
	slices.SortStableFunc(p.conditions, func(a, b *condition) int { return strings.Compare(a.path, b.path) })
	for i, c := range p.conditions {
		c.index = i
		if c.acceptsAbsence {
			p.absent.add(i)
		}
	}
	var err error
	if p.combinations, err = combine(root, p.conditions); err != nil {
		return nil, err
	}
	p.fields = index(p.conditions)
	return p, nil
}

// problems collects the mistakes of a pattern.
type problems struct {
	errs []error
	more int
}

// problemsMax is the number of mistakes that an error lists.
const problemsMax = 20

func (p *problems) add(at place, format string, args ...any) {
	if len(p.errs) == problemsMax {
		p.more++
		return
	}
	text := fmt.Sprintf(format, args...)
	if at.text != "" {
		text = at.text + ": " + text
	}
	p.errs = append(p.errs, errors.New(text))
}

func (p *problems) error() error {
	if p.more > 0 {
		return errors.Join(append(slices.Clip(p.errs), fmt.Errorf("and %d more problems", p.more))...)
	}
	return errors.Join(p.errs...)
}
