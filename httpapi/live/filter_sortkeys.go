package live

import (
	"encoding/binary"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views/query"
)

// encoder appends bytes that have the order of a field's values. Those of one value never begin with those of another.
// It reports false for a value that the engine sorts as a missing one.
type encoder func(key, value []byte) ([]byte, bool)

// encoderOf returns the encoder for a sort that package query has checked.
func encoderOf(f *field, engine Engine, s query.PlannedSort) encoder {
	switch {
	case s.Labels != nil:
		return labelEncoder(s.Labels)
	case s.ByKey:
		comparer := f.sql.Comparer()
		return func(key, value []byte) ([]byte, bool) { return append(comparer.AppendKey(key, value), 0), true }
	case integerBits[f.typ] > 0:
		bits := integerBits[f.typ]
		return func(key, value []byte) ([]byte, bool) {
			n, err := strconv.ParseInt(string(value), 10, bits)
			return appendInteger(key, n), err == nil
		}
	case f.typ == "double" && engine == Postgres && f.class != row.Float:
		return appendDecimal
	case f.typ == "double":
		return func(key, value []byte) ([]byte, bool) {
			n, ok := readDouble(value, engine)
			return appendDouble(key, n), ok
		}
	case f.typ == "date":
		return timeEncoder(engine)
	}
	return func(key, value []byte) ([]byte, bool) { return appendText(key, value), indexesText(value, engine) }
}

// labelEncoder orders the labels of an enum. Any other value comes after them.
func labelEncoder(labels []string) encoder {
	return func(key, value []byte) ([]byte, bool) {
		rank := slices.Index(labels, string(value))
		if rank < 0 {
			rank = len(labels)
		}
		return appendInteger(key, int64(rank)), true
	}
}

// timeEncoder orders times by the digits that the engine stores.
func timeEncoder(engine Engine) encoder {
	unit := time.Microsecond
	if engine == Elasticsearch {
		unit = time.Millisecond
	}
	return func(key, value []byte) ([]byte, bool) {
		t, ok := readTime(value)
		return binary.BigEndian.AppendUint32(appendInteger(key, t.Unix()), uint32(t.Nanosecond()/int(unit))), ok
	}
}

func appendInteger(key []byte, n int64) []byte {
	return binary.BigEndian.AppendUint64(key, uint64(n)^1<<63)
}

func appendDouble(key []byte, n float64) []byte {
	bits := int64(math.Float64bits(n))
	if bits < 0 {
		bits ^= math.MaxInt64
	}
	return appendInteger(key, bits)
}

// appendDecimal is the encoder of exact numbers.
func appendDecimal(key, value []byte) ([]byte, bool) {
	d, ok := parseDecimal(value)
	key = append(key, byte(d.sign+1))
	start := len(key)
	key = appendInteger(key, int64(d.order))
	for _, digit := range d.digits {
		if digit != '.' {
			key = append(key, digit)
		}
	}
	key = append(key, 0)
	invertIf(d.sign < 0, key[start:])
	return key, ok
}

// appendText ends a text with two zero bytes, and writes 1 after each zero byte in it.
func appendText(key, text []byte) []byte {
	for _, b := range text {
		if key = append(key, b); b == 0 {
			key = append(key, 1)
		}
	}
	return append(key, 0, 0)
}

// invertIf reverses the order of an encoded value.
func invertIf(invert bool, encoded []byte) {
	if invert {
		for i := range encoded {
			encoded[i] = ^encoded[i]
		}
	}
}
