package query

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Op is how a filter compares.
type Op uint8

// The operators. Eq and In are one: any of the values.
const (
	In       Op = iota // path:a,b     the field has any of the values
	Gt                 // path>a
	Gte                // path>=a
	Lt                 // path<a
	Lte                // path<=a
	Exists             // path:*       the field has a value
	Prefix             // path:a*      the field's text begins with the value
	Group              // (a b | c)    one of the alternatives holds
	Element            // path{a b}    one element of a nested list meets one of the alternatives
	Contains           // path~a       the field's text contains the value, whatever its case and accents are
)

// opText has the text of each operator in an expression.
var opText = map[Op]string{In: ":", Gt: ">", Gte: ">=", Lt: "<", Lte: "<=", Exists: ":", Prefix: ":", Contains: "~"}

// Filter is one condition on one field, or a group of filters.
type Filter struct {
	Field  string // path in the document: "customer.country"
	Op     Op
	Values []string // In: one or more; Exists: none; others: one. As text: 42, 99.5, true, 2026-01-31, 2026-01-31T12:00:00Z, now-7d
	Not    bool     // the condition must not hold
	// Alternatives are those of Group and Element. One holds if all its filters do. Their paths begin at the document,
	// also in an Element.
	Alternatives [][]Filter

	// See plainreading.go.
	plain   []Filter // the other reading of a group
	mistake error    // why the bracket in Field begins no group
}

// Limits of a filter expression.
const (
	FiltersMax         = 64 // of Leaves
	groupDepthMax      = 4
	FilterValuesMax    = 1024
	FilterBytesMax     = 16 << 10
	filterSpecial      = `,"*\`
	filterPathSpecials = `:<>="\`
)

// ParseFilters reads a filter expression, such as
//
//	status:paid,shipped total>=100 -customer.country:NO placed_at<2026-01-01 note:* sku:AB*
//	(ends_at>now | -ends_at:*) attrs{key:fit value:slim}
//
// In the grammar, white space separates conditions, all of which must hold. White space is also allowed around an
// operator and a comma:
//
//	expression = { term }
//	term       = condition | [ "-" ] group
//	group      = "(" choice ")" | path "{" choice "}"  paths in braces begin at an element of the list
//	choice     = term { term } { "|" term { term } }
//	condition  = [ "-" ] path operator values          "-": must not hold
//	path       = characters up to an operator | quoted
//	operator   = ":" | "=" | ">" | ">=" | "<" | "<="   ":" and "=" are the same
//	           | "~"                                   contains; see tildeOperator
//	values     = "*"                                   the field has a value (":" only)
//	           | value "*"                             the field's text begins so (":" only)
//	           | value { "," value }                   any of them (":" only), else one value
//	value      = characters except white space , " *   | quoted
//	quoted     = `"` { character | `\"` | `\\` } `"`
//
// In a group, a path or a value also ends at one of ( ) { } |. For these outside groups, see plainreading.go.
//
// A condition in the syntax of another language, such as status==paid or status:'paid', is refused and not read as
// text; see mistakes.go. A quoted value can be any text. The error wraps ErrBadQuery, and names the character at which
// the expression cannot be read.
func ParseFilters(expression string) ([]Filter, error) {
	if len(expression) > FilterBytesMax {
		return nil, fmt.Errorf("%w: filter has %d bytes, at most %d are read", ErrBadQuery, len(expression), FilterBytesMax)
	}
	if !utf8.ValidString(expression) {
		return nil, fmt.Errorf("%w: filter is not UTF-8", ErrBadQuery)
	}
	p := filterParser{text: expression}
	filters, err := p.expression()
	if err != nil {
		return plainOrError(expression, err)
	}
	return filters, nil
}

// filterParser reads one expression from left to right.
type filterParser struct {
	text  string
	at    int
	start int    // of the condition that is being read
	begin int    // of the value that was read last
	last  string // the condition that was read last

	plain  bool   // no bracket begins a group
	depth  int    // open groups
	prefix string // of the paths in the open braces: "attrs."
	leaves int    // conditions so far
}

func (p *filterParser) expression() (filters []Filter, err error) {
	for p.skipSpace(); p.at < len(p.text); p.skipSpace() {
		f, err := p.term()
		if err != nil {
			return nil, fmt.Errorf("at character %d: %w", utf8.RuneCountInString(p.text[:p.at])+1, err)
		}
		filters = append(filters, f)
	}
	return filters, nil
}

func isSpace(c byte) bool { return c == ' ' || c == '\t' || c == '\n' || c == '\r' }

func (p *filterParser) skipSpace() {
	for p.at < len(p.text) && isSpace(p.text[p.at]) {
		p.at++
	}
}

// take skips s if it is next, and reports whether it was.
func (p *filterParser) take(s string) bool {
	if strings.HasPrefix(p.text[p.at:], s) {
		p.at += len(s)
		return true
	}
	return false
}

func (p *filterParser) condition() (f Filter, err error) {
	p.start = p.at
	f.Not = p.take("-")
	quoted := p.next() == '"'
	if f.Field, err = p.path(); err != nil {
		return f, err
	}
	after := p.at
	p.skipSpace()
	if !quoted {
		if err := p.wrongOperator(f); err != nil {
			return f, err
		}
	}
	switch {
	case p.take(">="):
		f.Op = Gte
	case p.take("<="):
		f.Op = Lte
	case p.take(">"):
		f.Op = Gt
	case p.take("<"):
		f.Op = Lt
	case p.take(":"), p.take("="):
		f.Op = In
	case p.take("~"):
		f.Op = Contains
	default:
		p.at = after
		return f, p.noOperator(f.Field)
	}
	if err := p.skipToValue(); err != nil {
		return f, err
	}
	specials := filterSpecial
	if f.Op == Contains {
		specials = strings.Replace(specials, "*", "", 1)
	}
	if f.Op == In {
		err = p.choices(&f)
	} else {
		f.Values = make([]string, 1)
		if f.Values[0], err = p.value(specials); err == nil {
			err = p.end()
		}
	}
	p.last = p.text[p.start:p.at]
	return f, err
}

// choices reads what follows ":".
func (p *filterParser) choices(f *Filter) error {
	if p.take("*") {
		f.Op = Exists
		return p.end()
	}
	for {
		value, err := p.value(filterSpecial)
		if err != nil {
			return err
		}
		f.Values = append(f.Values, value)
		if p.take("*") {
			if len(f.Values) > 1 {
				return fmt.Errorf("a prefix cannot be one of several values")
			}
			f.Op = Prefix
			return p.end()
		}
		end := p.at
		if p.skipSpace(); !p.take(",") {
			p.at = end
			return p.end()
		}
		if len(f.Values) == FilterValuesMax {
			return fmt.Errorf("more than %d values", FilterValuesMax)
		}
		if err := p.skipToValue(); err != nil {
			return err
		}
	}
}

// skipToValue skips white space between an operator or a comma and its value. It fails if another condition follows
// instead.
func (p *filterParser) skipToValue() error {
	at := p.at
	if p.skipSpace(); p.at > at && beginsCondition.MatchString(p.text[p.at:]) {
		next := firstWord(p.text[p.at:])
		p.at = at
		return fmt.Errorf("want a value before %q: quote it if it is one", next)
	}
	return nil
}

// end checks that the condition ends here.
func (p *filterParser) end() error {
	if p.atEnd() {
		return nil
	}
	if number := decimalComma.FindStringSubmatch(p.text[p.begin:]); number != nil {
		return fmt.Errorf("unexpected \",\": a decimal is written with a point: %s%s.%s", p.text[p.start:p.begin], number[1], number[2])
	}
	return fmt.Errorf("unexpected %q: quote a value that has such characters", p.text[p.at:min(p.at+1, len(p.text))])
}

// next returns the byte that is read next; 0 at the end.
func (p *filterParser) next() byte {
	if p.at == len(p.text) {
		return 0
	}
	return p.text[p.at]
}

func (p *filterParser) path() (string, error) {
	if p.next() == '"' {
		return p.quoted()
	}
	from := p.at
	p.skipWord(filterPathSpecials)
	if at := tildeOperator(p.text[from:p.at], p.text[p.at:]); at > 0 {
		p.at = from + at
	}
	if p.at == from {
		return "", fmt.Errorf("want a field")
	}
	if path := p.text[from:p.at]; strings.Trim(path, otherQuoteMarks) != path {
		p.at = from
		return "", fmt.Errorf("a condition has no quotes around it: write %s", strings.Trim(firstWord(p.text[from:]), otherQuoteMarks))
	}
	return p.text[from:p.at], nil
}

// value reads a quoted value, or one that ends at white space or at one of the specials.
func (p *filterParser) value(specials string) (string, error) {
	p.begin = p.at
	if p.next() == '"' {
		return p.quoted()
	}
	if err := p.wrongValue(); err != nil {
		return "", err
	}
	p.skipWord(specials)
	if p.at == p.begin {
		return "", fmt.Errorf(`want a value (for an empty one write "")`)
	}
	return p.text[p.begin:p.at], nil
}

func (p *filterParser) quoted() (string, error) {
	var b strings.Builder
	for at := p.at + 1; at < len(p.text); at++ {
		switch c := p.text[at]; c {
		case '"':
			p.at = at + 1
			return b.String(), nil
		case '\\':
			at++
			if at == len(p.text) || (p.text[at] != '"' && p.text[at] != '\\') {
				return "", fmt.Errorf(`want \" or \\ after a backslash`)
			}
			b.WriteByte(p.text[at])
		default:
			b.WriteByte(c)
		}
	}
	return "", fmt.Errorf("the quote is not closed")
}

// String writes the filter so that ParseFilters reads it again.
func (f Filter) String() string {
	var b strings.Builder
	f.write(&b, "")
	return b.String()
}

// write writes the filter without the prefix of its paths.
func (f Filter) write(b *strings.Builder, prefix string) {
	if f.Not {
		b.WriteByte('-')
	}
	if f.IsGroup() {
		f.writeGroup(b, prefix)
		return
	}
	specials := filterPathSpecials + "0123456789" // 12:30 may be the rest of a time
	if f.Op == Contains {
		specials += "~"
	}
	writeWord(b, strings.TrimPrefix(f.Field, prefix), specials)
	b.WriteString(opText[f.Op])
	for i, v := range f.Values {
		if i > 0 {
			b.WriteByte(',')
		}
		writeWord(b, v, filterSpecial)
	}
	if f.Op == Exists || f.Op == Prefix {
		b.WriteByte('*')
	}
}

// writeWord writes a word without quotes if it is read the same way, else with quotes.
func writeWord(b *strings.Builder, word, specials string) {
	// The API trims all white space of Unicode from a parameter.
	if word != "" && !strings.ContainsFunc(word, unicode.IsSpace) && !strings.ContainsAny(word, specials+"-=<>!:;&"+groupSpecials+otherQuoteMarks) {
		b.WriteString(word)
		return
	}
	b.WriteByte('"')
	for i := range len(word) {
		if word[i] == '"' || word[i] == '\\' {
			b.WriteByte('\\')
		}
		b.WriteByte(word[i])
	}
	b.WriteByte('"')
}
