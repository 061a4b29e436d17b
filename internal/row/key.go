package row

import "bytes"

// An encoded key has a part for each value. A part ends in a zero byte, which Postgres text never contains. A text that
// is nothing but digits, at most mostDigits of them, has its length before it. So integers sort as numbers, and rows
// that were written one after the other are neighbours. Any other text that begins with a byte up to 0x1f has an escape
// before it.
//
//	┌ 0x01–0x1e, how many ┬ digits ┬ 0 ┐   ┌ 0x1f ┬ text that begins with 0x01–0x1f ┬ 0 ┐   ┌ any other text ┬ 0 ┐
const (
	digitsMax = 0x1e
	escape    = 0x1f
)

// AppendKey appends the encoded primary key of r to dst: the text of each key column. Keys of one table are
// prefix-free, and equal exactly when their texts are. Positive integers compare as numbers, other texts as such. It
// reports false when a key column is null or unchanged, or there is no key.
func (s *Schema) AppendKey(dst []byte, r Row) ([]byte, bool) {
	return AppendColumns(dst, r, s.Key)
}

// AppendColumns appends the values of the given columns in the encoding of AppendKey.
func AppendColumns(dst []byte, r Row, columns []int) ([]byte, bool) {
	if len(columns) == 0 {
		return dst, false
	}
	from := len(dst)
	for _, i := range columns {
		v := r.Column(i)
		if v.Kind != Text {
			return dst[:from], false
		}
		dst = AppendPart(dst, v.Text)
	}
	return dst, true
}

// KeyOf returns the encoded key with these values, which have no zero byte.
func KeyOf(texts ...string) []byte {
	var key []byte
	for _, text := range texts {
		key = AppendPart(key, text)
	}
	return key
}

// AppendPart appends one value, which has no zero byte, in the encoding of AppendKey.
func AppendPart[T string | []byte](dst []byte, text T) []byte {
	switch {
	case len(text) == 0:
	case text[0] <= escape:
		dst = append(dst, escape)
	case len(text) <= digitsMax && allDigits(text):
		dst = append(dst, byte(len(text)))
	}
	return append(append(dst, text...), 0)
}

// AppendNullPart appends a part that stands for null, in keys that allow it. It is an escape without a text, which
// AppendPart never writes. CutPart reads it as an empty text.
func AppendNullPart(dst []byte) []byte { return append(dst, escape, 0) }

// IsNullPart reports whether the first part of an encoded key stands for null.
func IsNullPart(key []byte) bool { return len(key) >= 2 && key[0] == escape && key[1] == 0 }

func allDigits[T string | []byte](text T) bool {
	for i := range len(text) {
		if text[i] < '0' || text[i] > '9' {
			return false
		}
	}
	return true
}

// CutPart returns the text of the first part of an encoded key, and what comes after the part. text shares memory with
// key. found is false when there is no part.
func CutPart(key []byte) (text, rest []byte, found bool) {
	text, rest, found = bytes.Cut(key, []byte{0})
	if found && len(text) > 0 && text[0] <= escape {
		text = text[1:]
	}
	return text, rest, found
}

// SplitKey returns the text of each part of an encoded key.
func SplitKey(key []byte) [][]byte {
	var parts [][]byte
	for {
		text, rest, found := CutPart(key)
		if !found {
			return parts
		}
		parts, key = append(parts, text), rest
	}
}
