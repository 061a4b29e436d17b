package cdc

import (
	"testing"

	"github.com/lanternist/lanternist/row"
)

// At a start, the catalog's definition is known before the stream sends rows from between two migrations.
func TestDeduceWithANewerKnownDefinition(t *testing.T) {
	now := &row.Schema{Width: 3, Columns: []row.Column{{Name: "id", Number: 1}, {Name: "a", Number: 2}, {Name: "b", Number: 3}}}
	sent := &row.Schema{Columns: []row.Column{{Name: "id"}, {Name: "a"}}}
	deduce(sent, []*row.Schema{now, now})
	if _, presence := sent.Place(&now.Columns[2]); presence != row.NotYet {
		t.Errorf("the later column has the presence %v, want %v", presence, row.NotYet)
	}
}
