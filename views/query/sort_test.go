package query

import (
	"errors"
	"reflect"
	"strings"
	"testing"
)

func TestParseSort(t *testing.T) {
	got, err := ParseSort(" -placed_at, id ,_score")
	want := []Sort{{Field: "placed_at", Descending: true}, {Field: "id"}, {Field: "_score"}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
	for _, text := range []string{",", "a,,b", "-", strings.Repeat("a,", 8) + "a"} {
		if _, err := ParseSort(text); !errors.Is(err, ErrBadQuery) {
			t.Errorf("%q: %v", text, err)
		}
	}
}
