package sqlvalue

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"sync"
	"unicode/utf8"

	"github.com/lanternist/lanternist/internal/row"
)

// A key is keyMark and then, in base 64:
//
//	the order's key of the first charactersMax characters, up to orderBytesMax bytes of it
//	a hash of the value, if that key may not tell it from an unequal one
//
// So keys are equal only for equal values, and long texts with the same beginning have an arbitrary but fixed order.
const (
	keyFormat     = "key 1" // must change with the keys
	keyMark       = '~'     // no word begins with it, so a search of all fields for a prefix finds no key
	charactersMax = 128
	orderBytesMax = 256
	hashBytes     = 16

	// BoundBytesMax is the size of the longest text whose key has all its letters.
	BoundBytesMax = 120

	// KeyBytesMax is the size of the longest key.
	KeyBytesMax = 1 + ((orderBytesMax+hashBytes)*8+5)/6
)

// sortedBase64 has its digits in the order of their bytes, so it keeps the order of what it encodes.
var sortedBase64 = base64.NewEncoding("-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz").WithPadding(base64.NoPadding)

// keyBuffers is the memory of one call of AppendKey.
type keyBuffers struct{ text, key []byte }

var buffers = sync.Pool{New: func() any { return new(keyBuffers) }}

// AppendKey appends the key of a value. It needs no escapes in JSON.
func (c *Comparer) AppendKey(dst, text []byte) []byte {
	b, _ := buffers.Get().(*keyBuffers)
	defer buffers.Put(b)
	if c.EqualsByKey() {
		b.text = c.equality.Append(b.text[:0], text)
		text = b.text
	}
	b.key = b.key[:0]
	exact := false
	if c.OrdersByKey() {
		first := text
		if c.spec.Type.Class == row.String {
			first = beginning(text)
		}
		var valid bool
		b.key, valid = c.order.AppendKey(b.key, first)
		exact = valid && len(first) == len(text) && len(b.key) <= orderBytesMax && !c.EqualsByKey()
	}
	if !exact {
		sum := sha256.Sum256(text)
		b.key = append(b.key[:min(len(b.key), orderBytesMax)], sum[:hashBytes]...)
	}
	return sortedBase64.AppendEncode(append(dst, keyMark), b.key)
}

// Key returns the key of a value.
func (c *Comparer) Key(text string) string { return string(c.AppendKey(nil, []byte(text))) }

// beginning returns the first charactersMax characters of a text.
func beginning(text []byte) []byte {
	if len(text) <= charactersMax {
		return text
	}
	end := 0
	for range charactersMax {
		_, size := utf8.DecodeRune(text[end:])
		end += size
	}
	return text[:end]
}

// Digest returns a short name for a text.
func Digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:6])
}
