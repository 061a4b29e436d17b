package rules

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
)

// Limits of one condition. Every search engine accepts a filter within these limits.
const (
	valuesMax     = 1024
	valueBytesMax = 400
)

// exactDoubles bounds the integers that a double has exactly. A larger one may be the rounded form of another.
const exactDoubles = 1 << 53

// The reasons why the result of an expression is no value. Each continues a sentence that begins with the expression.
var (
	errNull      = errors.New("is null")
	errEmpty     = errors.New("is empty")
	errTooMany   = fmt.Errorf("has more than %d values", valuesMax)
	errTooLong   = fmt.Errorf("has more than %d bytes", valueBytesMax)
	errNotText   = errors.New("is not a text")
	errBadText   = errors.New("has a NUL character or is not UTF-8")
	errNoInteger = errors.New("is not an integer")
	errNoBoolean = errors.New("is not a boolean")
	errNoUUID    = errors.New("is not a UUID")
)

// valuesOf returns the values in the result of an expression, as documents have them in a field of type t. They are
// sorted and distinct. It leaves out the elements of a list that are no values, and returns an error if none remains.
// t is nil for a field that documents lack. width is its views.RuleWidth.
func valuesOf(result ref.Val, t *row.Type, width int) ([]string, error) {
	list, isList := result.(traits.Lister)
	if !isList {
		value, err := valueOf(result, t, width)
		return []string{value}, err
	}
	size, _ := list.Size().(types.Int)
	switch {
	case size == 0:
		return nil, errEmpty
	case size > valuesMax:
		return nil, errTooMany
	}
	var last error
	values := make([]string, 0, size)
	for i := range size {
		if value, err := valueOf(list.Get(i), t, width); err != nil {
			last = err
		} else {
			values = append(values, value)
		}
	}
	if len(values) == 0 {
		return nil, fmt.Errorf("has no value: its last element %w", last)
	}
	slices.Sort(values)
	return slices.Compact(values), nil
}

var uuidForm = regexp.MustCompile(`^[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}$`)

// valueOf converts one value. It accepts fewer forms than a lookup does, because the subjects "1e3", "01000" and "1000"
// are different users.
func valueOf(v ref.Val, t *row.Type, width int) (string, error) {
	text, ok := textOf(v)
	switch {
	case v == types.NullValue:
		return "", errNull
	case ok && text == "":
		return "", errEmpty
	case len(text) > valueBytesMax:
		return "", errTooLong
	case strings.IndexByte(text, 0) >= 0 || !utf8.ValidString(text):
		return "", errBadText
	case t == nil && ok:
		return text, nil
	case t == nil:
		return "", errNotText
	}
	switch t.Class {
	case row.Int:
		if n, err := strconv.ParseInt(text, 10, 64); err != nil || strconv.FormatInt(n, 10) != text {
			return "", errNoInteger
		}
	case row.Bool:
		if text != "true" && text != "false" {
			return "", errNoBoolean
		}
	case row.UUID:
		if !uuidForm.MatchString(text) {
			return "", errNoUUID
		}
		return strings.ToLower(text), nil
	default:
		if !ok || v.Type() == types.BoolType {
			return "", errNotText
		}
		return padded(text, width)
	}
	return text, nil
}

// textOf returns the text of a string, a boolean or an exact integer. It reports false for any other value.
func textOf(v ref.Val) (string, bool) {
	switch v := v.(type) {
	case types.String:
		return string(v), true
	case types.Bool:
		return strconv.FormatBool(bool(v)), true
	case types.Int:
		return strconv.FormatInt(int64(v), 10), true
	case types.Uint:
		return strconv.FormatUint(uint64(v), 10), true
	}
	if n, whole := expr.Integer(v); whole && -exactDoubles < n && n < exactDoubles {
		return strconv.FormatInt(n, 10), true
	}
	return "", false
}

// padded adds the blanks that documents have after the values of a character(n).
func padded(text string, width int) (string, error) {
	if width == 0 {
		return text, nil
	}
	if text = strings.TrimRight(text, " "); text == "" {
		return "", errEmpty
	}
	blanks := max(0, width-utf8.RuneCountInString(text))
	if len(text)+blanks > valueBytesMax {
		return "", errTooLong
	}
	return text + strings.Repeat(" ", blanks), nil
}

// isQuoted reports whether documents have the values of a type as JSON strings.
func isQuoted(t *row.Type) bool { return t == nil || t.Class != row.Int && t.Class != row.Bool }
