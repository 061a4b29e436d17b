package viewgen

import (
	"math/rand/v2"
	"slices"
	"strconv"
)

// generator has the state with which one case is drawn.
type generator struct {
	*rand.Rand
	made     *Case
	features []Feature
	inUnion  bool
	serial   int // of aliases and field names
	joins    int // how many more the view may have
}

// chance returns true with the given probability, in percent.
func (g *generator) chance(percent int) bool { return g.IntN(100) < percent }

// between returns a number from low to high, both included.
func (g *generator) between(low, high int) int { return low + g.IntN(high-low+1) }

// count records that the case has a construct.
func (g *generator) count(construct string) { g.made.Constructs[construct]++ }

// sometimes is like chance, and counts the construct if it returns true.
func (g *generator) sometimes(percent int, construct string) bool {
	if !g.chance(percent) {
		return false
	}
	g.count(construct)
	return true
}

// name returns a name that the case does not have yet.
func (g *generator) name(prefix string) string {
	g.serial++
	return prefix + strconv.Itoa(g.serial)
}

// pick returns an element of a list, or the zero value if the list is empty.
func pick[T any](g *generator, list []T) (element T) {
	if len(list) == 0 {
		return element
	}
	return list[g.IntN(len(list))]
}

// filter returns the elements that keep accepts.
func filter[T any](list []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(e T) bool { return !keep(e) })
}

// texts returns the text of each element.
func texts[T any](list []T, text func(T) string) []string {
	all := make([]string, len(list))
	for i, e := range list {
		all[i] = text(e)
	}
	return all
}
