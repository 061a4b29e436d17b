package pattern

import (
	"fmt"
	"math/bits"
	"slices"
)

// fieldSet is a set of conditions: bit i is Pattern.conditions[i]. Their order is that of their paths.
type fieldSet [FieldsMax / 64]uint64

func (s *fieldSet) add(i int)     { s[i/64] |= 1 << (i % 64) }
func (s fieldSet) has(i int) bool { return s[i/64]&(1<<(i%64)) != 0 }
func (s fieldSet) isEmpty() bool  { return s == fieldSet{} }

func setOf(i int) fieldSet {
	var s fieldSet
	s.add(i)
	return s
}

func (s fieldSet) and(t fieldSet) fieldSet {
	for i := range s {
		s[i] &= t[i]
	}
	return s
}

func (s fieldSet) or(t fieldSet) fieldSet {
	for i := range s {
		s[i] |= t[i]
	}
	return s
}

func (s fieldSet) without(t fieldSet) fieldSet {
	for i := range s {
		s[i] &^= t[i]
	}
	return s
}

// first returns the lowest member of a set that is not empty.
func (s fieldSet) first() int {
	for i, word := range s {
		if word != 0 {
			return 64*i + bits.TrailingZeros64(word)
		}
	}
	return -1
}

// combine returns the combinations of conditions that match an event: one for each way to choose an alternative of
// each $or. A later condition replaces an earlier one for the same field.
func combine(root clause, conditions []*condition) ([]fieldSet, error) {
	samePath := map[string]fieldSet{}
	for i, c := range conditions {
		samePath[c.path] = samePath[c.path].or(setOf(i))
	}
	combinations := root.combine([]fieldSet{{}}, samePath)
	if len(combinations) > CombinationsMax {
		return nil, fmt.Errorf("the lists of $or have more than %d combinations; write several patterns", CombinationsMax)
	}
	return combinations, nil
}

// combine adds the clause to each of the sets. It stops above the limit.
func (c clause) combine(sets []fieldSet, samePath map[string]fieldSet) []fieldSet {
	for _, part := range c {
		if part.condition != nil {
			for i := range sets {
				sets[i] = sets[i].without(samePath[part.condition.path])
				sets[i].add(part.condition.index)
			}
			continue
		}
		var all []fieldSet
		for _, alternative := range part.alternatives {
			all = append(all, alternative.combine(slices.Clone(sets), samePath)...)
			if len(all) > CombinationsMax {
				return all
			}
		}
		sets = all
	}
	return sets
}
