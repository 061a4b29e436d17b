package search

import (
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// TestHalfFloatIsSortedAsADouble checks the request, because the failure that it avoids depends on the segments of the
// index. TestEnginesAgree in e2e meets that failure in about one round of ten.
func TestHalfFloatIsSortedAsADouble(t *testing.T) {
	fields := []views.Field{scalar("h", "h", row.Float, "real", "half_float"), scalar("f", "f", row.Float, "real", "float")}
	p, err := newCatalog(defineIndex(fields, &views.SearchOptions{}, 0).properties, false).Plan(query.Query{Sort: []query.Sort{{Field: "h"}, {Field: "f"}}})
	if err != nil {
		t.Fatal(err)
	}
	const want = "[map[h:map[missing:_last numeric_type:double order:asc]] map[f:map[missing:_last order:asc]]]"
	if got := fmt.Sprint((&plan{Plan: p}).sortBody()); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
