package pattern

import (
	"fmt"
	"slices"
	"strings"
)

// Impossible returns the parts of the pattern that match no event, each with its place and the reason:
//
//   - a list that another one for the same field replaces
//   - a field that must be a value and an object at once. Only an event with a list of both, or with a dot in the name
//     of a field, has that.
//   - an operator without the list around it, such as {"total": {"numeric": [">", 9]}}. It is read as a field.
//
// It returns nothing if it found none. Contradictions within one list are errors of FromValue.
func (p *Pattern) Impossible() []string {
	var all []string
	p.root.each(func(c *condition) {
		if p.isReplaced(c) {
			all = append(all, fmt.Sprintf("%s: this list has no effect, because a later one for the same field replaces it",
				c.place))
			return
		}
		if field, name, ok := strings.CutLast(c.path, "."); ok && (name == "numeric" || name == "anything-but") {
			all = append(all, fmt.Sprintf("%s: this is a field with the name of an operator; for the operator, write a list: "+
				"{%q: [{%q: […]}]}", c.place, field, name))
		}
		if below := p.neededBelow(c); below != nil {
			all = append(all, fmt.Sprintf("%s: the field must be a value here, but an object for %s; remove one of them",
				c.place, below.place))
		}
	})
	return all
}

// Outside returns the paths at which the pattern needs a value, and that begin with none of the given fields.
func (p *Pattern) Outside(fields []string) (paths []string) {
	p.root.each(func(c *condition) {
		if first, _, _ := strings.Cut(c.path, "."); !c.acceptsAbsence && !slices.Contains(fields, first) {
			paths = append(paths, c.path)
		}
	})
	return paths
}

// isReplaced reports whether a condition is in no combination.
func (p *Pattern) isReplaced(c *condition) bool {
	return !slices.ContainsFunc(p.combinations, func(fields fieldSet) bool { return fields.has(c.index) })
}

// neededBelow returns a condition that needs a value below the field of c whenever c needs a value.
func (p *Pattern) neededBelow(c *condition) *condition {
	if c.acceptsAbsence {
		return nil
	}
	var below fieldSet
	for _, other := range p.conditions {
		if !other.acceptsAbsence && strings.HasPrefix(other.path, c.path+".") {
			below.add(other.index)
		}
	}
	var found *condition
	for _, combination := range p.combinations {
		if !combination.has(c.index) {
			continue
		}
		needed := combination.and(below)
		if needed.isEmpty() {
			return nil
		}
		found = p.conditions[needed.first()]
	}
	return found
}
