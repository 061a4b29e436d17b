package pattern

import (
	"encoding/json"
	"net/netip"
	"strings"
)

// condition is the list of one field. A value matches if it matches one entry.
type condition struct {
	path           string // of the field: "detail.total"
	place          string // in the pattern: "detail.$or[1].total"
	index          int    // in Pattern.conditions
	plain          plainValues
	operators      []func(*scalar) bool
	acceptsAbsence bool     // an entry is {"exists": false}
	wants          []string // what the entries accept, in words
}

func (c *condition) add(operator func(*scalar) bool, want string) {
	c.operators = append(c.operators, operator)
	c.wants = append(c.wants, want)
}

func (c *condition) matches(v *scalar) bool {
	if c.plain.has(v) {
		return true
	}
	for _, operator := range c.operators {
		if operator(v) {
			return true
		}
	}
	return false
}

// scalar is a value of an event that is neither an object nor a list.
type scalar struct {
	isText   bool
	isNumber bool
	text     string
	number   decimal
	literal  any // true, false or nil if it is neither text nor number
}

func newScalar(v any) scalar {
	switch v := v.(type) {
	case string:
		return scalar{isText: true, text: v}
	case json.Number:
		if number, ok := parseDecimal(string(v)); ok {
			return scalar{isNumber: true, number: number}
		}
	case bool, nil:
		return scalar{literal: v}
	}
	return scalar{literal: unknown{}}
}

// unknown is a value that JSON does not have. It equals no value of a pattern.
type unknown struct{}

// address returns the IP address that the value is.
func (v *scalar) address() (netip.Addr, bool) {
	if !v.isText {
		return netip.Addr{}, false
	}
	return parseAddress(v.text)
}

// parseAddress reads an IP address as EventBridge does: without a zone, and with an IPv4 address within an IPv6 address
// only in hexadecimal digits.
func parseAddress(text string) (netip.Addr, bool) {
	if len(text) > len("ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff") || strings.Contains(text, "%") ||
		strings.Contains(text, ":") && strings.Contains(text, ".") {
		return netip.Addr{}, false
	}
	address, err := netip.ParseAddr(text)
	return address.Unmap(), err == nil
}

// plainValues is a set of values without operators.
type plainValues struct {
	texts     map[string]bool
	numbers   map[decimal]bool
	addresses map[netip.Addr]bool // of texts that are addresses: every notation matches
	literals  map[any]bool        // true, false, nil
}

// add adds a value of a pattern's list.
func (s *plainValues) add(v any) {
	text, ok := v.(string)
	if !ok {
		put(&s.literals, v)
	} else if address, ok := parseAddress(text); ok {
		put(&s.addresses, address)
	} else {
		put(&s.texts, text)
	}
}

func put[K comparable](set *map[K]bool, key K) {
	if *set == nil {
		*set = map[K]bool{}
	}
	(*set)[key] = true
}

func (s *plainValues) has(v *scalar) bool {
	switch {
	case v.isNumber:
		return s.numbers[v.number]
	case !v.isText:
		return s.literals[v.literal]
	case s.texts[v.text]:
		return true
	case s.addresses == nil:
		return false
	}
	address, ok := v.address()
	return ok && s.addresses[address]
}
