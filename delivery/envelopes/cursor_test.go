package envelopes_test

import (
	"testing"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
)

func TestCursor(t *testing.T) {
	for text, want := range map[string]envelopes.Cursor{
		"0": {}, "53215233": {Place: event.Place{Offset: 53215233}}, "53215233-2": {Place: event.Place{Offset: 53215233, Index: 2}},
		"53215233-end": envelopes.Upto(53215233),
	} {
		if got, err := envelopes.ParseCursor(text); err != nil || got != want || got.String() != text {
			t.Errorf("%s is read as %+v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "-end", "1-2-end", "1-end-end", "end", "0/1000", "1-0"} {
		if c, err := envelopes.ParseCursor(text); err == nil {
			t.Errorf("%q is read as %+v", text, c)
		}
	}
}
