package schemas_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
)

func TestColumnIsStoredFromItsUseUntilItsRelease(t *testing.T) {
	table := &row.Schema{OID: 1, Name: "posts", Width: 3, Key: []int{0}, Columns: []row.Column{
		{Name: "id", Number: 1}, {Name: "title", Number: 2}, {Name: "pin", Number: 3, Missing: new("1234")},
	}}
	kv := store(t)
	for _, step := range []struct {
		used    []string // nil leaves the use unknown
		release bool
		want    string
	}{
		{[]string{"title"}, false, "version 1: 0 0 1"},
		{nil, true, "version 1: 0 0 1"},
		{[]string{"pin"}, false, "version 2: 0 0 2"},
		{[]string{"pin"}, true, "version 3: 0 1 2"},
		{[]string{"title"}, true, "version 4: 0 2 3"},
	} {
		r, err := schemas.Open(t.Context(), kv)
		if err == nil && step.used != nil {
			r.SetUse(func(*row.Schema) (func(*row.Column) bool, bool) {
				return func(c *row.Column) bool { return slices.Contains(step.used, c.Name) }, true
			})
		}
		if err == nil && step.release {
			err = r.Release(t.Context(), table.OID, func(*row.Column) bool { return true })
		}
		if err != nil {
			t.Fatal(err)
		}
		s, err := r.Register(t.Context(), table)
		if err != nil {
			t.Fatal(err)
		}
		got := fmt.Sprintf("version %d: %d %d %d", s.Version, s.Columns[0].Switches, s.Columns[1].Switches, s.Columns[2].Switches)
		if got != step.want || s.Columns[2].Missing != nil {
			t.Fatalf("%+v: got %s, and the default %v", step, got, s.Columns[2].Missing)
		}
	}
}
