package match

import (
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/views/words"
)

const (
	spaces   = " \t\n\r"
	termEnds = `"|+()` + spaces

	// distanceDefault is the distance of a ~ without a number. It is also the greatest distance of a term.
	distanceDefault = 2
)

// ParseSyntax reads a query. It recurses for each group, so the caller must limit the size of the text.
//
// A term without a word is ignored, as the & in "salt & pepper". If no term has a word, all are kept: they can be
// the values of keywords.
func ParseSyntax(text string) *Syntax {
	text = strings.TrimSpace(strings.ToValidUTF8(text, "\ufffd"))
	if strings.TrimFunc(text, func(r rune) bool { return r <= ' ' }) == "*" {
		return &Syntax{Kind: SyntaxAll}
	}
	if query := parse(text, true); query != nil {
		return query
	}
	return parse(text, false)
}

// parser reads one group from left to right. All operators are ASCII, so it reads bytes.
type parser struct {
	rest      string
	wordsOnly bool // leaves without a word are ignored
	result    *Syntax
	operator  byte // the + or | that joins the next operand; 0 until the parser reads one
	negated   bool // a minus negates the next operand
}

func parse(text string, wordsOnly bool) *Syntax {
	p := parser{rest: text, wordsOnly: wordsOnly}
	for p.rest != "" {
		c := p.rest[0]
		switch {
		case c == '-':
			p.rest, p.negated = p.rest[1:], !p.negated
			continue
		case c == '(':
			p.group()
		case c == '"':
			p.phrase()
		case strings.IndexByte(termEnds, c) < 0:
			p.term()
		default:
			if (c == '+' || c == '|') && p.operator == 0 && p.result != nil {
				p.operator = c
			}
			p.rest = p.rest[1:]
		}
		p.negated = false
	}
	return p.result
}

// group reads from an opening parenthesis. Parentheses in phrases count, too.
func (p *parser) group() {
	p.rest = p.rest[1:]
	depth := 1
	end := indexUnescaped(p.rest, func(i int) bool {
		switch p.rest[i] {
		case '(':
			depth++
		case ')':
			depth--
		}
		return depth == 0
	})
	if end == len(p.rest) {
		return
	}
	if end == 0 {
		p.operator = 0 // the empty group was its operand
	}
	p.add(parse(p.rest[:end], p.wordsOnly))
	p.rest = p.rest[end+1:]
}

// phrase reads from an opening quotation mark.
func (p *parser) phrase() {
	p.rest = p.rest[1:]
	end := indexUnescaped(p.rest, func(i int) bool { return p.rest[i] == '"' })
	if end == len(p.rest) {
		return
	}
	leaf := &Syntax{Kind: SyntaxPhrase, Text: unescape(p.rest[:end])}
	p.rest = p.rest[end+1:]
	switch {
	case p.rest == "~":
		p.rest = ""
	case strings.HasPrefix(p.rest, "~"):
		leaf.Distance = p.distance()
		p.rest = p.rest[min(1, len(p.rest)):] // Elasticsearch skips this character, even if it is an operator
	case end == 0:
		p.operator = 0 // the empty phrase was its operand
	}
	p.addLeaf(leaf)
}

// term reads a term or a prefix. As its first character, * and ~ are text.
func (p *parser) term() {
	star := -1 // place of the last * that is an operator if it ends the term
	end := indexUnescaped(p.rest, func(i int) bool {
		c := p.rest[i]
		if c == '*' && i > 0 {
			star = i
		}
		return strings.IndexByte(termEnds, c) >= 0 || c == '~' && i > 0
	})
	raw := p.rest[:end]
	p.rest = p.rest[end:]
	switch {
	case strings.HasPrefix(p.rest, "~"):
		p.addLeaf(&Syntax{Kind: SyntaxTerm, Text: unescape(raw), Distance: min(p.distance(), distanceDefault)})
	case star == end-1:
		p.addLeaf(&Syntax{Kind: SyntaxPrefix, Text: unescape(raw[:star])})
	default:
		p.addLeaf(&Syntax{Kind: SyntaxTerm, Text: unescape(raw)})
	}
}

// distance reads from a ~ to the end of the term. Anything but a positive number is 0.
func (p *parser) distance() int {
	end := strings.IndexAny(p.rest, termEnds)
	if end < 0 {
		end = len(p.rest)
	}
	number := p.rest[1:end]
	p.rest = p.rest[end:]
	if number == "" {
		return distanceDefault
	}
	if n, err := strconv.ParseInt(number, 10, 32); err == nil && n > 0 {
		return int(n)
	}
	return 0
}

func (p *parser) addLeaf(leaf *Syntax) {
	if leaf.Text != "" && (!p.wordsOnly || words.Count(leaf.Text) > 0) {
		p.add(leaf)
	}
}

// add combines the result so far with an operand. After a nil operand, the operator applies to the next one.
func (p *parser) add(operand *Syntax) {
	switch {
	case operand == nil:
		return
	case p.negated && operand.Kind == SyntaxNot:
		operand = operand.Operands[0]
	case p.negated:
		operand = &Syntax{Kind: SyntaxNot, Operands: []*Syntax{operand}}
	}
	kind := SyntaxAnd
	if p.operator == '|' {
		kind = SyntaxOr
	}
	p.operator = 0
	switch {
	case p.result == nil:
		p.result = operand
	case p.result.Kind == kind:
		p.result.Operands = append(p.result.Operands, operand)
	default:
		p.result = &Syntax{Kind: kind, Operands: []*Syntax{p.result, operand}}
	}
}

// indexUnescaped returns the first place at which found is true, or the length of the text. It leaves out each
// backslash and the byte after it.
func indexUnescaped(text string, found func(at int) bool) int {
	for i := 0; i < len(text); i++ {
		if text[i] == '\\' {
			i++
		} else if found(i) {
			return i
		}
	}
	return len(text)
}

func unescape(text string) string {
	var b strings.Builder
	for i := 0; i < len(text); i++ {
		if text[i] == '\\' {
			i++
		}
		if i < len(text) {
			b.WriteByte(text[i])
		}
	}
	return b.String()
}
