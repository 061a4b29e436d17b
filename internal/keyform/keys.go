package keyform

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// Limits of the keys of one row. Repeated values count each time.
const (
	MaxKeys     = 1 << 16
	MaxPrefixes = 256 // lower, because their size grows with the square of their number
	MaxBytes    = 4 << 20
)

// MaxValues returns how many values of a form one row may have.
func (f Form) MaxValues() int {
	switch {
	case f.Step > 0:
		return MaxPrefixes
	case f.Elements:
		return MaxKeys
	}
	return 1
}

// AppendPart appends the value of a form that is not Several, in the encoding of row.AppendPart. It returns dst
// unchanged and false if the value is null or not known.
func (f Form) AppendPart(dst []byte, v row.Value) ([]byte, bool) {
	if !v.IsText() {
		return dst, false
	}
	from := len(dst)
	dst, ok := f.Append(dst, v.Text)
	if !ok {
		return dst, false
	}
	end := len(dst)
	dst = row.AppendPart(dst, dst[from:end])
	return append(dst[:from], dst[end:]...), true
}

// AppendNullable is like AppendPart, but appends row.AppendNullPart for a null or an erased value. It returns false
// only for a value that is unchanged.
func (f Form) AppendNullable(dst []byte, v row.Value) ([]byte, bool) {
	dst, ok := f.AppendPart(dst, v)
	if ok || v.Kind == row.Unchanged {
		return dst, ok
	}
	return row.AppendNullPart(dst), true
}

// Keys is the set of the encoded keys that forms make of the values of one row. It reuses its memory. The zero Keys is
// empty.
type Keys struct {
	buf   []byte
	spans []span
}

// span is the place of a key in buf.
type span struct{ from, to int }

// Set replaces the keys by those of a row, in ascending order. forms[i] applies to values[i], and at most one form may
// be Several. A row with a null has no keys. Set returns false, and leaves the set empty, if the row exceeds MaxValues
// or MaxBytes.
func (k *Keys) Set(forms []Form, values []row.Value) (fits bool) {
	k.Reset()
	several, cut := -1, 0
	for i, f := range forms {
		ok := values[i].IsText()
		if f.Several() {
			several, cut = i, len(k.buf)
		} else {
			k.buf, ok = f.AppendPart(k.buf, values[i])
		}
		if !ok {
			return true
		}
	}
	if several < 0 {
		k.spans = append(k.spans, span{0, len(k.buf)})
		return true
	}
	before, after := k.buf[:cut], k.buf[cut:]
	fits = true
	forms[several].Each(values[several].Text, func(value []byte) bool {
		from := len(k.buf)
		k.buf = append(row.AppendPart(append(k.buf, before...), value), after...)
		k.spans = append(k.spans, span{from, len(k.buf)})
		fits = len(k.spans) <= forms[several].MaxValues() && len(k.buf)-k.spans[0].from <= MaxBytes
		return fits
	})
	if !fits {
		k.Reset()
		return false
	}
	slices.SortFunc(k.spans, func(a, b span) int { return cmp.Or(bytes.Compare(k.of(a), k.of(b)), a.from-b.from) })
	k.spans = slices.CompactFunc(k.spans, func(a, b span) bool { return bytes.Equal(k.of(a), k.of(b)) })
	return true
}

// Reset empties the set.
func (k *Keys) Reset() { k.buf, k.spans = k.buf[:0], k.spans[:0] }

// SortByPosition puts the keys into the order in which their values first appear in the row.
func (k *Keys) SortByPosition() {
	slices.SortFunc(k.spans, func(a, b span) int { return a.from - b.from })
}

// Len returns the number of keys.
func (k *Keys) Len() int { return len(k.spans) }

// At returns a key, which is valid until the next Set.
func (k *Keys) At(i int) []byte { return k.of(k.spans[i]) }

func (k *Keys) of(s span) []byte { return k.buf[s.from:s.to:s.to] }

// Has reports whether key is one of the keys of a row, however many these are. Its arguments are those of Keys.Set.
func Has(forms []Form, values []row.Value, key []byte) bool {
	for i, f := range forms {
		part, rest, ok := row.CutPart(key)
		if !ok || !values[i].IsText() {
			return false
		}
		found := false
		f.Each(values[i].Text, func(value []byte) bool {
			found = bytes.Equal(value, part)
			return !found
		})
		if key = rest; !found {
			return false
		}
	}
	return len(key) == 0
}
