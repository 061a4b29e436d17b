package pattern

import (
	"encoding/json"
	"maps"
	"math/big"
	"slices"
	"strings"
)

// rule is a pattern for the reference matcher. It keeps the order of its fields.
type rule []ruleField

// ruleField has either a list of entries, an object or alternatives.
type ruleField struct {
	name         string
	list         []any
	object       rule
	alternatives []rule
}

func (r rule) String() string {
	fields := make([]string, len(r))
	for i, f := range r {
		name, _ := json.Marshal(f.name)
		var value string
		switch {
		case f.list != nil:
			text, _ := json.Marshal(f.list)
			value = string(text)
		case f.object != nil:
			value = f.object.String()
		default:
			alternatives := make([]string, len(f.alternatives))
			for i, alternative := range f.alternatives {
				alternatives[i] = alternative.String()
			}
			value = "[" + strings.Join(alternatives, ",") + "]"
		}
		fields[i] = string(name) + ":" + value
	}
	return "{" + strings.Join(fields, ",") + "}"
}

// expand returns the lists of each field, once for each way to choose alternatives.
func (r rule) expand(path string, combinations []map[string][]any) []map[string][]any {
	for _, f := range r {
		switch {
		case f.list != nil:
			for _, c := range combinations {
				c[path+f.name] = f.list
			}
		case f.object != nil:
			combinations = f.object.expand(path+f.name+".", combinations)
		default:
			var all []map[string][]any
			for _, alternative := range f.alternatives {
				var copies []map[string][]any
				for _, c := range combinations {
					copies = append(copies, maps.Clone(c))
				}
				all = append(all, alternative.expand(path, copies)...)
			}
			combinations = all
		}
	}
	return combinations
}

// leaf is a value of an event with its whole path, and the element of each list around it. The lists are numbered.
// A value that is itself an element does not count as being in the list.
type leaf struct {
	path     string
	value    any
	elements map[int]int
}

func flatten(v any, path string, elements map[int]int, lists *int) []leaf {
	var all []leaf
	switch v := v.(type) {
	case map[string]any:
		for name, child := range v {
			all = append(all, flatten(child, strings.TrimPrefix(path+"."+name, "."), elements, lists)...)
		}
	case []any:
		number := *lists
		*lists++
		for i, child := range v {
			inside := elements
			switch child.(type) {
			case map[string]any, []any:
				inside = maps.Clone(elements)
				inside[number] = i
			}
			all = append(all, flatten(child, path, inside, lists)...)
		}
	default:
		all = append(all, leaf{path, v, elements})
	}
	return all
}

// referenceMatch tries all ways to choose a value for each field.
func referenceMatch(r rule, event any) bool {
	leaves := flatten(event, "", map[int]int{}, new(int))
	for _, lists := range r.expand("", []map[string][]any{{}}) {
		if choose(slices.Sorted(maps.Keys(lists)), lists, leaves, map[int]int{}) {
			return true
		}
	}
	return false
}

func choose(paths []string, lists map[string][]any, leaves []leaf, chosen map[int]int) bool {
	if len(paths) == 0 {
		return true
	}
	list := lists[paths[0]]
	missing := true
	var next []map[int]int
	for _, l := range leaves {
		together := maps.Clone(chosen)
		maps.Copy(together, l.elements)
		if l.path != paths[0] || !contains(together, chosen) {
			continue
		}
		missing = false
		if !slices.ContainsFunc(list, func(entry any) bool { return referenceEntry(entry, l.value) }) {
			continue
		}
		// A value that needs fewer elements comes before one that needs others, too.
		if slices.ContainsFunc(next, func(fewer map[int]int) bool { return contains(together, fewer) }) {
			continue
		}
		next = slices.DeleteFunc(next, func(more map[int]int) bool { return contains(more, together) })
		next = append(next, together)
	}
	if missing && slices.ContainsFunc(list, isAbsence) {
		next = []map[int]int{chosen}
	}
	return slices.ContainsFunc(next, func(chosen map[int]int) bool { return choose(paths[1:], lists, leaves, chosen) })
}

func contains(all, some map[int]int) bool {
	for list, element := range some {
		if chosen, ok := all[list]; !ok || chosen != element {
			return false
		}
	}
	return true
}

func isAbsence(entry any) bool {
	o, _ := entry.(map[string]any)
	return o["exists"] == false
}

func referenceEntry(entry, value any) bool {
	o, ok := entry.(map[string]any)
	if !ok {
		return referenceEqual(entry, value)
	}
	text, isText := value.(string)
	for name, operand := range o {
		switch name {
		case "exists":
			return operand == true
		case "anything-but":
			if but, ok := operand.(map[string]any); ok {
				for name, operand := range but {
					return !slices.ContainsFunc(asList(operand), func(one any) bool {
						return referenceEntry(map[string]any{name: one}, value)
					})
				}
			}
			return !slices.ContainsFunc(asList(operand), func(one any) bool { return referenceEqual(one, value) })
		case "numeric":
			number, ok := value.(json.Number)
			terms := operand.([]any)
			for i := 0; ok && i < len(terms); i += 2 {
				order := rational(number).Cmp(rational(terms[i+1].(json.Number)))
				ok = strings.Contains(terms[i].(string), string("<=>"[order+1]))
			}
			return ok
		case "prefix", "suffix":
			if folded, ok := operand.(map[string]any); ok {
				text, operand = strings.ToLower(text), strings.ToLower(folded["equals-ignore-case"].(string))
			}
			if name == "prefix" {
				return isText && strings.HasPrefix(text, operand.(string))
			}
			return isText && strings.HasSuffix(text, operand.(string))
		case "equals-ignore-case":
			return isText && strings.EqualFold(text, operand.(string))
		case "wildcard":
			return isText && referenceWildcard(operand.(string), text)
		}
	}
	panic("unknown operator")
}

func referenceEqual(a, b any) bool {
	x, isNumber := a.(json.Number)
	y, ok := b.(json.Number)
	if isNumber && ok {
		return rational(x).Cmp(rational(y)) == 0
	}
	return a == b
}

func asList(v any) []any {
	if list, ok := v.([]any); ok {
		return list
	}
	return []any{v}
}

func rational(n json.Number) *big.Rat {
	r, ok := new(big.Rat).SetString(string(n))
	if !ok {
		panic("not a number: " + n)
	}
	return r
}

func referenceWildcard(pattern, text string) bool {
	if pattern == "" {
		return text == ""
	}
	if pattern[0] == '*' {
		return referenceWildcard(pattern[1:], text) || text != "" && referenceWildcard(pattern, text[1:])
	}
	return text != "" && text[0] == pattern[0] && referenceWildcard(pattern[1:], text[1:])
}
