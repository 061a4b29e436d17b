package sqlvalue

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// subtype describes the bounds of a built-in range type.
type subtype struct {
	read    func(literal string) (string, bool)
	compare func(a, b []byte) int
	// next returns the value after a finite one. It is nil if the type is continuous.
	next func(text string) (string, bool)
}

func integerSubtype(bits int) subtype {
	return subtype{
		read: func(literal string) (string, bool) {
			n, err := strconv.ParseInt(literal, 10, bits)
			return strconv.FormatInt(n, 10), err == nil
		},
		compare: compareNumeric,
		next: func(text string) (string, bool) {
			n, err := strconv.ParseInt(text, 10, bits)
			return strconv.FormatInt(n+1, 10), err == nil && n < 1<<(bits-1)-1
		},
	}
}

var (
	int4Subtype = integerSubtype(32)
	int8Subtype = integerSubtype(64)
	dateSubtype = subtype{read: dateForm.read, compare: compareDate, next: func(text string) (string, bool) {
		day, ok := dateForm.parse(strings.ToLower(text))
		return dateForm.format(day.AddDate(0, 0, 1)), ok
	}}
	timestampSubtype = subtype{read: timestampForm.read, compare: compareDate}
	zonedSubtype     = subtype{read: zonedForm.read, compare: compareDate}
)

// momentForm is the way in which Postgres writes a date or a timestamp in UTC. It is a layout without the year.
type momentForm string

const (
	dateForm      momentForm = "-01-02"
	timestampForm momentForm = "-01-02 15:04:05.999999"
	zonedForm     momentForm = timestampForm + "+00"
)

// momentLiteral has the year, the month, the day, the time, its zone and the era.
var momentLiteral = regexp.MustCompile(`^(\d{4,7})-(\d\d)-(\d\d)(?:[ t](\d\d:\d\d(?::\d\d(?:\.\d{1,6})?)?) ?(z|[+-]\d\d(?::\d\d)?)?)?( bc)?$`)

func isInfinite(text string) bool { return text == "infinity" || text == "-infinity" }

func (f momentForm) read(literal string) (string, bool) {
	if isInfinite(literal) {
		return literal, true
	}
	at, ok := f.parse(literal)
	return f.format(at), ok
}

// parse reads a finite value. A timestamp with time zone needs its zone, because Postgres would use that of the session.
func (f momentForm) parse(literal string) (time.Time, bool) {
	m := momentLiteral.FindStringSubmatch(literal)
	if m == nil || f == dateForm && m[4] != "" || (f == zonedForm) != (m[5] != "") {
		return time.Time{}, false
	}
	var parts [3]int
	for i := range parts {
		parts[i], _ = strconv.Atoi(m[i+1]) // at most seven digits
	}
	year := parts[0]
	if m[6] != "" {
		year = 1 - year
	}
	day := time.Date(year, time.Month(parts[1]), parts[2], 0, 0, 0, 0, time.UTC)
	clock, zone := cmp.Or(m[4], "00:00"), strings.Replace(cmp.Or(m[5], "z"), "z", "+00", 1)
	local, offset, ok := parseTimeWithZone(clock + zone)
	ok = ok && parts[0] > 0 && int(day.Month()) == parts[1] && day.Day() == parts[2]
	return day.Add(time.Duration(int64(local)-offset) * time.Microsecond), ok
}

func (f momentForm) format(at time.Time) string {
	layout, zone, _ := strings.Cut(string(f), "+")
	if zone != "" {
		zone = "+" + zone
	}
	if at.Year() < 1 {
		return fmt.Sprintf("%04d%s%s BC", 1-at.Year(), at.Format(layout), zone)
	}
	return fmt.Sprintf("%04d%s%s", at.Year(), at.Format(layout), zone)
}

// bound is one end of a range.
type bound struct {
	text      string // "" if the range has no such end
	inclusive bool
}

// span is a range.
type span struct {
	lower, upper bound
	empty        bool
}

const rangePattern = `empty|([\[(])([^,()\[\]]*),([^,()\[\]]*)([\])])`

var (
	rangeLiteral      = regexp.MustCompile(`^(?:` + rangePattern + `)$`)
	anyRange          = regexp.MustCompile(rangePattern)
	multirangeLiteral = regexp.MustCompile(`^\{\s*(?:(?:` + rangePattern + `)\s*(?:,\s*(?:` + rangePattern + `)\s*)*)?\}$`)
)

func (s subtype) readRange(literal string) (string, bool) {
	r, ok := s.parse(literal)
	return r.String(), ok
}

// parse reads a range. One of a discrete type gets the form [a,b).
func (s subtype) parse(literal string) (r span, ok bool) {
	m := rangeLiteral.FindStringSubmatch(literal)
	if m == nil || m[1] == "" {
		return span{empty: true}, m != nil
	}
	var okUpper bool
	r.lower, ok = s.parseBound(m[2], m[1] == "[")
	r.upper, okUpper = s.parseBound(m[3], m[4] == "]")
	if !ok || !okUpper || r.lower.text != "" && r.upper.text != "" && s.order(r.lower, r.upper) > 0 {
		return r, false
	}
	if !r.isEmpty() && s.next != nil {
		r.lower, ok = s.withInclusion(r.lower, true)
		r.upper, okUpper = s.withInclusion(r.upper, false)
	}
	r.empty = r.isEmpty()
	return r, ok && okUpper
}

func (s subtype) parseBound(literal string, inclusive bool) (bound, bool) {
	if literal == "" {
		return bound{}, true
	}
	literal = strings.TrimSpace(literal)
	if len(literal) > 1 && literal[0] == '"' && literal[len(literal)-1] == '"' {
		literal = strings.TrimSpace(literal[1 : len(literal)-1])
	}
	text, ok := s.read(literal)
	return bound{text, inclusive}, ok
}

// withInclusion moves a finite bound of a discrete type to the next value, unless it already has the inclusion.
func (s subtype) withInclusion(b bound, inclusive bool) (bound, bool) {
	if b.text == "" || b.inclusive == inclusive || isInfinite(b.text) {
		return b, true
	}
	text, ok := s.next(b.text)
	return bound{text, inclusive}, ok
}

// order compares the values of two bounds that have one.
func (s subtype) order(a, b bound) int { return s.compare([]byte(a.text), []byte(b.text)) }

func (r span) isEmpty() bool {
	return r.lower.text != "" && r.lower.text == r.upper.text && (!r.lower.inclusive || !r.upper.inclusive)
}

// String returns the text that Postgres writes.
func (r span) String() string {
	if r.empty {
		return "empty"
	}
	begin, end := "(", ")"
	if r.lower.inclusive {
		begin = "["
	}
	if r.upper.inclusive {
		end = "]"
	}
	return begin + r.lower.quoted() + "," + r.upper.quoted() + end
}

func (b bound) quoted() string {
	if strings.Contains(b.text, " ") {
		return `"` + b.text + `"`
	}
	return b.text
}

// readMultirange sorts the ranges, and joins those that overlap or touch.
func (s subtype) readMultirange(literal string) (string, bool) {
	if !multirangeLiteral.MatchString(literal) {
		return "", false
	}
	var spans []span
	for _, one := range anyRange.FindAllString(literal, -1) {
		r, ok := s.parse(one)
		if !ok {
			return "", false
		}
		if !r.empty {
			spans = append(spans, r)
		}
	}
	slices.SortFunc(spans, func(a, b span) int { return s.compareEnds(a.lower, b.lower, -1) })
	var texts []string
	for len(spans) > 0 {
		joined := spans[0]
		for spans = spans[1:]; len(spans) > 0 && s.reaches(joined.upper, spans[0].lower); spans = spans[1:] {
			if s.compareEnds(spans[0].upper, joined.upper, 1) > 0 {
				joined.upper = spans[0].upper
			}
		}
		texts = append(texts, joined.String())
	}
	return "{" + strings.Join(texts, ",") + "}", true
}

// compareEnds orders two lower bounds if outwards is -1, and two upper bounds if it is 1.
func (s subtype) compareEnds(a, b bound, outwards int) int {
	if a.text != "" && b.text != "" && a.text != b.text {
		return s.order(a, b)
	}
	return outwards * cmp.Compare(a.extent(), b.extent())
}

// extent is greater for a bound that lets its range have more values.
func (b bound) extent() int {
	switch {
	case b.text == "":
		return 2
	case b.inclusive:
		return 1
	}
	return 0
}

// reaches reports whether no value lies between the end of one range and the beginning of a later one.
func (s subtype) reaches(upper, lower bound) bool {
	if upper.text == "" || lower.text == "" {
		return true
	}
	return s.order(upper, lower) > 0 || upper.text == lower.text && (upper.inclusive || lower.inclusive)
}
