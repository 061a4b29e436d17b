package query

import (
	"errors"
	"fmt"
	"strings"
)

// groupSpecials end a path or a value in a group, unless it is quoted.
const groupSpecials = "(){}|"

var errGroupDepth = fmt.Errorf("parentheses and braces are more than %d levels deep", groupDepthMax)

// term reads a condition or a group.
func (p *filterParser) term() (Filter, error) {
	start := p.at
	if f, ok := p.opening(); ok {
		err := p.group(&f)
		if err == nil && p.depth == 0 {
			f.plain = plainReading(p.text[start:p.at])
		}
		return f, err
	}
	p.at = start
	if p.leaves++; p.leaves > FiltersMax {
		return Filter{}, fmt.Errorf("more than %d conditions", FiltersMax)
	}
	f, err := p.condition()
	f.Field = p.prefix + f.Field
	return f, err
}

// opening reads up to the first bracket of a group, and reports whether a group begins here.
func (p *filterParser) opening() (f Filter, ok bool) {
	if p.plain {
		return f, false
	}
	f.Not = p.take("-")
	if p.depth == 0 && bracketedName.MatchString(p.text[p.at:]) {
		return f, false
	}
	if p.next() == '(' {
		f.Op = Group
		return f, true
	}
	p.depth++ // so that the path ends at a brace
	list, err := p.path()
	p.depth--
	f.Op, f.Field = Element, list
	return f, err == nil && p.next() == '{'
}

// group reads a group from its first bracket.
func (p *filterParser) group(f *Filter) (err error) {
	closing, outer := ")", p.prefix
	if f.Op == Element {
		if outer != "" {
			return fmt.Errorf("braces cannot contain braces: write %s%s{…} beside them", outer, f.Field)
		}
		closing, p.prefix = "}", f.Field+"."
	}
	if p.depth++; p.depth > groupDepthMax {
		return errGroupDepth
	}
	if f.Alternatives, err = p.alternatives(closing); err != nil {
		return err
	}
	p.depth, p.prefix, p.last = p.depth-1, outer, ""
	switch rest := strings.TrimLeft(p.text[p.at:], " \t\r\n"); {
	case strings.HasPrefix(rest, ","):
		return p.noOperator(",")
	case p.atEnd():
		return nil
	case strings.ContainsAny(rest[:1], ")}|"):
		return p.noOperator(rest[:1])
	}
	return fmt.Errorf("want a space after %q", closing)
}

// alternatives reads two brackets and all between them.
func (p *filterParser) alternatives(closing string) (list [][]Filter, err error) {
	opened := p.at
	p.at++
	var all []Filter
	for {
		p.skipSpace()
		switch next := p.text[p.at:min(p.at+1, len(p.text))]; {
		case next == "":
			p.at = opened
			return nil, fmt.Errorf("%q is not closed: add %q", p.text[opened:opened+1], closing)
		case !strings.Contains(")}|", next):
			f, err := p.term()
			if err != nil {
				return nil, err
			}
			all = append(all, f)
		case len(all) == 0:
			return nil, fmt.Errorf("want a condition before %q", next)
		case strings.HasPrefix(p.text[p.at:], "||"):
			return nil, errors.New(`write | in place of "||"`)
		case p.take("|"):
			list, all = append(list, all), nil
		case p.take(closing):
			return append(list, all), nil
		default:
			return nil, fmt.Errorf("want %q before %q", closing, next)
		}
	}
}

// atEnd reports whether a condition or a group may end here.
func (p *filterParser) atEnd() bool {
	return p.at == len(p.text) || isSpace(p.next()) || p.depth > 0 && strings.IndexByte(")}|", p.next()) >= 0
}

// skipWord skips a path or a value that is not quoted.
func (p *filterParser) skipWord(specials string) {
	if p.depth > 0 {
		specials += groupSpecials
	}
	for p.at < len(p.text) && !isSpace(p.next()) && strings.IndexByte(specials, p.next()) < 0 {
		p.at++
	}
}
