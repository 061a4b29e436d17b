package pattern

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// clause is an object of a pattern, with the fields of the objects in it. All parts must match.
type clause []part

// part is either a condition or the alternatives of a $or.
type part struct {
	condition    *condition
	alternatives []clause
}

// each calls f for every condition, in the order of the pattern.
func (c clause) each(f func(*condition)) {
	for _, part := range c {
		if part.condition != nil {
			f(part.condition)
		}
		for _, alternative := range part.alternatives {
			alternative.each(f)
		}
	}
}

const orName = "$or"

// reserved has the names that EventBridge does not accept for fields in a $or, because they look like operators.
var reserved = strings.Fields(`
	exactly equals-ignore-case prefix suffix anything-but exists wildcard numeric cidr = < <= > >= regex
	not-wildcard not-equals-ignore-case date-after date-on-or-after date-before date-on-or-before in-date-range
	ip-address-in-range ip-address-not-in-range`)

// place is where the parser is.
type place struct {
	path  string // of the field: "detail.total"
	text  string // in the pattern, for messages: "detail.$or[1].total"
	depth int    // objects around it
	or    bool   // within a $or
}

func (at place) field(name string) place {
	if at.text != "" {
		at.text += "."
	}
	if at.path != "" {
		at.path += "."
	}
	at.path += name
	at.text += name
	at.depth++
	return at
}

func (at place) alternative(i int) place {
	if at.text != "" {
		at.text += "."
	}
	at.text += fmt.Sprintf("%s[%d]", orName, i)
	at.depth++
	at.or = true
	return at
}

// parser turns a tree into conditions.
type parser struct {
	problems
	conditions []*condition
	values     int
	wildcards  int
	tooLarge   bool // a limit was exceeded: the rest is not read
}

func (p *parser) object(o object, at place) clause {
	if p.isTooDeep(at) {
		return nil
	}
	if len(o) == 0 {
		p.add(at, `an empty object matches nothing; write a field, such as {"total": [10]}, or {"exists": true} in a list`)
	}
	var c clause
	for _, m := range o {
		if p.tooLarge {
			return nil
		}
		if m.name == orName {
			c = append(c, part{alternatives: p.alternatives(m.value, at)})
			continue
		}
		field := at.field(m.name)
		if at.or && slices.Contains(reserved, m.name) {
			p.add(field, `%s is the name of an operator; write operators in the list of a field, such as `+
				`{"total": [{"numeric": [">", 9]}]}, and a field of this name with its path: {"$or": [{"x.%s": […]}, …]}`,
				m.name, m.name)
			continue
		}
		switch value := m.value.(type) {
		case object:
			c = append(c, p.object(value, field)...)
		case []any:
			c = append(c, part{condition: p.list(value, field)})
		default:
			if at.path != "" && slices.Contains(operators, m.name) {
				p.add(at, "write the operator in a list: [{%q: %s}]", m.name, show(value))
			} else {
				p.add(field, "write the value in a list: [%s]", show(value))
			}
		}
	}
	return c
}

func (p *parser) alternatives(value any, at place) []clause {
	list, ok := value.([]any)
	if !ok || len(list) < 2 {
		p.add(at.field(orName), `$or needs a list of two or more objects: [{"total": [1]}, {"country": ["DE"]}]`)
		return nil
	}
	clauses := make([]clause, 0, len(list))
	for i, alternative := range list {
		o, ok := alternative.(object)
		if !ok {
			p.add(at.alternative(i), `%s is not an object with fields, such as {"total": [1]}`, show(alternative))
			continue
		}
		clauses = append(clauses, p.object(o, at.alternative(i)))
	}
	return clauses
}

// list returns the condition for the list of a field.
func (p *parser) list(values []any, at place) *condition {
	c := &condition{path: at.path, place: at.text}
	if p.isTooDeep(at) {
		return c
	}
	if len(values) == 0 {
		p.add(at, `an empty list matches nothing; write a value, or {"exists": false} for a missing field`)
	}
	p.conditions = append(p.conditions, c)
	if len(p.conditions) > FieldsMax {
		p.limit(at, "more than %d fields", FieldsMax)
		return c
	}
	for _, v := range values {
		if !p.countValue(at) {
			return c
		}
		switch v := v.(type) {
		case object:
			p.operator(v, at, c)
		case []any:
			p.add(at, "a list within the list; write its values without it")
		case json.Number:
			put(&c.plain.numbers, p.number(v, at))
			c.wants = append(c.wants, show(v))
		default:
			c.plain.add(v)
			c.wants = append(c.wants, show(v))
		}
	}
	return c
}

// number returns the exact value of a number in the pattern.
func (p *parser) number(text json.Number, at place) decimal {
	d, ok := parseDecimal(string(text))
	if !ok {
		p.add(at, "%s is not a number in JSON", text)
	}
	if d.exponent > exponentMax || d.exponent < -exponentMax {
		p.add(at, "the exponent of %s is beyond %d", text, exponentMax)
	}
	return d
}

func (p *parser) isTooDeep(at place) bool {
	if at.depth > DepthMax || strings.Count(at.path, ".") >= DepthMax {
		p.limit(at, "more than %d levels", DepthMax)
		return true
	}
	return false
}

// countValue reports whether the pattern may have another value.
func (p *parser) countValue(at place) bool {
	p.values++
	if p.values > ValuesMax {
		p.limit(at, "more than %d values", ValuesMax)
	}
	return !p.tooLarge
}

// limit adds a problem that ends the parsing.
func (p *parser) limit(at place, format string, args ...any) {
	if !p.tooLarge {
		p.tooLarge = true
		p.add(place{text: at.text}, "the pattern has "+format+"; write a shorter one, or several patterns", args...)
	}
}
