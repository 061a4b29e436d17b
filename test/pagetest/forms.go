package pagetest

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// form describes one kind of value that differs between runs.
type form struct {
	find   *regexp.Regexp          // its group "value" is the value
	value  string                  // the pattern for any such value
	accept func(value string) bool // a further condition; may be nil
}

// between returns the form of a value that is recognized only between before and after. All three are patterns.
func between(before, value, after string) form {
	return form{find: regexp.MustCompile("(?:" + before + ")(?P<value>" + value + ")(?:" + after + ")"), value: value}
}

// word returns the form of a value that is recognized anywhere.
func word(value string) form { return between(`\b`, value, `\b`) }

func (f form) only(accept func(string) bool) form {
	f.accept = accept
	return f
}

// member returns the pattern for what precedes a value in JSON or in a log line. names is a pattern.
func member(names string) string { return `\b(?:` + names + `)(?:\\?": ?\\?"?|=)` }

const (
	// Earlier days belong to the data of the pages. The clock of a test is later.
	recentDay = `(?:2026-(?:0[2-9]|1[0-2])|20(?:2[7-9]|[3-9]\d)-\d\d)-\d\d`
	clock     = `\d\d:\d\d(?::\d\d(?:\.\d+)?)?`
	lsn       = `[0-9A-F]{1,8}(?:/|%2F)(?:[0-9A-F]{6,8}|0)`
	duration  = `(?:\d+h)?(?:\d+m)?\d+(?:\.\d+)? ?(?:ns|µs|ms|s)`
	dotted    = `\d+\.(?:\d+|end)` // an offset as batch and index
	number    = `\d+(?:\.\d+)?(?:e-?\d+)?`
)

// forms are tried in this order. A part of a line belongs to the first form that finds it.
var forms = []form{
	{find: regexp.MustCompile("(?P<value>" + anyText + ")"), value: ".*"},

	// Identifiers.
	word(`[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}`), // a UUID
	word(`[0-9a-f]{16}-[0-9a-f]{16}`),                   // an event, before its number in the transaction
	between(`\.`, `[0-9a-f]{16}`, `\b`),                 // the offset and the digest in the id of a dead letter
	word(`[0-9a-f]{32}`),                                // a trace, or a derived id
	word(`[A-Z2-7]{26}`),                                // a random text, such as the identity of a mirror
	word(`[7-9]\d{18}`),                                 // a Postgres system
	between(member(`xid|txid|transactionxid|table`)+`|\btransaction |\bOID |\bxid:`, `\d{3,}`, `\b`),
	between(member(`cursor|next_cursor|next|receipt`), `[\w-]*[A-Z][\w-]{15,}`, ``),
	between(`\bv1,`, `[A-Za-z0-9+/]{43}=`, ``), // the signature of a webhook

	// Times.
	between(`\b`, recentDay+`(?:[T ]`+clock+`)?`, ``),
	between(`\b`, `[A-Z][a-z]{2}, \d\d [A-Z][a-z]{2} \d{4} `+clock, ` GMT`),
	between(`^`, `\d\d:\d\d:\d\d(?:\.\d+)?`, ` `),
	word(`1[7-9]\d{8}(?:\d{3})?`), // Unix time, in seconds or milliseconds

	// Positions and offsets.
	word(lsn),
	between(`^|[^\d.]\b`, `\d{5,}(?:-end)?`, `\b`).only(isOffset),
	between(`\b(?:offset|journal|from|to|at)=|\b(?:offset|up to|at|from|mirror|journal) +`, dotted, `\b`),
	between(`\b`+dotted+` to `, dotted, `\b`),
	between(`  `, dotted, `  +(?:`+lsn+`|`+recentDay+`|permanent|transient|fatal)`), // a column of status or of dead letters

	// Measurements. A duration or a size that a configuration sets has no such form: "timeout: 30s", "50GiB".
	between(`^|[^:] |[=(]`, duration, `\b`),
	word(`\d+(?:\.\d)? (?:B|KiB|MiB|GiB)`),
	between(`(?i:Staleness-Ms): |`+member(`\w+_ms|\w*lag_seconds|age_seconds|lag_bytes|retained_bytes|rate`), number, ``),
}

// isOffset reports whether a number is an offset: a batch in the upper bits, and a small index in the lower 16.
func isOffset(text string) bool {
	n, err := strconv.ParseUint(strings.TrimSuffix(text, "-end"), 10, 32)
	return err == nil && n >= 1<<16 && (n&0xffff < 64 || n&0xffff == 0xffff)
}

// Span is a part of a line that may differ between runs.
type Span struct {
	Start, End int // in bytes

	pattern string
}

// Variable returns the parts of a line that may differ between runs, from left to right.
func Variable(line string) []Span {
	var spans []Span
	for _, f := range forms {
		group := 2 * f.find.SubexpIndex("value")
		for _, found := range f.find.FindAllStringSubmatchIndex(line, -1) {
			s := Span{found[group], found[group+1], f.value}
			overlaps := slices.ContainsFunc(spans, func(o Span) bool { return s.Start < o.End && o.Start < s.End })
			if !overlaps && (f.accept == nil || f.accept(line[s.Start:s.End])) {
				spans = append(spans, s)
			}
		}
	}
	slices.SortFunc(spans, func(a, b Span) int { return a.Start - b.Start })
	return spans
}
