package relaytest

import (
	"fmt"
	"strings"
	"testing"
)

// TestCompare compares made-up histories of the key a, and of b if a delivery names it. A delivery is a change, or
// KEY:CHANGE, and may have @ID.
func TestCompare(t *testing.T) {
	for _, test := range []struct {
		name, received                                          string
		duplicates, lost, reordered, otherID, sharedID, unknown int
	}{
		{name: "in order", received: "1 b:1 2 b:2 3"},
		{name: "one event twice", received: "1 2 2 3 b:1 b:2", duplicates: 1},
		{name: "the last event twice", received: "1 2 3 3 b:1 b:2", duplicates: 1},
		{name: "a repeated part", received: "1 2 1 b:1 2 b:2 3 b:1 b:2", duplicates: 4},
		{name: "everything three times", received: "1 2 3 b:1 b:2 1 2 3 1 2 3", duplicates: 6},
		{name: "a repetition that is interrupted by another one", received: "1 2 1 1 2 3 b:1 b:2", duplicates: 3},

		{name: "nothing", received: "", lost: 5},
		{name: "the first is lost", received: "2 3 b:1 b:2", lost: 1},
		{name: "one is lost, and the others are repeated", received: "1 3 1 3 b:1 b:2", duplicates: 2, lost: 1},
		{name: "the last is lost", received: "1 2 b:1 b:2", lost: 1},
		{name: "swapped", received: "1 3 2 b:1 b:2", reordered: 2},
		{name: "swapped, and repeated in order", received: "1 3 2 3 b:1 b:2", duplicates: 1, reordered: 1},
		{name: "the first arrives late", received: "2 1 2 3 b:1 b:2", duplicates: 1, reordered: 1},
		{name: "a late copy", received: "1 2 1 3 b:1 b:2", duplicates: 1, reordered: 1},
		{name: "an old event at the end", received: "1 2 3 2 b:1 b:2", duplicates: 1, reordered: 1},
		{name: "another id", received: "1@x 2 1@y 2 3 b:1 b:2", duplicates: 2, otherID: 1},
		{name: "the same id twice", received: "1@x 2@x 3 b:1 b:2", sharedID: 1},
		{name: "the id of another key", received: "1@x 2 3 b:1@x b:2", sharedID: 1},
		{name: "unknown changes", received: "1 2 4 3 b:1 b:2 c:1", unknown: 2},
	} {
		t.Run(test.name, func(t *testing.T) {
			var received []Delivery
			for text := range strings.FieldsSeq(test.received) {
				text, id, _ := strings.Cut(text, "@")
				key, change, found := strings.Cut(text, ":")
				if !found {
					key, change = "a", text
				}
				if id == "" {
					id = "id of " + key + change
				}
				received = append(received, Delivery{key, change, id})
			}
			c := Compare(map[string][]string{"a": {"1", "2", "3"}, "b": {"1", "2"}}, received)
			got := []int{len(c.Duplicates), len(c.Lost), len(c.Reordered), len(c.OtherID), len(c.SharedID), len(c.Unknown)}
			want := []int{test.duplicates, test.lost, test.reordered, test.otherID, test.sharedID, test.unknown}
			if fmt.Sprint(got) != fmt.Sprint(want) {
				t.Errorf("%v duplicates, lost, reordered, other ids, shared ids, unknown; want %v\n%+v", got, want, c)
			}
			bad := test.lost+test.reordered+test.otherID+test.sharedID+test.unknown > 0
			if err := c.Err(); (err != nil) != bad || c.Events != 5-test.lost {
				t.Errorf("%d events, error %v", c.Events, err)
			}
		})
	}
}
