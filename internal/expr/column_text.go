package expr

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"time"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"github.com/google/uuid"

	"github.com/lanternist/lanternist/internal/row"
)

// ColumnText converts the result of an expression to the text that Postgres has for it in a column of type t. It is the
// inverse of ColumnValue. Null gives null. A text such as "12.50" is accepted for a numeric. Errors do not contain the value.
func ColumnText(t *row.Type, v ref.Val) (row.Value, error) {
	if v == nil || v.Type() == types.NullType {
		return row.Value{Kind: row.Null}, nil
	}
	text, err := columnTextOf(t, v)
	if err == nil && bytes.IndexByte(text, 0) >= 0 {
		err = errors.New("a text has a zero byte, which Postgres has no room for")
	}
	if err != nil {
		return row.Value{}, err
	}
	return row.Value{Kind: row.Text, Text: text}, nil
}

func columnTextOf(t *row.Type, v ref.Val) ([]byte, error) {
	switch t.Class {
	case row.Int:
		return integer(t, v)
	case row.Float:
		return float(t, v)
	case row.Numeric:
		return numeric(t, v)
	case row.Bool:
		if b, ok := v.(types.Bool); ok {
			return []byte(strconv.FormatBool(bool(b))[:1]), nil
		}
	case row.Date, row.Timestamp, row.TimestampTZ:
		return moment(t, v)
	case row.UUID:
		if s, ok := v.(types.String); ok {
			if id, err := uuid.Parse(string(s)); err == nil {
				return []byte(id.String()), nil
			}
		}
	case row.JSON:
		return AppendJSON(nil, v)
	case row.String:
		if s, ok := v.(types.String); ok {
			return []byte(s), nil
		}
		text, err := AppendJSON(nil, v)
		return bytes.Trim(text, `"`), err
	}
	return nil, unlike(t, v)
}

func unlike(t *row.Type, v ref.Val) error {
	return fmt.Errorf("a %s is no %s", v.Type().TypeName(), t.Name)
}

func integer(t *row.Type, v ref.Val) ([]byte, error) {
	var n int64
	switch v := v.(type) {
	case types.Int:
		n = int64(v)
	case types.Uint:
		if uint64(v) > math.MaxInt64 {
			return nil, errors.New("the number is too large")
		}
		n = int64(v)
	case types.Double, *Decimal:
		var whole bool
		if n, whole = Integer(v); !whole {
			return nil, errors.New("the number is not whole, or too large")
		}
	case types.String:
		var err error
		if n, err = strconv.ParseInt(string(v), 10, 64); err != nil {
			return nil, errors.New("the text is no whole number, or a too large one")
		}
	default:
		return nil, unlike(t, v)
	}
	most := map[string]int64{"smallint": math.MaxInt16, "integer": math.MaxInt32}[t.BaseName()]
	if most != 0 && (n > most || n < -most-1) {
		return nil, fmt.Errorf("the number is too large for %s", t.Name)
	}
	return strconv.AppendInt(nil, n, 10), nil
}

func float(t *row.Type, v ref.Val) ([]byte, error) {
	var f float64
	switch v := v.(type) {
	case types.Int, types.Uint, types.Double, *Decimal:
		f = floatOf(v)
	case types.String:
		var err error
		if f, err = strconv.ParseFloat(string(v), 64); err != nil {
			return nil, errors.New("the text is no number")
		}
	default:
		return nil, unlike(t, v)
	}
	return row.AppendFloat(nil, f, t.BaseName() == "real"), nil
}

// decimal matches a number as numeric writes it. Other notations such as 1e9 are refused, because written out they
// could be very long.
var decimal = regexp.MustCompile(`^-?[0-9]+(\.[0-9]+)?$`)

func numeric(t *row.Type, v ref.Val) ([]byte, error) {
	var text string
	switch v := v.(type) {
	case types.Int:
		text = strconv.FormatInt(int64(v), 10)
	case types.Uint:
		text = strconv.FormatUint(uint64(v), 10)
	case types.Double:
		text = strconv.FormatFloat(float64(v), 'f', -1, 64)
	case *Decimal:
		text = v.String()
	case types.String:
		text = string(v)
	default:
		return nil, unlike(t, v)
	}
	if !decimal.MatchString(text) {
		return nil, errors.New("it is no decimal number")
	}
	if t.Mod < 4 {
		return []byte(text), nil
	}
	precision, scale := int((t.Mod-4)>>16&0xffff), int((t.Mod-4)&0x7ff)
	exact, ok := new(big.Rat).SetString(text)
	if !ok {
		return nil, errors.New("it is no decimal number")
	}
	text = exact.FloatString(scale) // halves away from zero, as Postgres does
	if strings.Trim(text, "-0.") == "" {
		text = strings.TrimPrefix(text, "-")
	}
	whole, _, _ := strings.Cut(strings.TrimPrefix(text, "-"), ".")
	if len(strings.TrimLeft(whole, "0")) > precision-scale {
		return nil, fmt.Errorf("the number is too large for numeric(%d,%d)", precision, scale)
	}
	return []byte(text), nil
}

// momentLayouts are the accepted layouts of times, and textLayouts those that Postgres writes.
var (
	momentLayouts = []string{time.RFC3339Nano, "2006-01-02T15:04:05.999999999", "2006-01-02 15:04:05.999999999Z07", "2006-01-02 15:04:05.999999999", time.DateOnly}
	textLayouts   = map[row.Class]string{row.Date: time.DateOnly, row.Timestamp: "2006-01-02 15:04:05.999999", row.TimestampTZ: "2006-01-02 15:04:05.999999+00"}
)

func moment(t *row.Type, v ref.Val) ([]byte, error) {
	var at time.Time
	switch v := v.(type) {
	case types.Timestamp:
		at = v.Time
	case types.String:
		var err error
		for _, layout := range momentLayouts {
			if at, err = time.Parse(layout, string(v)); err == nil {
				break
			}
		}
		if err != nil {
			return nil, errors.New("the text is no time such as 2026-01-31T12:00:00Z")
		}
	default:
		return nil, unlike(t, v)
	}
	at = at.UTC().Round(time.Microsecond)
	if at.Year() < 1 || at.Year() > 9999 {
		return nil, errors.New("the time is not in the years 1 to 9999")
	}
	return at.AppendFormat(nil, textLayouts[t.Class]), nil
}
