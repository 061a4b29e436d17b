package pattern

import (
	"encoding/json"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// operators has the names of all operators that AWS documents.
var operators = []string{"prefix", "suffix", "equals-ignore-case", "wildcard", "numeric", "cidr", "exists", "anything-but"}

// operator adds one entry such as {"prefix": "eu-"} to a condition.
func (p *parser) operator(o object, at place, c *condition) {
	if len(o) != 1 {
		p.add(at, `an object in a list has one operator; write one object for each: [{"prefix": "a"}, {"suffix": "z"}] `+
			`matches if either does`)
		return
	}
	name, value := o[0].name, o[0].value
	switch name {
	case "exists":
		p.exists(value, at, c)
	case "numeric":
		p.numeric(value, at, c)
	case "cidr":
		p.cidr(value, at, c)
	case "anything-but":
		p.anythingBut(value, at, c)
	case "exactly", "prefix", "suffix", "equals-ignore-case", "wildcard":
		if test, want := p.text(name, value, at, false); test != nil {
			c.add(func(v *scalar) bool { return v.isText && test(v.text) }, want)
		}
	case "regex", "regexp", "match", "matches", "like":
		p.add(at, `there is no operator %q; use {"wildcard": "a*z"}`, name)
	default:
		switch value.(type) {
		case []any, object:
			p.add(at, `there is no operator %q. For a field below, write an object in place of the list: {%q: […]}. `+
				`The operators are %s`, name, name, strings.Join(operators, ", "))
		default:
			p.add(at, "there is no operator %q; use one of %s", name, strings.Join(operators, ", "))
		}
	}
}

func (p *parser) exists(value any, at place, c *condition) {
	switch value {
	case true:
		c.add(func(*scalar) bool { return true }, "any value")
	case false:
		c.acceptsAbsence = true
		c.wants = append(c.wants, "no value")
	default:
		p.add(at, `exists needs true or false, without quotes: {"exists": true}`)
	}
}

// text returns the test of an operator that compares texts, and what it accepts. Within anything-but, an empty prefix
// or suffix is a mistake, because it excludes all texts.
func (p *parser) text(name string, value any, at place, negated bool) (textTest, string) {
	if o, ok := value.(object); ok && !negated && (name == "prefix" || name == "suffix") {
		if len(o) != 1 || o[0].name != "equals-ignore-case" {
			p.add(at, `%s needs a text, or {"equals-ignore-case": "…"}`, name)
			return nil, ""
		}
		text, ok := o[0].value.(string)
		if !ok {
			p.add(at, "equals-ignore-case needs a text in quotes, not %s", show(o[0].value))
			return nil, ""
		}
		folded := foldText(text)
		if name == "prefix" {
			return folded.isPrefixOf, "a text that begins with " + show(text) + " in any case"
		}
		return folded.isSuffixOf, "a text that ends with " + show(text) + " in any case"
	}
	text, ok := value.(string)
	if !ok {
		p.add(at, "%s needs a text in quotes, not %s; write one entry for each text", name, show(value))
		return nil, ""
	}
	switch name {
	case "prefix", "suffix":
		if negated && text == "" {
			p.add(at, "every text has the empty %s; write a longer one", name)
			return nil, ""
		}
		if name == "prefix" {
			return func(s string) bool { return strings.HasPrefix(s, text) }, "a text that begins with " + show(text)
		}
		return func(s string) bool { return strings.HasSuffix(s, text) }, "a text that ends with " + show(text)
	case "equals-ignore-case":
		return foldText(text).equals, show(text) + " in any case"
	case "wildcard":
		return p.wildcard(text, at), "a text like " + show(text)
	}
	return func(s string) bool { return s == text }, show(text)
}

func (p *parser) wildcard(text string, at place) textTest {
	w, mistake := parseWildcard(text)
	if mistake != "" {
		p.add(at, "%s: %s", show(text), mistake)
		return nil
	}
	if p.wildcards += len(w) - 1; p.wildcards > WildcardsMax {
		p.limit(at, "more than %d stars in wildcards", WildcardsMax)
		return nil
	}
	return w.matches
}

// numeric reads ["=", 5], [">", 0], or a lower and an upper bound: [">", 0, "<=", 5].
func (p *parser) numeric(value any, at place, c *condition) {
	const help = `numeric needs "=" and a number, a bound, or a lower and then an upper bound: [">", 0, "<=", 5]`
	list, _ := value.([]any)
	if len(list) != 2 && len(list) != 4 {
		p.add(at, help)
		return
	}
	var r interval
	var words []string
	for i := 0; i < len(list); i += 2 {
		sign, _ := list[i].(string)
		number, ok := list[i+1].(json.Number)
		if !ok {
			p.add(at, "numeric needs a number without quotes after %s, not %s", show(list[i]), show(list[i+1]))
			return
		}
		limit := &bound{value: p.number(number, at), inclusive: strings.HasSuffix(sign, "=")}
		switch {
		case sign == "=" && len(list) == 2:
			r = interval{lower: limit, upper: limit}
		case (sign == ">" || sign == ">=") && i == 0:
			r.lower = limit
		case (sign == "<" || sign == "<=") && i == len(list)-2:
			r.upper = limit
		default:
			p.add(at, help)
			return
		}
		words = append(words, sign+" "+number.String())
	}
	if len(list) == 4 && r.isEmpty() {
		p.add(at, "no number is %s; the second bound must be greater", strings.Join(words, " and "))
		return
	}
	c.add(func(v *scalar) bool { return v.isNumber && r.contains(v.number) }, "a number "+strings.Join(words, " and "))
}

func (p *parser) cidr(value any, at place, c *condition) {
	text, _ := value.(string)
	ip, bits, ok := strings.Cut(text, "/")
	address, isAddress := parseAddress(ip)
	n, err := strconv.Atoi(bits)
	switch {
	case !ok || !isAddress || err != nil || n < 0 || n > address.BitLen():
		p.add(at, `cidr needs an address range, such as "10.0.0.0/24" or "2001:db8::/32", not %s`, show(value))
		return
	case n == address.BitLen():
		p.add(at, "%s is a single address; write it without cidr: [%q]", show(text), ip)
		return
	}
	prefix := netip.PrefixFrom(address, n).Masked()
	c.add(func(v *scalar) bool {
		address, ok := v.address()
		return ok && prefix.Contains(address)
	}, "an address in "+text)
}

// anythingBut reads a text, a number, a list of either, or one of the text operators.
func (p *parser) anythingBut(value any, at place, c *condition) {
	if o, ok := value.(object); ok {
		if len(o) == 1 && slices.Contains([]string{"prefix", "suffix", "equals-ignore-case", "wildcard"}, o[0].name) {
			p.anythingButText(o[0].name, o[0].value, at, c)
			return
		}
		p.add(at, "anything-but accepts values, or one of prefix, suffix, equals-ignore-case and wildcard")
		return
	}
	list, ok := value.([]any)
	if !ok {
		list = []any{value}
	}
	var excluded plainValues
	var words []string
	for _, v := range list {
		if !p.countValue(at) {
			return
		}
		switch v := v.(type) {
		case string:
			put(&excluded.texts, v)
		case json.Number:
			put(&excluded.numbers, p.number(v, at))
		default:
			p.add(at, "anything-but accepts texts and numbers, not %s", show(v))
			return
		}
		words = append(words, show(v))
	}
	if (len(excluded.texts) == 0) == (len(excluded.numbers) == 0) {
		p.add(at, `anything-but needs only texts or only numbers: {"anything-but": ["a", "b"]}`)
		return
	}
	c.add(func(v *scalar) bool { return !excluded.has(v) }, "any value but "+join(words, " and "))
}

func (p *parser) anythingButText(name string, value any, at place, c *condition) {
	list, ok := value.([]any)
	if !ok {
		list = []any{value}
	}
	if len(list) == 0 {
		p.add(at, "%s in anything-but needs a text", name)
	}
	var tests []textTest
	var words []string
	for _, v := range list {
		if !p.countValue(at) {
			return
		}
		test, want := p.text(name, v, at, true)
		if test == nil {
			return
		}
		tests = append(tests, test)
		words = append(words, want)
	}
	c.add(func(v *scalar) bool {
		return !v.isText || !slices.ContainsFunc(tests, func(test textTest) bool { return test(v.text) })
	}, "any value but "+join(words, " and "))
}
