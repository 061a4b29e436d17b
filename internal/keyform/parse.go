package keyform

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Limits of a form.
const (
	maxLength = 1024 // of its text, in bytes
	maxStep   = 1000 // of prefixes, in characters
)

// function describes one function of the language.
type function struct {
	stage       int // a function takes only the results of earlier stages
	least, most int // arguments after the first
	usage       string
}

var functions = map[string]function{
	"json":     {1, 0, maxLength, "json(column, member, …)"},
	"each":     {2, 0, 0, "each(column)"},
	"text":     {3, 0, 0, "text(column)"},
	"lower":    {4, 0, 0, "lower(column)"},
	"prefixes": {5, 1, 1, "prefixes(column, length)"},
	hour:       {5, 0, 1, "hour(column) or hour(column, zone)"},
	day:        {5, 0, 1, "day(column) or day(column, zone)"},
	week:       {5, 0, 1, "week(column) or week(column, zone)"},
	month:      {5, 0, 1, "month(column) or month(column, zone)"},
	quarter:    {5, 0, 1, "quarter(column) or quarter(column, zone)"},
	year:       {5, 0, 1, "year(column) or year(column, zone)"},
}

var (
	errUnclosed = errors.New(`")" is missing; in YAML, put a form with commas in quotes`)
	errPath     = errors.New("json() takes one member after the other, as in json(meta, items, 0); " +
		"put a member that has a dot, a bracket or a brace into single quotes")
)

// isPath reports whether a member looks like a whole path: $.a, a.b, a[0] or {a,b}. Such a member must be quoted.
func isPath(member string) bool { return strings.ContainsAny(member, ".[{") }

// Parse reads a form such as "lower(json(meta, email))", and returns its column. A text without parentheses is a
// column with the zero Form. Inside a form, a name can be in single or double quotes, which are doubled within it.
func Parse(text string) (column string, f Form, err error) {
	switch {
	case !strings.ContainsAny(text, "()"):
		return text, Form{}, nil
	case len(text) > maxLength:
		return "", Form{}, fmt.Errorf("a form can have at most %d bytes", maxLength)
	case !utf8.ValidString(text) || strings.ContainsRune(text, 0):
		return "", Form{}, errors.New("a form must be UTF-8 without zero bytes")
	}
	p := parser{rest: text}
	if err := p.term(); err != nil {
		return "", Form{}, err
	}
	if rest := strings.TrimSpace(p.rest); rest != "" {
		return "", Form{}, fmt.Errorf("unexpected %q at the end", rest)
	}
	return p.column, p.form, nil
}

// parser reads a form from the inside out.
type parser struct {
	rest   string
	column string
	form   Form
	inner  string // the function that was applied last, or ""
}

// term reads a column, or a function of a term.
func (p *parser) term() error {
	name, err := p.name()
	if err != nil {
		return err
	}
	if !p.take("(") {
		p.column = name
		return nil
	}
	fn, ok := functions[strings.ToLower(name)]
	if !ok {
		return fmt.Errorf("there is no form %s(); the forms are text, lower, json, each, prefixes, "+
			"hour, day, week, month, quarter and year", name)
	}
	name = strings.ToLower(name)
	if err := p.term(); err != nil {
		return err
	}
	var arguments []string
	for p.take(",") {
		before := p.rest
		argument, err := p.name()
		if err != nil {
			return err
		}
		if name == "json" && isPath(argument) && strings.HasPrefix(strings.TrimSpace(before), argument) {
			return errPath
		}
		arguments = append(arguments, argument)
	}
	switch {
	case !p.take(")"):
		return errUnclosed
	case len(arguments) < fn.least || len(arguments) > fn.most:
		return fmt.Errorf("wrong number of arguments: write %s", fn.usage)
	case fn.stage <= functions[p.inner].stage || name == "prefixes" && p.form.Elements:
		return fmt.Errorf("%s() cannot be applied to %s", name, p.form.Format(p.column))
	}
	p.inner = name
	return p.form.apply(name, arguments)
}

// take skips a punctuation mark, and reports whether it was there.
func (p *parser) take(mark string) (ok bool) {
	p.rest, ok = strings.CutPrefix(strings.TrimSpace(p.rest), mark)
	return ok
}

// name reads a name, which is in quotes or ends at a punctuation mark.
func (p *parser) name() (string, error) {
	for _, mark := range []string{`"`, "'"} {
		if p.take(mark) {
			return p.quoted(mark)
		}
	}
	end := strings.IndexAny(p.rest, ",()")
	if end < 0 {
		end = len(p.rest)
	}
	name := strings.TrimSpace(p.rest[:end])
	if p.rest = p.rest[end:]; name == "" {
		return "", errors.New("a name is missing")
	}
	return name, nil
}

// quoted reads what follows an opening quote.
func (p *parser) quoted(mark string) (string, error) {
	var name strings.Builder
	for {
		part, rest, closed := strings.Cut(p.rest, mark)
		if !closed {
			return "", fmt.Errorf("the closing %s is missing", mark)
		}
		name.WriteString(part)
		var doubled bool
		if p.rest, doubled = strings.CutPrefix(rest, mark); !doubled {
			return name.String(), nil
		}
		name.WriteString(mark)
	}
}

// quote returns a name as the parser reads it.
func quote(name string) string {
	if name != "" && name == strings.TrimSpace(name) && !strings.ContainsAny(name, `,()"'`) {
		return name
	}
	return alwaysQuote(name)
}

func alwaysQuote(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// apply adds the step of a function.
func (f *Form) apply(name string, arguments []string) error {
	switch name {
	case "json":
		f.JSON = true
		for _, member := range arguments {
			f.Path += member + "\x00"
		}
	case "each":
		f.Elements = true
	case "text":
		f.Text = true
	case "lower":
		f.Lower = true
	case "prefixes":
		step, err := strconv.Atoi(arguments[0])
		if err != nil || step < 1 || step > maxStep {
			return fmt.Errorf("the length in prefixes() must be a number from 1 to %d, not %q", maxStep, arguments[0])
		}
		f.Step = step
	default:
		f.Period = name
		if len(arguments) == 0 || arguments[0] == "UTC" {
			return nil
		}
		if f.Zone = arguments[0]; zoneNamed(f.Zone) == nil {
			return fmt.Errorf("there is no time zone %q; write a name such as Europe/Berlin or UTC", f.Zone)
		}
	}
	return nil
}
