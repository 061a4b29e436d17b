package pattern

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

func TestMatchDetails(t *testing.T) {
	for _, c := range []struct {
		pattern, event string
		want           bool
	}{
		// The first field below a list chooses the element, and "discount" comes before "sku" and "qty".
		{`{"l":{"qty":[1],"sku":[{"exists":false}]}}`, `{"l":[{"qty":1},{"sku":"A"}]}`, true},
		{`{"l":{"discount":[{"exists":false}],"qty":[1]}}`, `{"l":[{"qty":1},{"discount":1}]}`, false},
		// A field that is written in two ways has both values, and its lists are one.
		{`{"a.b":[1]}`, `{"a.b":2,"a":{"b":1}}`, true},
		{`{"a":{"b":{"c":[1],"d":[2]}}}`, `{"a.b":[{"c":1}],"a":{"b":[{"c":3,"d":2}]}}`, false},
		{`{"a":{"b":{"c":[1],"d":[2]}}}`, `{"a.b":[{"c":3}],"a":{"b":[{"c":1,"d":2}]}}`, true},
		{`{"":["a"]}`, `{"":"a"}`, true},
		{`{"a.":["a"]}`, `{"a":{"":"a"}}`, true},
		{`{"x":[1e400]}`, `{"x":10e399}`, true},
		{`{"x":[{"numeric":["<",1e-400]}]}`, `{"x":1e-99999999999999999999}`, true},
		{`{"x":[{"numeric":[">",1e999999]}]}`, `{"x":1e99999999999999999999}`, true},
		{`{"x":[{"wildcard":"a*a"}]}`, `{"x":"a"}`, false},
		{`{"x":[{"wildcard":"*ab*abc*c"}]}`, `{"x":"xabcabcxc"}`, true},
		{`{"x":[{"wildcard":"*ab*abc*c"}]}`, `{"x":"ababc"}`, false},
		{`{"x":[{"equals-ignore-case":"Straße"}]}`, `{"x":["STRASSE"]}`, true},
		{`{"x":[{"suffix":{"equals-ignore-case":"maß"}}]}`, `{"x":["Übermass"]}`, false},
		{`{"x":[{"equals-ignore-case":"😀"}]}`, `{"x":["😀"]}`, true},
		{`{"$or":[{"x":["q"]},{"x":["q","y"]}]}`, `{"x":"y"}`, true},
		{`{"x":["q"],"x.y":[{"exists":false}]}`, `{"x":["q",["q"],{"y":1}]}`, false},
		{`{"x":[{"exactly":"10.0.0.1"}]}`, `{"x":"10.0.0.1"}`, true},
		{`{"x":[{"cidr":"10.0.0.0/8"}]}`, `{"x":"10.0.0.1%eth0"}`, false},
	} {
		if got := compileText(t, c.pattern).Match(decode(t, c.event)); got != c.want {
			t.Errorf("%s and %s: %t", c.pattern, c.event, got)
		}
	}
}

// Events that encoding/json does not produce have values that equal nothing.
func TestMatchOtherTypes(t *testing.T) {
	p := compileText(t, `{"x":[1, "1", null, true, {"numeric":["<",9]}, {"prefix":""}]}`)
	other := compileText(t, `{"x":[{"anything-but":1}]}`)
	for _, v := range []any{1, 1.0, math.NaN(), json.Number(""), json.Number("x"), []byte("1"), struct{}{}, map[int]int{}, func() {}} {
		if p.Match(map[string]any{"x": v}) {
			t.Errorf("%T %v matches", v, v)
		}
		if !other.Match(map[string]any{"x": v}) {
			t.Errorf("%T %v is not anything but 1", v, v)
		}
		p.Explain(map[string]any{"x": v})
	}
	for _, event := range []any{nil, "x", []any{}, json.Number("1")} {
		if p.Match(event) || len(p.Explain(event)) != 1 {
			t.Errorf("%v matches", event)
		}
	}
}

// Each of these would take years if Match tried all ways to match.
func TestCostIsBounded(t *testing.T) {
	elements := func(n int, names ...string) []any {
		list := make([]any, n)
		for i := range list {
			list[i] = map[string]any{names[i%len(names)]: json.Number("1"), "i": json.Number(fmt.Sprint(i % 5))}
		}
		return list
	}
	event := map[string]any{"text": strings.Repeat("a", 1<<20)}
	var siblings, alternatives []string
	for i := range 20 {
		name := fmt.Sprintf("l%02d", i)
		event[name] = elements(10_000, "a", "b", "c", "d")
		siblings = append(siblings, fmt.Sprintf(`%q:{"a":[1],"i":[0]}`, name))
		alternatives = append(alternatives, fmt.Sprintf(`{%q:{"a":[1],"b":[1]}}`, name))
	}
	var deep any = map[string]any{"x": "a"}
	for range 10_000 {
		deep = []any{"a", deep}
	}
	event["deep"] = deep

	or := `{"$or":[` + strings.Join(alternatives[:10], ",") + `]}`
	for name, pattern := range map[string]string{
		"wildcard":           `{"text":[{"wildcard":"` + strings.Repeat("*a", 200) + `*b*a"}]}`,
		"lists side by side": `{` + strings.Join(siblings, ",") + `,"z":[1]}`,
		"lists in lists":     `{"deep":["a"],"deep.x":["b",{"exists":false}]}`,
		"alternatives":       `{"$or":[` + or + `,` + or + `,` + or + `],"l19":{"a":[1],"b":[1]}}`,
	} {
		p := compileText(t, pattern)
		if p.Match(event) {
			t.Errorf("%s: the event matches", name)
		}
		if len(p.Explain(event)) == 0 {
			t.Errorf("%s: no mismatch", name)
		}
	}
}

func TestNumbersAreExact(t *testing.T) {
	r := random{rand.New(rand.NewPCG(testplan.Seed(t), 0))}
	number := func() json.Number {
		text := pick(r, "", "-") + pick(r, "0", "1", "10", "120", "9007199254740993", "7")
		if r.oneIn(2) {
			text += pick(r, ".0", ".10", ".001", ".5")
		}
		if r.oneIn(2) {
			text += pick(r, "e0", "E+2", "e-3", "e12")
		}
		return json.Number(text)
	}
	for range 10_000 {
		a, b := number(), number()
		x, okX := parseDecimal(string(a))
		y, okY := parseDecimal(string(b))
		if want := rational(a).Cmp(rational(b)); !okX || !okY || x.compare(y) != want || (x == y) != (want == 0) {
			t.Fatalf("%s and %s: %d, want %d", a, b, x.compare(y), want)
		}
	}
	for _, text := range []string{"", "-", "+1", ".5", "1.", "1e", "1e+", "0x10", "1_000", " 1", "NaN", "1e1e1", "1.5.5"} {
		if _, ok := parseDecimal(text); ok {
			t.Errorf("%q is a number", text)
		}
	}
}

func FuzzPattern(f *testing.F) {
	f.Add(`{"a":[1,"x",null,{"prefix":"a"}],"$or":[{"b.c":[{"numeric":[">",1]}]},{"d":[{"exists":false}]}]}`, `{"a":[1,{"b":2}]}`)
	f.Add(`{"a":[{"anything-but":{"wildcard":["a*","*\\*"]}},{"cidr":"10.0.0.0/8"}]}`, `{"a":["10.0.0.1","b"]}`)
	f.Add(`{"l":{"a":["x"],"b":[{"suffix":{"equals-ignore-case":"Ä"}}]}}`, `{"l":[{"a":"x"},{"b":"ä"}]}`)
	f.Fuzz(func(t *testing.T, pattern, event string) {
		p, err := Compile([]byte(pattern))
		if err != nil {
			return
		}
		var tree, e any
		for text, v := range map[string]*any{pattern: &tree, event: &e} {
			d := json.NewDecoder(strings.NewReader(text))
			d.UseNumber()
			if d.Decode(v) != nil {
				return
			}
		}
		if matches := p.Match(e); matches != (len(p.Explain(e)) == 0) {
			t.Errorf("Match is %t, and Explain says otherwise", matches)
		}
		p.Impossible()
		if len(p.Paths()) == 0 {
			t.Error("no paths")
		}
		if _, err := FromValue(tree); err != nil {
			t.Errorf("FromValue refuses what Compile accepts: %v", err)
		}
	})
}

func BenchmarkMatch(b *testing.B) {
	order := decode(b, `{"source":"shop","detail-type":"order.placed","time":"2026-12-24T02:00:00Z","detail":{"id":42,
		"total":199.90,"country":"FR","customer":{"id":7,"email":"a@example.com"},"lines":[
		{"sku":"A","qty":1},{"sku":"B","qty":2},{"sku":"C","qty":3},{"sku":"D","qty":4}]}}`)
	for name, pattern := range map[string]string{
		"type":  `{"detail-type":["order.placed"]}`,
		"row":   `{"detail-type":["order.placed"],"detail":{"total":[{"numeric":[">=",100]}],"country":[{"anything-but":["DE"]}]}}`,
		"lines": `{"detail-type":["order.placed"],"detail":{"lines":{"sku":["D"],"qty":[{"numeric":[">",3]}]}}}`,
	} {
		b.Run(name, func(b *testing.B) {
			p := compileText(b, pattern)
			b.ReportAllocs()
			for b.Loop() {
				if !p.Match(order) {
					b.Fatal("the event does not match")
				}
			}
		})
	}
}

func BenchmarkCompile(b *testing.B) {
	text := []byte(`{"detail-type":["order.placed"],"detail":{"total":[{"numeric":[">=",100]}],"country":[{"anything-but":["DE"]}]}}`)
	b.ReportAllocs()
	for b.Loop() {
		if _, err := Compile(text); err != nil {
			b.Fatal(err)
		}
	}
}
