package main

import (
	"strings"
	"testing"
)

func TestCompareMeaning(t *testing.T) {
	want := []document{{"1", `{"at": "2026-01-01T00:00:00+00:00", "items": [{"price": 1.50}, {"price": 2}]}`}}
	const same = `{"_meta":{},"items":[{"price":2.0},{"price":1.5}],"at":"2026-01-01T00:00:00.000000Z"}`
	edited := func(old, text string) held { return held{"1": []byte(strings.Replace(same, old, text, 1))} }
	for name, c := range map[string]struct {
		have held
		want string
	}{
		"another form":   {held{"1": []byte(same)}, ""},
		"missing":        {held{}, "document 1 is missing"},
		"extra":          {held{"1": []byte(same), "2": []byte(same)}, "has 2 documents, want 1"},
		"another number": {edited("1.5", "1.51"), "document 1 is {"},
		"number as text": {edited("1.5", `"1.5"`), "document 1 is {"},
		"another time":   {edited("000Z", "001Z"), "document 1 is {"},
		"element twice":  {edited("[", `[{"price":2},`), "document 1 is {"},
		"extra member":   {edited("_meta", "meta"), "document 1 is {"},
		"not JSON":       {edited("{", ""), "document 1: "},
	} {
		if err := compareMeaning(want, c.have); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}
