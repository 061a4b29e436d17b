package searchtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// This file is a model of filters, after the manual. It uses neither their parser nor their plan.

// record is a document, or an element of one of its nested lists. All numbers but the id have two digits, so they
// compare as texts.
type record map[string]any

func (r record) elements(list string) []record {
	elements, _ := r[list].([]record)
	return elements
}

// valuesAt returns the distinct values at a path of some records, in ascending order.
func valuesAt(path string, records ...record) (values []string) {
	for _, r := range records {
		if list, name, nested := strings.Cut(path, "."); nested {
			values = append(values, valuesAt(name, r.elements(list)...)...)
		} else if r[path] != nil {
			values = append(values, fmt.Sprint(r[path]))
		}
	}
	return slices.Compact(sorted(values))
}

// clause is a condition, or a group with alternatives. A group with a path has braces.
type clause struct {
	not                   bool
	path, operator, value string
	alternatives          []clauses
}

// clauses must all hold.
type clauses []clause

func (all clauses) String() string {
	texts := make([]string, len(all))
	for i, c := range all {
		var inner []string
		for _, alternative := range c.alternatives {
			inner = append(inner, alternative.String())
		}
		switch texts[i] = map[bool]string{true: "-"}[c.not] + c.path; {
		case inner == nil:
			texts[i] += c.operator + c.value
		case c.path == "":
			texts[i] += "(" + strings.Join(inner, " | ") + ")"
		default:
			texts[i] += "{" + strings.Join(inner, "|") + "}"
		}
	}
	return strings.Join(texts, " ")
}

func (c clause) holds(r record) bool {
	if c.alternatives == nil {
		return c.not != slices.ContainsFunc(valuesAt(c.path, r), func(v string) bool {
			return map[string]bool{":": c.value == "*" || slices.Contains(strings.Split(c.value, ","), v), "<": v < c.value, ">=": v >= c.value}[c.operator]
		})
	}
	candidates := []record{r}
	if c.path != "" {
		candidates = r.elements(c.path)
	}
	return c.not != slices.ContainsFunc(candidates, func(r record) bool {
		return slices.ContainsFunc(c.alternatives, func(all clauses) bool { return all.hold(r) })
	})
}

func (all clauses) hold(r record) bool {
	for _, list := range []string{"v", "attrs"} {
		if shared := all.sharing(list); len(shared) > 1 && len(shared.metBy(r, list)) == 0 {
			return false
		}
	}
	return !slices.ContainsFunc(all, func(c clause) bool { return !c.holds(r) })
}

// sharing returns the clauses without braces that one element of a list must meet.
func (all clauses) sharing(list string) clauses {
	return slices.DeleteFunc(slices.Clone(all), func(c clause) bool {
		if inner := slices.Concat(c.alternatives...); c.path == "" {
			return c.not || len(inner.sharing(list)) < len(inner)
		}
		return c.not || !strings.HasPrefix(c.path, list+".")
	})
}

// metBy returns the elements of a list that would meet the clauses as its only element.
func (all clauses) metBy(r record, list string) []record {
	return slices.DeleteFunc(slices.Clone(r.elements(list)), func(element record) bool {
		return slices.ContainsFunc(all, func(c clause) bool { return !c.holds(record{list: []record{element}}) })
	})
}

// lastBraces returns the position of the last braces of a list that must hold, or -1.
func (all clauses) lastBraces(list string) int {
	for i, c := range slices.Backward(all) {
		if c.alternatives != nil && c.path == list && !c.not {
			return i
		}
	}
	return -1
}

// seen returns the values of a document that facets, ranges and sorts see.
func (all clauses) seen(r record, path string) []string {
	list, name, nested := strings.Cut(path, ".")
	if !nested {
		return valuesAt(path, r)
	}
	if i := all.lastBraces(list); i >= 0 {
		return valuesAt(name, all[i:i+1].metBy(r, list)...)
	}
	return valuesAt(name, all.sharing(list).metBy(r, list)...)
}

// without returns the clauses that name another field than one.
func (all clauses) without(path string) clauses {
	return slices.DeleteFunc(slices.Clone(all), func(c clause) bool {
		if c.alternatives == nil {
			return c.path == path
		}
		inner, inside := strings.CutPrefix(path, c.path+".")
		return (inside || c.path == "") && len(slices.Concat(c.alternatives...).without(inner)) == 0
	})
}

// click returns the filter after a click that adds conditions on a field. With replace, the field's own ones are removed.
func (all clauses) click(path string, replace bool, added ...clause) clauses {
	all, added = slices.Clone(all), slices.Clone(added)
	list, name, _ := strings.Cut(path, ".")
	if i := all.lastBraces(list); i >= 0 {
		inner := all[i].alternatives[0]
		if len(all[i].alternatives) > 1 {
			inner = clauses{{alternatives: all[i].alternatives}}
		}
		all, added = slices.Delete(all, i, i+1), clauses{{path: list, alternatives: []clauses{inner.click(name, replace, added...)}}}
	} else {
		for i := range added {
			added[i].path = path
		}
	}
	if replace {
		all = all.without(path)
	}
	return append(all, added...)
}

// shirtFields has the fields that random filters name, by the list of their braces. shirtValues has their values.
var (
	shirtFields = map[string][]string{
		"":  {"brand", "price", "v.color", "v.size", "v.price", "attrs.key", "attrs.value"},
		"v": {"color", "size", "price"}, "attrs": {"key", "value"},
	}
	shirtValues = map[string][]any{
		"brand": {"north", "south", "west"}, "price": {10, 20, 30, 50}, "color": {"red", "blue", "green"}, "size": {"S", "M", "XL"},
		"key": {"fit", "cloth"}, "value": {"slim", "linen", "plain"},
	}
)

// randomClauses returns up to most clauses, with up to depth levels of groups. list is that of the braces around them.
func randomClauses(random *rand.Rand, list string, most, depth int) (all clauses) {
	for range 1 + random.IntN(most) {
		c, inner, alternatives := clause{not: random.IntN(5) == 0}, list, 1+random.IntN(2)
		switch kind := random.IntN(4); {
		case depth == 0 || kind < 2:
			c.path, alternatives = oneOf(random, shirtFields[list]...), 0
			value := func() string { return fmt.Sprint(oneOf(random, shirtValues[c.path[strings.Index(c.path, ".")+1:]]...)) }
			if c.operator, c.value = oneOf(random, ":", ":", ":", "<", ">="), value(); c.operator == ":" {
				c.value = oneOf(random, c.value, c.value, c.value+","+value(), "*")
			}
		case kind == 2 && list == "":
			inner = oneOf(random, "v", "v", "attrs")
			c.path = inner
		case !c.not:
			alternatives = 2
		}
		for range alternatives {
			c.alternatives = append(c.alternatives, randomClauses(random, inner, 2, depth-1))
		}
		all = append(all, c)
	}
	return all
}
