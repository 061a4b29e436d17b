package pattern

import (
	"slices"
	"strings"
	"testing"
)

func TestExplain(t *testing.T) {
	for _, c := range []struct {
		pattern, event string
		want           []Mismatch
	}{
		{`{"detail-type":["order.placed"],"detail":{"total":[{"numeric":[">=",100]}],"country":["DE","AT"]}}`,
			`{"detail-type":"order.placed","detail":{"total":42,"country":"FR"}}`,
			[]Mismatch{{"detail.total", "a number >= 100", "42"}, {"detail.country", `"DE" or "AT"`, `"FR"`}}},
		{`{"a":[{"exists":true}],"b":[{"exists":false}],"c":["x"]}`, `{"a":{"x":1},"b":[null],"c":[]}`,
			[]Mismatch{{"a", "any value", "an object"}, {"b", "no value", "null"}, {"c", `"x"`, "an empty list"}}},
		{`{"detail":{"$or":[{"a":[1]},{"b":[1]}]}}`, `{"detail":{"a":2}}`,
			[]Mismatch{{"detail.$or[0].a", "1", "2"}, {"detail.$or[1].b", "1", "no value"}}},
		{`{"lines":{"sku":["A"],"qty":[1]},"x":[1]}`, `{"x":1,"lines":[{"sku":"A","qty":2},{"sku":"B","qty":1}]}`,
			[]Mismatch{{"lines", "lines.qty and lines.sku in the same element", "matches in different elements"}}},
		{`{"x":[1]}`, `{"x":[2,3,4,5,6,7,8]}`, []Mismatch{{"x", "1", "2, 3, 4, 5, 6, 2 more"}}},
		{`{"x":["<a>"]}`, `{"x":"` + strings.Repeat("ä", 50) + `"}`,
			[]Mismatch{{"x", `"<a>"`, `"` + strings.Repeat("ä", 39) + `…`}}},
		{`{"x":[1]}`, `[{"x":1}]`, []Mismatch{{"", "an object", "a list"}}},
		{`{"x":[1]}`, `{"x":1}`, nil},
	} {
		if got := compileText(t, c.pattern).Explain(decode(t, c.event)); !slices.Equal(got, c.want) {
			t.Errorf("%s and %s:\n%q, want\n%q", c.pattern, c.event, got, c.want)
		}
	}
}

func TestImpossible(t *testing.T) {
	for pattern, want := range map[string]string{
		`{"x":["a"],"y":[1],"x":["b"]}`: "x: this list has no effect, because a later one for the same field replaces it",
		`{"$or":[{"x":["a"]},{"y":[1]}],"x":["b"]}`: "$or[0].x: this list has no effect, because a later one for the " +
			"same field replaces it",
		`{"x":[{"exists":true}],"x.y":["a"]}`:           "x: the field must be a value here, but an object for x.y; remove one of them",
		`{"x":[{"exists":false}],"x.y":["a"]}`:          "", // true of {"x": {"y": "a"}}
		`{"x":["a"],"x.y":[{"exists":false}]}`:          "",
		`{"x":["a"],"$or":[{"x.y":["a"]},{"z":["a"]}]}`: "",
		`{"x":{"numeric":[">",9]}}`: "x.numeric: this is a field with the name of an operator; for the operator, write a " +
			`list: {"x": [{"numeric": […]}]}`,
		`{"x":["a"],"xy":["a"]}`:                                "",
		`{"x":["a"],"$or":[{"x":["b"]},{"y":["a"]}],"z":["a"]}`: "",
	} {
		if got := strings.Join(compileText(t, pattern).Impossible(), "\n"); got != want {
			t.Errorf("%s: %q, want %q", pattern, got, want)
		}
	}
}
