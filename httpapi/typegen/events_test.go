package typegen

import (
	"bytes"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

func TestEventTypes(t *testing.T) {
	joined := []Field{{Name: "removed", Type: Type{Kind: Object}}}
	m := Model{Views: []View{{Name: "orders", Fields: joined, Consumed: true}, {Name: "other"}}}
	for text, wants := range map[string][]string{
		string(TypeScript(m)): {
			"OrdersStored {\n  id: string;\n  version: string;\n  document: Orders;\n}",
			"OrdersRemoved_2 {\n  id: string;\n  version: string;\n}",
		},
		string(Python(m)): {
			"OrdersStored(typing.TypedDict):\n    id: str\n    version: str\n    document: Orders\n",
			"OrdersRemoved_2(typing.TypedDict):\n    id: str\n    version: str\n",
		},
	} {
		if !strings.Contains(text, wants[0]) || !strings.Contains(text, wants[1]) || strings.Contains(text, "OtherStored") {
			t.Errorf("want only the events %q in:\n%s", wants, text)
		}
	}
}

func TestJSONSchema(t *testing.T) {
	if len(schemaKinds) != int(Object) {
		t.Error("a kind has no schema")
	}
	for _, c := range []struct {
		typ            Type
		valid, invalid string // values, separated by spaces
	}{
		{Type{Kind: String, Null: true}, `"a" null`, `1`},
		{Type{Kind: String}, `""`, `null`},
		{Type{Kind: BigInt}, `9223372036854775807`, `1.5 "1"`},
		{Type{Kind: Float}, `1 1e300 "-Infinity"`, `"1"`},
		{Type{Kind: ShortDecimal}, `1.50 "NaN"`, `"Infinity"`},
		{Type{Kind: Decimal}, `1.5 "-1.5" "Infinity"`, `"a"`},
		{Type{Kind: JSON}, `null {} [1]`, ``},
		{Type{Kind: Point}, `[1,2] "(NaN,1)"`, `["a"]`},
		{Type{Kind: HStore}, `{"a":null,"b":"c"}`, `{"a":1}`},
		{Type{Kind: Geometry}, `{"type":"Point"} "01"`, `{}`},
		{Type{Kind: List, Elem: &Type{Kind: Int}}, `[] [1]`, `[null] [[1]]`},
		{Type{Kind: Array, Elem: &Type{Kind: Int}}, `[1,null] [[1]]`, `["a"] 1`},
		{Type{Kind: Object, Null: true, Fields: []Field{{Name: "a"}, {Name: "b", Optional: true}}}, `null {"a":"","new":1}`, `{"b":""}`},
	} {
		text, err := JSONSchema("title", []Field{{Name: "f", Type: c.typ}})
		if err != nil {
			t.Fatal(err)
		}
		compiler := jsonschema.NewCompiler()
		if err := compiler.AddResource("schema.json", decode(t, text)); err != nil {
			t.Fatal(err)
		}
		compiled := compiler.MustCompile("schema.json")
		for values, want := range map[string]bool{c.valid: true, c.invalid: false} {
			for value := range strings.FieldsSeq(values) {
				if err := compiled.Validate(decode(t, []byte(`{"f":`+value+`}`))); (err == nil) != want {
					t.Errorf("%s with %s: error %v, want valid %t", value, text, err, want)
				}
			}
		}
	}
}

func decode(t *testing.T, text []byte) any {
	t.Helper()
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return value
}
