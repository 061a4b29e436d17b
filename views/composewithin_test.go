package views

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/store/mirror"
)

// The limits are those of a caller's claims.
func TestSmallDocumentOfManyRows(t *testing.T) {
	const rows = 20_000
	v := compileView(t, orderView("lines: {ITEMS, value: line_no}"))
	w := newSummarizedWorld(t, mirror.Config{}, v)
	w.commit(w.insert("orders", record{"id": "1"}))
	w.fill(orderItems, rows-1, func(i int) record { return record{"order_id": "1", "line_no": strconv.Itoa(i)} })
	s := w.snapshot()
	defer s.Close()
	docs, err := v.Composer().ComposeWithin(s, []string{"1"}, rows, 256<<10)
	w.succeeds(err)
	if got := strings.Count(string(docs[0].Body), ","); got != rows-1 {
		t.Errorf("the document has %d lines", got)
	}
	for _, limits := range [][2]int{{rows - 1, 256 << 10}, {rows, 64 << 10}} {
		if _, err := v.Composer().ComposeWithin(s, []string{"1"}, limits[0], limits[1]); !errors.Is(err, ErrTooLarge) {
			t.Errorf("within %d rows and %d bytes: %v", limits[0], limits[1], err)
		}
	}
}
