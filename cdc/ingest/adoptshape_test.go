package ingest

import (
	"maps"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

func TestNameReusedAfterACheck(t *testing.T) {
	with := func(name string, number int16) *row.Schema {
		return &row.Schema{Columns: []row.Column{{Name: "id", Number: 1}, {Name: name, Number: number}}}
	}
	without := &row.Schema{Columns: []row.Column{{Name: "id", Number: 1}}}
	for name, c := range map[string]struct {
		was, now *row.Schema
		moved    map[string]int16
		columns  []int16
	}{
		"dropped and added":   {without, with("v", 3), map[string]int16{"v": 2}, []int16{3}},
		"dropped and renamed": {with("w", 3), with("v", 3), map[string]int16{"v": 2}, []int16{3}},
		"renamed back":        {was: with("w", 2), now: with("v", 2)},
		"another name":        {was: without, now: with("w", 3)},
		"the next check":      {was: with("v", 3), now: with("v", 3)},
	} {
		task := recoveryTask{}.withReusedNames([]*row.Schema{with("v", 2), c.was, c.now}, c.was, c.now)
		if !maps.Equal(task.Moved, c.moved) || !slices.Equal(task.Columns, c.columns) || (task.Why == "") != (c.moved == nil) {
			t.Errorf("%s: got %+v, want the names %v and the columns %v", name, task, c.moved, c.columns)
		}
	}
}
