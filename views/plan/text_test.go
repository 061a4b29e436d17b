package plan

import (
	"strings"
	"testing"
)

func TestTextCountsRows(t *testing.T) {
	for rows, want := range map[int64]string{-1: "an unknown number of rows are loaded", 1: "about 1 row is loaded", 1200: "about 1,200 rows are loaded"} {
		p := &Plan{Tables: []TableChange{{Action: Add, Name: "public.t", Rows: rows}}}
		if got := p.Text(); !strings.Contains(got, want) {
			t.Errorf("the text has no %q:\n%s", want, got)
		}
	}
}
