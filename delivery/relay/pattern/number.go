package pattern

import (
	"cmp"
	"strings"
)

// decimal is an exact number: 0.DIGITS × 10^exponent. The digits neither begin nor end with a zero, so that equal
// numbers are equal structs. Zero has no digits.
type decimal struct {
	negative bool
	digits   string
	exponent int64
}

// exponentMax bounds the exponents in patterns. Those of events are cut off far above, which no comparison with a
// pattern's number can notice.
const (
	exponentMax = 1_000_000
	exponentCut = 1 << 40
)

// parseDecimal reads a JSON number. Its cost is that of reading the text, whatever the exponent.
func parseDecimal(text string) (decimal, bool) {
	text, negative := strings.CutPrefix(text, "-")
	shift := int64(0)
	if i := strings.IndexAny(text, "eE"); i >= 0 {
		var ok bool
		if shift, ok = parseExponent(text[i+1:]); !ok {
			return decimal{}, false
		}
		text = text[:i]
	}
	digits, fraction, hasPoint := strings.Cut(text, ".")
	if !isDigits(digits) || hasPoint && !isDigits(fraction) {
		return decimal{}, false
	}
	point := len(digits)
	if hasPoint {
		digits += fraction
	}
	significant := strings.TrimLeft(digits, "0")
	point -= len(digits) - len(significant)
	significant = strings.TrimRight(significant, "0")
	if significant == "" {
		return decimal{}, true
	}
	return decimal{negative: negative, digits: significant, exponent: int64(point) + shift}, true
}

func parseExponent(text string) (int64, bool) {
	digits, negative := strings.CutPrefix(text, "-")
	if !negative {
		digits = strings.TrimPrefix(digits, "+")
	}
	if !isDigits(digits) {
		return 0, false
	}
	n := int64(0)
	for _, digit := range []byte(digits) {
		n = min(10*n+int64(digit-'0'), exponentCut)
	}
	if negative {
		n = -n
	}
	return n, true
}

func isDigits(text string) bool {
	for _, c := range []byte(text) {
		if c < '0' || c > '9' {
			return false
		}
	}
	return text != ""
}

// compare returns -1, 0 or 1 if d is less than, equal to or greater than e.
func (d decimal) compare(e decimal) int {
	if d.sign() != e.sign() {
		return cmp.Compare(d.sign(), e.sign())
	}
	order := cmp.Or(cmp.Compare(d.exponent, e.exponent), strings.Compare(d.digits, e.digits))
	return d.sign() * order
}

func (d decimal) sign() int {
	switch {
	case d.digits == "":
		return 0
	case d.negative:
		return -1
	}
	return 1
}

// interval is a range of numbers. A bound that is nil does not exist.
type interval struct {
	lower, upper *bound
}

type bound struct {
	value     decimal
	inclusive bool
}

func (r interval) contains(d decimal) bool {
	return r.lower.allows(d, 1) && r.upper.allows(d, -1)
}

// allows reports whether d is on the given side of the bound: 1 is above, -1 below.
func (b *bound) allows(d decimal, side int) bool {
	if b == nil {
		return true
	}
	order := d.compare(b.value)
	return order == side || order == 0 && b.inclusive
}

// isEmpty reports whether no number is in the range. Like EventBridge, it regards a range of one number as empty.
func (r interval) isEmpty() bool {
	return r.lower != nil && r.upper != nil && r.lower.value.compare(r.upper.value) >= 0
}
