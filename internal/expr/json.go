package expr

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/lanternist/lanternist/internal/row"
)

// ErrNoJSON is wrapped by the error for a value that JSON cannot hold, such as a type.
var ErrNoJSON = errors.New("no JSON form")

// JSONAppender is implemented by values that write their own JSON.
type JSONAppender interface {
	AppendJSON(dst []byte) ([]byte, error)
}

// AppendJSON appends the JSON of an expression's result. The forms are those of columns: bytes as \x…, timestamps with
// +00:00, NaN and infinities as strings. A duration is a string like "90s". Keys of maps are sorted.
func AppendJSON(dst []byte, v ref.Val) ([]byte, error) {
	switch v := v.(type) {
	case types.Null:
		return append(dst, "null"...), nil
	case types.Bool:
		return strconv.AppendBool(dst, bool(v)), nil
	case types.Int:
		return strconv.AppendInt(dst, int64(v), 10), nil
	case types.Uint:
		return strconv.AppendUint(dst, uint64(v), 10), nil
	case types.Double:
		if f := float64(v); math.IsNaN(f) || math.IsInf(f, 0) {
			return append(row.AppendFloat(append(dst, '"'), f, false), '"'), nil
		}
		return row.AppendFloat(dst, float64(v), false), nil
	case types.String:
		return row.AppendJSONString(dst, []byte(v)), nil
	case types.Bytes:
		return fmt.Appendf(dst, `"\\x%x"`, []byte(v)), nil
	case types.Timestamp:
		return append(AppendTimeISO(append(dst, '"'), v.Time), '"'), nil
	case types.Duration:
		return fmt.Appendf(dst, `"%ss"`, strconv.FormatFloat(v.Seconds(), 'f', -1, 64)), nil
	case *types.Err: // an element of a list
		return dst, fmt.Errorf("%w: %w", ErrNoJSON, v.Unwrap())
	case JSONAppender:
		return v.AppendJSON(dst)
	case traits.Lister:
		return appendList(dst, v)
	case traits.Mapper:
		return appendMap(dst, v)
	}
	return dst, fmt.Errorf("%w: a value of type %s", ErrNoJSON, v.Type().TypeName())
}

// MaxJSONBytes limits the JSON of a list, because a short list can repeat a large row.
const MaxJSONBytes = 256 << 20

func appendList(dst []byte, list traits.Lister) ([]byte, error) {
	dst = append(dst, '[')
	first, start := true, len(dst)
	for it := list.Iterator(); it.HasNext() == types.True; first = false {
		if !first {
			dst = append(dst, ',')
		}
		var err error
		if dst, err = AppendJSON(dst, it.Next()); err != nil {
			return dst, err
		}
		if len(dst)-start > MaxJSONBytes {
			return dst, fmt.Errorf("%w: a list of more than %d MiB", ErrNoJSON, MaxJSONBytes>>20)
		}
	}
	return append(dst, ']'), nil
}

func appendMap(dst []byte, m traits.Mapper) ([]byte, error) {
	type member struct {
		key   string
		value ref.Val
	}
	var members []member
	for it := m.Iterator(); it.HasNext() == types.True; {
		key := it.Next()
		members = append(members, member{fmt.Sprint(key.Value()), m.Get(key)})
	}
	slices.SortFunc(members, func(a, b member) int { return cmp.Compare(a.key, b.key) })
	dst = append(dst, '{')
	for i, member := range members {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(row.AppendJSONString(dst, []byte(member.key)), ':')
		var err error
		if dst, err = AppendJSON(dst, member.value); err != nil {
			return dst, err
		}
	}
	return append(dst, '}'), nil
}
