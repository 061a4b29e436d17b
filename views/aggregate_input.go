package views

import (
	"encoding/hex"
	"math"
	"strconv"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// input returns the value that a row at the end of the aggregate's path contributes, as a text of the type a.of. For a
// count of rows the text is empty.
func (a *aggregate) input(in *instance) (row.Value, error) {
	f := a.computed
	switch {
	case a.slot >= 0:
		return in.values[a.slot], nil
	case f == nil:
		return row.Value{Kind: row.Text}, nil
	case f.isEvaluated():
		v, err := in.exprValue(f)
		if err != nil || v == types.NullValue {
			return row.Value{Kind: row.Null}, err
		}
		if a.of.Class == row.Interval && v.Type() == types.DurationType {
			return valueOf([]byte(expr.IntervalOf(v).String()), true), nil
		}
		text, err := inputText(v)
		return valueOf(text, err == nil), err
	case f.kind == aggregateField:
		text, ok, err := in.aggregateText(nil, f.aggregate)
		return valueOf(text, ok), err
	}
	r, err := in.rows(f.merge.join)
	if err != nil {
		return row.Value{Kind: row.Null}, err
	}
	return f.merge.value(r.all)
}

// isEvaluated reports whether the field's value is a CEL value.
func (f *field) isEvaluated() bool {
	return f.kind == exprField || f.kind == mergeField && f.merge.result == evaluated
}

// inputText formats a CEL value as Postgres would. It formats a double as a numeric.
func inputText(v ref.Val) ([]byte, error) {
	switch v := v.(type) {
	case types.Int:
		return strconv.AppendInt(nil, int64(v), 10), nil
	case types.Uint:
		return strconv.AppendUint(nil, uint64(v), 10), nil
	case *expr.Decimal:
		return sqlvalue.Number.Append(nil, []byte(v.String())), nil
	case types.Double:
		if f := float64(v); math.IsNaN(f) || math.IsInf(f, 0) {
			return row.AppendFloat(nil, f, false), nil
		}
		return sqlvalue.Number.Append(nil, strconv.AppendFloat(nil, float64(v), 'f', -1, 64)), nil
	case types.Bool:
		return []byte(strconv.FormatBool(bool(v))[:1]), nil
	case types.String:
		return []byte(v), nil
	case *columnValue:
		return v.text, nil
	case types.Bytes:
		return hex.AppendEncode([]byte(`\x`), v), nil
	case types.Timestamp:
		return expr.AppendTimeText(nil, v.Time), nil
	}
	text, err := appendCEL(nil, v)
	return []byte(trimQuotes(string(text))), err
}
