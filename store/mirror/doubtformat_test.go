package mirror

import (
	"slices"
	"testing"

	"github.com/lanternist/lanternist/event"
)

// A note without the member rewritten names no column, so the journals of all releases have one format.
func TestStoredDoubtNotes(t *testing.T) {
	for stored, want := range map[string][]int16{
		`{"tables":[7],"open":true,"columns":[2]}`:                 nil,
		`{"tables":[7],"open":true,"columns":[2],"rewritten":[2]}`: {2},
	} {
		note, err := DoubtNoteOf(&event.Transaction{Recovered: true, Context: []byte(stored)})
		if err != nil || !note.Open || !slices.Equal(note.Rewritten, want) {
			t.Errorf("%s: %+v, %v", stored, note, err)
		}
	}
}
