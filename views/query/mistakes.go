package query

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// People write conditions as they know them from other languages. Taken literally, many of these would search for a
// text that no document has. The functions here find them, and suggest what was probably meant.

var (
	// beginsCondition matches a condition: a name and an operator, but not the scheme of a URL.
	beginsCondition = regexp.MustCompile(`^-?[\pL_][\pL\d_.]*\s*(:[^/]|[=<>!])`)
	// joinedCondition matches a value that another condition follows without a space.
	joinedCondition = regexp.MustCompile(`^([^\s,"]*?)(;|&&?|\|\|?)(-?[\pL_][\pL\d_.]*[:=<>!][^\s]*)`)
	// endsInDate matches a condition whose value is a date, perhaps with a time.
	endsInDate = regexp.MustCompile(`[:=<>](\d{4}-\d\d-\d\d)(T[\d:.]+)?$`)
	// decimalComma matches a number with a decimal comma.
	decimalComma = regexp.MustCompile(`^(-?\d+),(\d+)(?:[\s)}|]|$)`)
	// wrongOperators matches operators of other languages. "::" may begin an IPv6 address.
	wrongOperators = regexp.MustCompile(`^(!=+|!:|<>|=!=?|===?|=>|=<|:[=<>]=?|:!=?|::[^:])`)
)

// wrongOperator finds an operator of another language after a field.
func (p *filterParser) wrongOperator(f Filter) error {
	if date := endsInDate.FindStringSubmatch(p.last); date != nil && len(f.Field) == 2 && isNumber(f.Field) && p.next() == ':' {
		if date[2] != "" {
			return fmt.Errorf("want a + before %q: in a URL it is written %%2B", firstWord(p.text[p.start:]))
		}
		return fmt.Errorf("want a T between date and time: %sT%s", date[1], firstWord(p.text[p.start:]))
	}
	from, field := p.at, f.Field
	if cut, ok := strings.CutSuffix(field, "!"); ok && cut != "" && (p.next() == '=' || p.next() == ':') {
		from, field = from-1, cut
	}
	operator := wrongOperators.FindString(p.text[from:])
	if operator == "" {
		if cut, ok := strings.CutPrefix(field, "!"); ok && cut != "" && !f.Not {
			return fmt.Errorf("a condition that must not hold begins with a minus: write -%s", strings.TrimPrefix(firstWord(p.text[p.start:]), "!"))
		}
		return nil
	}
	if strings.HasPrefix(operator, "::") {
		operator = "::"
	}
	rest := strings.TrimLeft(p.rest(from+len(operator)), " \t\r\n")
	value := unquote(firstWord(rest))
	not, right := f.Not, ":"
	switch operator {
	case "=>", ":>=":
		right = ">="
	case "=<", ":<=":
		right = "<="
	case ":>", ":<":
		right = operator[1:]
	default:
		not = not != strings.ContainsAny(operator, "!<")
	}
	return fmt.Errorf("%q is no operator: write %s", operator, written(not, field, right, value))
}

// noOperator returns the error for a word that no operator follows.
func (p *filterParser) noOperator(word string) error {
	switch strings.ToUpper(word) {
	case "AND", "&&", "&", ";", ",":
		return fmt.Errorf("leave out %q: conditions are separated by a space, and all must hold", word)
	case "OR", "||", "|":
		if p.depth > 0 {
			return fmt.Errorf("write | in place of %q", word)
		}
		return fmt.Errorf("unexpected %q: alternatives are written in parentheses, as in (status:paid | total>100), "+
			"and several values of one field as status:paid,shipped", word)
	case ")", "}":
		return fmt.Errorf("%q closes no group: leave it out", word)
	case "NOT", "!":
		return fmt.Errorf("there is no %q: a condition that must not hold begins with a minus, as in -status:paid", word)
	}
	if strings.HasPrefix(strings.TrimSpace(p.text[p.at:]), "{") {
		return fmt.Errorf("braces follow their list without a space: write %s{…}", word)
	}
	message := fmt.Sprintf("want an operator (: = > >= < <= ~) after %q", word)
	if p.depth > 0 && strings.HasSuffix(strings.TrimSpace(p.text[:p.start]), "|") {
		message += "; several values of one field are written status:paid,shipped"
	} else if before, value, ok := strings.Cut(p.last, ":"); ok && !strings.ContainsAny(value, "\"*,") && value != "" {
		message += fmt.Sprintf("; a value that has spaces is quoted: %s:\"%s %s\"", before, strings.TrimSpace(value), word)
	}
	return fmt.Errorf("%s", message)
}

// rest returns the text from a position. In a group, it ends with the alternative, unless a quote comes first.
func (p *filterParser) rest(from int) string {
	rest := p.text[from:]
	if end := strings.IndexAny(rest, `)}|"`); p.depth > 0 && end >= 0 && rest[end] != '"' {
		return rest[:end]
	}
	return rest
}

// wrongValue finds a value in other quotes than ", and a condition that is joined to the value before it.
func (p *filterParser) wrongValue() error {
	if p.depth > 0 && (p.next() == '(' || p.next() == '{') {
		return p.end()
	}
	rest := p.rest(p.at)
	if inner, ok := otherQuotes(rest); ok {
		return fmt.Errorf("%.64s is in other quotes than \": write %s%s", rest, p.text[p.start:p.at], word(inner))
	}
	if strings.Contains(firstWord(rest), "://") {
		return nil // a URL may have all that follows
	}
	if parts := joinedCondition.FindStringSubmatch(rest); parts != nil {
		if parts[2][0] == '|' {
			return fmt.Errorf("alternatives are written in parentheses: write (%s%s | %s), or quote the value", p.text[p.start:p.at], parts[1], parts[3])
		}
		return fmt.Errorf("conditions are separated by a space, not by %q: write %s%s %s, or quote the value", parts[2], p.text[p.start:p.at], parts[1], parts[3])
	}
	first, _, _ := strings.Cut(firstWord(rest), ",") // the next value may be quoted
	for _, separator := range []string{";", "&&", "||"} {
		if value, ok := strings.CutSuffix(first, separator); ok && value != "" {
			return fmt.Errorf("conditions are separated by a space, not by %q: write %s%s, or quote the value", separator, p.text[p.start:p.at], value)
		}
	}
	return nil
}

// pairs are quotes that are not those of the language: the one that opens, and those that may close it.
var pairs = []struct{ open, closing string }{{"'", "'"}, {"`", "`"}, {"“", "”“"}, {"”", "”"}, {"„", "“”"}, {"‘", "’"}, {"’", "’"}, {"‚", "‘’"}, {"«", "»"}, {"»", "«"}}

const otherQuoteMarks = "'`“”„‘’‚«»"

// otherQuotes returns the text inside such quotes at the beginning of text. A quote that is not closed is an
// apostrophe.
func otherQuotes(text string) (inner string, ok bool) {
	i := slices.IndexFunc(pairs, func(pair struct{ open, closing string }) bool { return strings.HasPrefix(text, pair.open) })
	if i < 0 {
		return "", false
	}
	rest := text[len(pairs[i].open):]
	for at, c := range rest {
		if after := rest[at+len(string(c)):]; strings.ContainsRune(pairs[i].closing, c) && (after == "" || strings.ContainsRune(" \t\r\n,*", rune(after[0]))) {
			return rest[:at], true
		}
	}
	return "", false
}

// firstWord returns the part of text before the first white space, or the quoted text at its beginning.
func firstWord(text string) string {
	if inner, ok := otherQuotes(text); ok {
		return inner
	}
	if strings.HasPrefix(text, `"`) {
		p := filterParser{text: text}
		if _, err := p.quoted(); err == nil {
			return text[:p.at]
		}
	}
	if end := strings.IndexAny(text, " \t\r\n"); end >= 0 {
		return text[:end]
	}
	return text
}

func unquote(word string) string { return strings.Trim(word, `"`) }

// word returns a value as the language writes it.
func word(value string) string {
	if value != "" && !strings.ContainsAny(value, filterSpecial+" \t\r\n;&"+groupSpecials) {
		return value
	}
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(value) + `"`
}

// written returns a condition as the language writes it.
func written(not bool, field, operator, value string) string {
	minus := ""
	if not {
		minus = "-"
	}
	return minus + field + operator + word(value)
}

// notes returns hints for a condition that is valid but may have been meant otherwise.
func (c *Catalog) notes(f *PlannedFilter) []string {
	var notes []string
	if f.Op != In {
		return nil
	}
	if v := f.Values; f.On.Kind == KindNumber && len(v) == 2 && isDigits(strings.TrimPrefix(v[0], "-")) && isDigits(v[1]) {
		notes = append(notes, fmt.Sprintf("%s:%s,%s finds %s and %s; a decimal is written with a point: %s:%s.%s", f.Field, v[0], v[1], v[0], v[1], f.Field, v[0], v[1]))
	}
	for i, value := range f.Values {
		field, _, ok := strings.Cut(value, ":")
		if i > 0 && ok && c.Fields[field] != nil {
			notes = append(notes, fmt.Sprintf("%q is looked for as a text in %s; conditions are separated by a space, not by a comma", value, f.Field))
		}
		if likely := otherSyntax(value); likely != "" {
			notes = append(notes, fmt.Sprintf("%q is looked for as a text in %s; if it was meant otherwise write %s:%s", value, f.Field, f.Field, likely))
		}
	}
	return notes
}

var (
	bracketed    = regexp.MustCompile(`^(?:\(([^()]+)\)|\[([^\[\]]+)\])$`)
	alternatives = regexp.MustCompile(`^[\pL\d_.-]+(\|\|?[\pL\d_.-]+)+$`)
	likePrefix   = regexp.MustCompile(`^([\pL\d_.-]+)%$`)
)

// otherSyntax returns the right form of a value in the syntax of another language, such as (paid) or paid|shipped; ""
// if it has none.
func otherSyntax(value string) string {
	if parts := bracketed.FindStringSubmatch(value); parts != nil {
		inner := parts[1] + parts[2]
		if !alternatives.MatchString(inner) {
			return word(inner)
		}
		value = inner
	}
	if alternatives.MatchString(value) {
		return strings.Join(strings.FieldsFunc(value, func(c rune) bool { return c == '|' }), ",")
	}
	if parts := likePrefix.FindStringSubmatch(value); parts != nil {
		return parts[1] + "*"
	}
	return ""
}

func isDigits(text string) bool { return text != "" && strings.Trim(text, "0123456789") == "" }
