package process_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/eventstore/process/processfile"
)

// The type of a column is known, and that of a number in JSON is not.
func TestWarningOfADivision(t *testing.T) {
	all, err := processfile.Parse("p.yaml", []byte(`
process: p
start: a.b
key: data.id
columns: {total: numeric}
states: {one: {on: {c.d: {set: {total: data.amount / 2 + state.total / 3}, to: completed}}}}
`))
	if err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprint(all[0].Warnings())
	if !strings.Contains(got, "write / 2.0 to keep it") || strings.Contains(got, "/ 3.0") {
		t.Errorf("warnings: %s", got)
	}
}
