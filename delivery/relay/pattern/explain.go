package pattern

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"unicode/utf8"
)

// Mismatch is a field of a pattern that an event does not match.
type Mismatch struct {
	Path string // in the pattern: "detail.total", or "detail.$or[1].total" within alternatives
	Want string // what the pattern accepts, in words
	Got  string // what the event has
}

// Explain returns the fields that do not match, in the order of the pattern. It returns nothing if the event matches.
// If no alternative of a $or matches, it returns the fields of all of them.
func (p *Pattern) Explain(event any) []Mismatch {
	if _, ok := event.(map[string]any); !ok {
		return []Mismatch{{Want: "an object", Got: show(event)}}
	}
	var s scope
	s.read(event, p.fields)
	if p.matches(&s) {
		return nil
	}
	if mismatches := p.mismatches(p.root, event, &s); len(mismatches) > 0 {
		return mismatches
	}
	return []Mismatch{p.separated(&s)}
}

// mismatches returns the fields of a clause that do not match by themselves.
func (p *Pattern) mismatches(c clause, event any, s *scope) []Mismatch {
	var all []Mismatch
	for _, part := range c {
		if c := part.condition; c != nil && !p.isReplaced(c) && !s.matches(setOf(c.index), p.absent) {
			all = append(all, Mismatch{Path: c.place, Want: join(c.wants, " or "), Got: found(event, c.path)})
		}
		var alternatives []Mismatch
		for _, alternative := range part.alternatives {
			mismatches := p.mismatches(alternative, event, s)
			if len(mismatches) == 0 {
				alternatives = nil
				break
			}
			alternatives = append(alternatives, mismatches...)
		}
		all = append(all, alternatives...)
	}
	return all
}

// separated returns the fields that match in different elements of a list, if each field matches by itself.
func (p *Pattern) separated(s *scope) Mismatch {
	var fields fieldSet
	for _, combination := range p.combinations {
		if p.eachMatches(combination, s) {
			fields = combination
			break
		}
	}
	for i := range p.conditions {
		if less := fields.without(setOf(i)); !s.matches(less, p.absent) {
			fields = less
		}
	}
	var paths []string
	for i, c := range p.conditions {
		if fields.has(i) {
			paths = append(paths, c.path)
		}
	}
	return Mismatch{
		Path: commonPath(paths),
		Want: join(paths, " and ") + " in the same element",
		Got:  "matches in different elements",
	}
}

func (p *Pattern) eachMatches(conditions fieldSet, s *scope) bool {
	for i := range p.conditions {
		if conditions.has(i) && !s.matches(setOf(i), p.absent) {
			return false
		}
	}
	return true
}

func commonPath(paths []string) string {
	common := strings.Split(paths[0], ".")
	for _, path := range paths[1:] {
		names := strings.Split(path, ".")
		n := 0
		for n < min(len(common), len(names)) && common[n] == names[n] {
			n++
		}
		common = common[:n]
	}
	return strings.Join(common, ".")
}

// found returns the values that an event has for a field, in words.
func found(event any, path string) string {
	var values []string
	collect(event, strings.Split(path, "."), &values)
	if len(values) == 0 {
		return "no value"
	}
	return join(values, ", ")
}

func collect(v any, names []string, values *[]string) {
	switch v := v.(type) {
	case map[string]any:
		for n := 1; n <= len(names); n++ {
			if child, ok := v[strings.Join(names[:n], ".")]; ok {
				collect(child, names[n:], values)
			}
		}
		if len(names) == 0 {
			*values = append(*values, "an object")
		}
	case []any:
		for _, element := range v {
			collect(element, names, values)
		}
		if len(v) == 0 && len(names) == 0 {
			*values = append(*values, "an empty list")
		}
	default:
		if len(names) == 0 {
			*values = append(*values, show(v))
		}
	}
}

// wordsMax and textMax bound what messages show.
const (
	wordsMax = 5
	textMax  = 80
)

// join joins the first few words.
func join(words []string, separator string) string {
	if more := len(words) - wordsMax; more > 0 {
		return strings.Join(words[:wordsMax], separator) + fmt.Sprintf("%s%d more", separator, more)
	}
	return strings.Join(words, separator)
}

// show returns a value as JSON, shortened.
func show(v any) string {
	switch v.(type) {
	case object, map[string]any:
		return "an object"
	case []any:
		return "a list"
	}
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return fmt.Sprintf("a value of type %T", v)
	}
	text := strings.TrimSpace(b.String())
	if len(text) <= textMax {
		return text
	}
	cut := textMax
	for !utf8.RuneStart(text[cut]) {
		cut--
	}
	return text[:cut] + "…"
}
