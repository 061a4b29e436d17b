package views

import (
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// The first byte of a column in a sort key.
const (
	firstNull = iota
	notNull
	lastNull
)

// appendSortKey appends a key whose byte order matches compareRows. For a given order, no key is a prefix of another.
// It returns false if a value cannot be sorted.
func appendSortKey(dst []byte, values []row.Value, order []orderColumn) ([]byte, bool) {
	for i := range order {
		by := &order[i]
		switch v := values[by.slot]; {
		case v.Kind == row.Text:
			var ok bool
			if dst, ok = appendValueKey(append(dst, notNull), by.order, v.Text, by.descending); !ok {
				return dst, false
			}
		case by.nullsFirst:
			dst = append(dst, firstNull)
		default:
			dst = append(dst, lastNull)
		}
	}
	return dst, true
}

// appendValueKey appends bytes that sort as the value does in an order, or in reverse if descending is set.
func appendValueKey(dst []byte, order sqlvalue.Order, text []byte, descending bool) ([]byte, bool) {
	from := len(dst)
	dst, ok := order.AppendKey(dst, text)
	for i := from; descending && i < len(dst); i++ {
		dst[i] = ^dst[i]
	}
	return dst, ok
}
