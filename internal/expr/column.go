package expr

import (
	"encoding/hex"
	"encoding/json"
	"strconv"
	"strings"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/internal/row"
)

var (
	nullableInt    = types.NewNullableType(types.IntType)
	nullableDouble = types.NewNullableType(types.DoubleType)
	nullableBool   = types.NewNullableType(types.BoolType)
	nullableString = types.NewNullableType(types.StringType)
	nullableBytes  = types.NewNullableType(types.BytesType)
)

// ColumnType returns the CEL type of a column. Every column may be null, also in rows that are older than the column.
func ColumnType(t *row.Type) *types.Type {
	switch t.Class {
	case row.Int:
		return nullableInt
	case row.Float, row.Numeric, row.Money:
		return nullableDouble
	case row.Bool:
		return nullableBool
	case row.Bytea:
		return nullableBytes
	case row.Date, row.Timestamp, row.TimestampTZ:
		return types.TimestampType
	case row.JSON, row.Array, row.Point, row.Vector, row.HStore, row.Geometry:
		return types.DynType
	}
	return nullableString
}

// ColumnValue returns the CEL value of a column: null if the row has no value.
func ColumnValue(t *row.Type, v row.Value) (ref.Val, error) {
	if v.Kind != row.Text {
		return types.NullValue, nil
	}
	text := string(v.Text)
	switch t.Class {
	case row.Int:
		n, err := strconv.ParseInt(text, 10, 64)
		return types.Int(n), err
	case row.Float:
		f, err := strconv.ParseFloat(text, 64)
		return types.Double(f), err
	case row.Numeric:
		return Number(text)
	case row.Money:
		return Number(string(row.AppendJSON(nil, t, v.Text)))
	case row.Bool:
		return types.Bool(text == "t"), nil
	case row.Bytea:
		b, err := hex.DecodeString(strings.TrimPrefix(text, `\x`))
		return types.Bytes(b), err
	case row.Date, row.Timestamp, row.TimestampTZ:
		at, err := ParseTime(text)
		return types.Timestamp{Time: at}, err
	case row.JSON:
		return JSONValue([]byte(text))
	case row.Array, row.Point, row.Vector, row.HStore, row.Geometry:
		return JSONValue(row.AppendJSON(nil, t, v.Text))
	}
	return types.String(text), nil
}

// JSONValue returns the CEL value of JSON. Whole numbers that fit into an int are ints, like those of columns.
// Other numbers are exact doubles.
func JSONValue(text []byte) (ref.Val, error) {
	decoder := json.NewDecoder(strings.NewReader(string(text)))
	decoder.UseNumber()
	var v any
	if err := decoder.Decode(&v); err != nil {
		return nil, err
	}
	v, err := numbers(v)
	if err != nil {
		return nil, err
	}
	return types.DefaultTypeAdapter.NativeToValue(v), nil
}

// numbers replaces every json.Number in v by an int64 or an exact double.
func numbers(v any) (any, error) {
	var err error
	switch v := v.(type) {
	case json.Number:
		if n, err := strconv.ParseInt(string(v), 10, 64); err == nil {
			return n, nil
		}
		return Number(string(v))
	case []any:
		for i := range v {
			if v[i], err = numbers(v[i]); err != nil {
				return nil, err
			}
		}
	case map[string]any:
		for k := range v {
			if v[k], err = numbers(v[k]); err != nil {
				return nil, err
			}
		}
	}
	return v, nil
}
