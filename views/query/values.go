package query

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// WithoutNegativeZero replaces -0 by 0, as it is in documents. Elasticsearch treats the two as different numbers.
func WithoutNegativeZero(values []string) []string {
	values = slices.Clone(values)
	for i, value := range values {
		if n, err := strconv.ParseFloat(value, 64); err == nil && n == 0 {
			values[i] = "0"
		}
	}
	return values
}

// validDate matches the form of a date. The engine checks the rest.
var validDate = regexp.MustCompile(`^(now([+-]\d+[yMwdhHms])*(/[yMwdhHms])?|[+-]?\d{4,9}(-(0[1-9]|1[0-2])(-\d{2}(T([01]\d|2[0-3])(:[0-5]\d(:[0-5]\d([.,]\d{1,9})?)?)?(Z|[+-]\d{2}(:?\d{2})?)?)?)?)?( BC)?)$`)

var (
	errRange      = errors.New("is more than the field can hold")
	errNotInteger = errors.New("is not a whole number")
	errNotNumber  = errors.New("is not a number")
	errNotBool    = errors.New("is neither true nor false")
	errNotDate    = errors.New("is not a date such as 2026, 2026-01, 2026-01-31, 2026-01-31T12:00:00Z or now-7d")
	errNotIP      = errors.New("is not an IP address or network")
	errNotFinite  = errors.New("cannot be named in a filter, which takes only finite values; add a field with cel that tests for it")
	errDigits     = errors.New(`has more digits than the index keeps; round it to 15 digits, or find it in a field with "as: keyword"`)
	errFraction   = errors.New(`is finer than the milliseconds that the index keeps; round it, or give the field "as: date_nanos"`)
)

// check returns an error if a value cannot be compared with the field. Elasticsearch would not report this for an index
// without documents.
func (f *Field) check(value string, op Op) error {
	var wrong error
	switch f.Kind {
	case KindInteger:
		wrong = checkInteger(value, f.bits, op)
	case KindNumber:
		if !isNumber(value) {
			wrong = errNotNumber
		}
	case KindBool:
		if value != "true" && value != "false" {
			wrong = errNotBool
		}
	case KindDate:
		wrong = checkDate(value)
	case KindString:
		if f.Keyed && op != In && op != Prefix && longExponent.MatchString(value) { // it would be compared as a text
			wrong = errRange
		}
	case KindIP:
		_, addrErr := netip.ParseAddr(value)
		_, netErr := netip.ParsePrefix(value)
		if addrErr != nil && netErr != nil {
			wrong = errNotIP
		}
	}
	switch {
	case wrong != nil && (f.Kind == KindNumber || f.Kind == KindDate) && notFinite.MatchString(value):
		wrong = errNotFinite
	case wrong == nil && f.Rounded:
		wrong = checkUnrounded(value, f.Kind)
	}
	if wrong != nil {
		return fmt.Errorf("%.64q %w", value, wrong)
	}
	return nil
}

var (
	notFinite = regexp.MustCompile(`(?i)^([+-]?inf(inity)?|nan)$`)
	// longExponent matches a number that validNumber refuses for its exponent.
	longExponent = regexp.MustCompile(`^[+-]?(\d+(\.\d*)?|\.\d+)[eE][+-]?\d{4,}$`)
	// belowMillisecond matches a time with a fraction of a millisecond.
	belowMillisecond = regexp.MustCompile(`[.,]\d{3}0*[1-9]`)
)

// significantDigits returns the digits of a decimal number without the zeros at its ends.
func significantDigits(number string) string {
	mantissa, _, _ := strings.Cut(strings.ToLower(number), "e")
	return strings.Trim(strings.Replace(mantissa, ".", "", 1), "+-0")
}

// checkUnrounded returns an error if the engine would round a valid number or time.
func checkUnrounded(value string, kind Kind) error {
	if kind == KindDate && belowMillisecond.MatchString(value) {
		return errFraction
	}
	if kind != KindNumber {
		return nil
	}
	double, err := strconv.ParseFloat(value, 64)
	if err != nil {
		return errRange
	}
	if significantDigits(value) != significantDigits(strconv.FormatFloat(double, 'e', -1, 64)) {
		return errDigits
	}
	return nil
}

// checkInteger accepts decimals if values are compared, and only whole numbers if they are looked up.
func checkInteger(value string, bits int, op Op) error {
	_, err := strconv.ParseInt(value, 10, bits)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, strconv.ErrRange):
		return errRange
	case op == In || !isNumber(value):
		return errNotInteger
	}
	limit := math.Ldexp(1, bits-1)
	if n, err := strconv.ParseFloat(value, 64); err != nil || n >= limit || n <= -limit {
		return errRange
	}
	return nil
}

func checkDate(value string) error {
	if !validDate.MatchString(value) {
		return errNotDate
	}
	if unlikelyYear.MatchString(value) {
		return missingHyphens(value)
	}
	if len(value) >= 10 && value[4] == '-' && value[7] == '-' {
		if _, err := time.Parse(time.DateOnly, value[:10]); err != nil {
			return errNotDate
		}
	}
	return nil
}

// unlikelyYear matches a year that is probably a date without hyphens: six digits alone, or eight anywhere. The last
// year that Postgres holds has seven.
var unlikelyYear = regexp.MustCompile(`^[+-]?(\d{8}|\d{6,7}( BC)?$)`)

// missingHyphens returns the error for a value with an unlikely year. It has the date that was probably meant.
func missingHyphens(value string) error {
	for _, layout := range []string{time.DateOnly, "2006-01"} {
		if date, err := time.Parse(strings.ReplaceAll(layout, "-", ""), value); err == nil {
			return fmt.Errorf("is not a date: write %s", date.Format(layout))
		}
	}
	return errNotDate
}

// validNumber matches a decimal number.
var validNumber = regexp.MustCompile(`^[+-]?(\d+(\.\d*)?|\.\d+)([eE][+-]?\d{1,3})?$`)

func isNumber(value string) bool { return validNumber.MatchString(value) }
