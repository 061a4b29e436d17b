package envelopes

import (
	"slices"
	"testing"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
)

func TestStoredBindings(t *testing.T) {
	var b Bindings
	if err := jsonrecord.Decode([]byte(`{"file":"f","names":["a","b"],"numbers":{"7/a":[3,2]}}`), jsonrecord.First, &b); err != nil {
		t.Fatal(err)
	}
	versions := []*row.Schema{{ID: 7, Columns: []row.Column{{Name: "a", Number: 2}, {Name: "b", Number: 3}}}}
	if b.File != "f" || len(b.Names) != 2 || !slices.Equal(b.numbers(versions, "a"), []int16{3, 2}) || !slices.Equal(b.numbers(versions, "b"), []int16{3}) {
		t.Errorf("read %+v", b)
	}
}
