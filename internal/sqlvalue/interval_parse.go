package sqlvalue

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

// intervalUnits has each unit of an interval under all of its names.
var intervalUnits = func() map[string]Interval {
	units := map[string]Interval{}
	for names, unit := range map[string]Interval{
		"us usec usecs microsecond microseconds": {Microseconds: 1},
		"ms msec msecs millisecond milliseconds": {Microseconds: 1000},
		"s sec secs second seconds":              {Microseconds: second},
		"m min mins minute minutes":              {Microseconds: minute},
		"h hr hrs hour hours":                    {Microseconds: hour},
		"d day days":                             {Days: 1},
		"w week weeks":                           {Days: 7},
		"mon mons month months":                  {Months: 1},
		"y yr yrs year years":                    {Months: 12},
		"dec decs decade decades":                {Months: 120},
		"c cent century centuries":               {Months: 1200},
		"mil mils millennium millennia":          {Months: 12000},
	} {
		for name := range strings.FieldsSeq(names) {
			units[name] = unit
		}
	}
	return units
}()

// isoInterval matches "P1Y2M3DT4H5M6S" in lower case. Its groups have the units of isoUnits.
var (
	isoInterval = regexp.MustCompile(strings.ReplaceAll(`^p(?:#y)?(?:#m)?(?:#w)?(?:#d)?(?:t(?:#h)?(?:#m)?(?:#s)?)?$`, "#", `(-?[\d.]+)`))
	isoUnits    = []string{"y", "mon", "w", "d", "h", "m", "s"}
)

// ParseInterval reads an interval as Postgres writes it, with units such as "1.5 hours ago", or in the form "P1DT2H".
func ParseInterval(text string) (Interval, error) {
	lower := strings.ToLower(strings.TrimSpace(text))
	var i Interval
	var ok bool
	switch {
	case lower == "infinity":
		return Infinity, nil
	case lower == "-infinity":
		return NegativeInfinity, nil
	case strings.HasPrefix(lower, "p"):
		ok = i.addISO(lower)
	default:
		words, ago := strings.CutSuffix(strings.TrimPrefix(lower, "@"), " ago")
		if ok = i.addWords(words); ago {
			i = Interval{-i.Months, -i.Days, -i.Microseconds}
		}
	}
	if !ok {
		return Interval{}, fmt.Errorf("%q is not an interval such as '7 days' or '1 day 02:30'", text)
	}
	return i, nil
}

func (i *Interval) addISO(text string) bool {
	numbers := isoInterval.FindStringSubmatch(text)
	if numbers == nil || text == "p" {
		return false
	}
	for k, number := range numbers[1:] {
		if number != "" && !i.add(number, intervalUnits[isoUnits[k]]) {
			return false
		}
	}
	return true
}

// addWords adds numbers with units, and times. A number without a unit counts days before a time, and seconds at the end.
func (i *Interval) addWords(text string) bool {
	rest := strings.TrimSpace(text)
	for ok := rest != ""; ok; {
		var number, unit string
		number, rest = cutWhile(rest, func(r rune) bool { return strings.ContainsRune("+-.:0123456789", r) })
		unit, rest = cutWhile(rest, unicode.IsLetter)
		next, _, _ := strings.Cut(rest, " ")
		switch {
		case strings.Contains(number, ":"):
			ok = unit == "" && i.addClock(number)
		case unit == "" && rest == "":
			ok = i.add(number, intervalUnits["s"])
		case unit == "" && strings.Contains(next, ":"):
			ok = i.add(number, intervalUnits["d"])
		default:
			ok = intervalUnits[unit] != Interval{} && i.add(number, intervalUnits[unit])
		}
		if rest == "" {
			return ok
		}
	}
	return false
}

// cutWhile returns the first characters that match, and the rest without blanks at its start.
func cutWhile(text string, match func(rune) bool) (head, rest string) {
	rest = strings.TrimLeftFunc(text, match)
	return text[:len(text)-len(rest)], strings.TrimSpace(rest)
}

func (i *Interval) addClock(text string) bool {
	digits, negative := strings.CutPrefix(text, "-")
	n, ok := parseClock(strings.TrimPrefix(digits, "+"))
	if negative {
		return ok && n <= 1<<63 && addTo(&i.Microseconds, int64(-n), 1)
	}
	return ok && n <= math.MaxInt64 && addTo(&i.Microseconds, int64(n), 1)
}

// add adds a number of units. As in Postgres, a fraction of a year is rounded to months, and any other fraction passes
// to the smaller units.
func (i *Interval) add(number string, unit Interval) bool {
	whole, digits, _ := strings.Cut(number, ".")
	if digits != "" && strings.Trim(whole, "+-") == "" {
		whole += "0"
	}
	n, errWhole := strconv.ParseInt(whole, 10, 64)
	fraction, errFraction := strconv.ParseFloat("0."+digits, 64)
	if errWhole != nil || errFraction != nil {
		return false
	}
	if number[0] == '-' {
		fraction = -fraction
	}
	if unit.Months > 1 {
		i.Months += int64(math.RoundToEven(fraction * float64(unit.Months)))
	} else {
		days, rest := math.Modf(fraction * float64(unit.Months*daysInMonth+unit.Days))
		i.Days += int64(days)
		i.Microseconds += int64(math.RoundToEven(rest*day + fraction*float64(unit.Microseconds)))
	}
	return addTo(&i.Months, n, unit.Months) && addTo(&i.Days, n, unit.Days) && addTo(&i.Microseconds, n, unit.Microseconds) &&
		max(i.Months, -i.Months, i.Days, -i.Days) < 1<<48 // so that its length can be computed
}

// addTo adds n times unit to sum. It returns false after an overflow.
func addTo(sum *int64, n, unit int64) bool {
	product, before := n*unit, *sum
	*sum += product
	return (unit == 0 || product/unit == n) && (*sum < before) == (product < 0)
}
