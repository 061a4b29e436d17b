package contracts_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/lanternist/lanternist/schemas/contracts"
)

// TestShopKeepsItsContracts checks that every version of every type of the shop can be converted to every other.
func TestShopKeepsItsContracts(t *testing.T) {
	r := load(t)
	if _, err := r.Check(); err != nil {
		t.Error(err)
	}
	for _, typ := range r.Types() {
		for _, v := range typ.Versions {
			if err := typ.Gives(v.Number); err != nil {
				t.Error(err)
			}
		}
	}
}

// typeOf loads one type.
func typeOf(t *testing.T, files map[string]string, casts ...contracts.Cast) (*contracts.Registry, *contracts.Type) {
	t.Helper()
	fs := fstest.MapFS{}
	for name, text := range files {
		fs["item.added/"+name] = &fstest.MapFile{Data: []byte(text)}
	}
	r, err := contracts.Load(contracts.Config{Dir: "events", Files: fs, Casts: casts})
	if err != nil {
		t.Fatal(err)
	}
	added, err := r.Type("item.added")
	if err != nil {
		t.Fatal(err)
	}
	return r, added
}

const (
	withQty   = `{"type":"object","properties":{"qty":{"type":"integer","minimum":1}},"required":["qty"]}`
	withText  = "{\"type\":\"object\",\n\"properties\":{\n\"qty\":{\"type\":\"string\"}},\"required\":[\"qty\"]}"
	withUnits = `{"type":"object","properties":{"qty":{"type":"integer","minimum":1},"unit":{"enum":["kg","piece"]}},"required":["qty"]}`
)

// TestModes checks which versions must read each other in each mode.
func TestModes(t *testing.T) {
	for mode, want := range map[string]string{
		"none":                "",
		"backward":            "1→2 2→3",
		"forward":             "2→1 3→2",
		"full":                "1→2 2→1 2→3 3→2",
		"backward_transitive": "1→2 1→3 2→3",
		"forward_transitive":  "2→1 3→1 3→2",
		"full_transitive":     "1→2 2→1 1→3 3→1 2→3 3→2",
	} {
		_, typ := typeOf(t, map[string]string{"v1.json": withQty, "v2.json": withQty, "v3.json": withQty, "type.yaml": "compatibility: " + mode})
		var got []string
		for _, p := range typ.Pairs() {
			got = append(got, string(rune('0'+p[0]))+"→"+string(rune('0'+p[1])))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %v, want %s", mode, got, want)
		}
	}
}

// TestCheckShowsData checks that a change that breaks readers is refused with data that shows it, on the line of the
// newer schema. A cast can resolve this. A cast that does not is refused on its own line.
func TestCheckShowsData(t *testing.T) {
	for name, test := range map[string]struct {
		settings string
		want     string
	}{
		"refused":       {"", `events/item.added/v2.json:3: item.added v2 does not read v1: {"qty":1}: at '/qty': got number, want string; compatibility is backward`},
		"not asked for": {"compatibility: none", ""},
		"cast":          {`casts: [{from: 1, to: 2, set: {qty: string(data.qty)}}]`, ""},
		"bad cast":      {"compatibility: none\ncasts:\n- {from: 2, to: 1, set: {qty: int(data.qty)}}", "events/item.added/type.yaml:3: the cast does not work for all data: "},
		"other type":    {`casts: [{from: 1, to: 2, set: {qty: data.qty + 1}}]`, `does not read v1: {"qty":1} becomes {"qty":2}, and at '/qty': got number, want string`},
	} {
		t.Run(name, func(t *testing.T) {
			r, _ := typeOf(t, map[string]string{"v1.json": withQty, "v2.json": withText, "type.yaml": test.settings})
			_, err := r.Check()
			if test.want == "" && err != nil || test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want)) {
				t.Errorf("%v, want %s", err, test.want)
			}
		})
	}
}

// TestCastInGo checks that functions can take the place of expressions, and that chains go through both.
func TestCastInGo(t *testing.T) {
	r, typ := typeOf(t, map[string]string{"v1.json": withQty, "v2.json": withText, "v3.json": withText, "type.yaml": `casts: [{from: 2, to: 3, set: {qty: "'n' + data.qty"}}]`},
		contracts.Cast{Type: "item.added", From: 1, To: 2, Func: func(data json.RawMessage) (json.RawMessage, error) {
			var v struct{ Qty json.Number }
			if err := json.Unmarshal(data, &v); err != nil {
				return nil, err
			}
			return json.Marshal(map[string]string{"qty": v.Qty.String()})
		}})
	if _, err := r.Check(); err != nil {
		t.Error(err)
	}
	got, err := typ.Cast(json.RawMessage(`{"qty":5}`), 1, 3)
	if err != nil || string(got) != `{"qty":"n5"}` {
		t.Errorf("%s, %v", got, err)
	}
	if err := typ.Gives(3); err != nil {
		t.Error(err)
	}
	if err := typ.Gives(1); !errors.Is(err, contracts.ErrCast) || !strings.Contains(err.Error(), "{from: 2, to: 1}") {
		t.Errorf("texts are read as numbers: %v", err)
	}
}

// TestExpressions checks which expressions the leaves of a cast may have.
func TestExpressions(t *testing.T) {
	anything := `{"type":"object"}`
	for _, test := range []struct{ set, data, want string }{
		{`{a: data.b}`, `{"b":1.10}`, `{"b":1.10,"a":1.10}`},
		{`{a: data.b.c}`, `{"b":{}}`, `{"b":{}}`},
		{`{a: data}`, `{"b": 1.0}`, `{"b":1.0,"a":{"b": 1.0}}`},
		{`{b: data.a, a: data.b}`, `{"a":1,"b":2}`, `{"a":2,"b":1}`}, // both see the data as it was
		{`{a: {x: data.b, y: "'t'"}}`, `{"b":[1, 2]}`, `{"b":[1, 2],"a":{"x":[1, 2],"y":"t"}}`},
		{`{a: "has(data.b) ? data.b : 'none'"}`, `{}`, `{"a":"none"}`},
		{`{a: "data.?b.orValue(3)"}`, `{}`, `{"a":3}`},
		{`{a: "has(data.b) ? optional.of(data.b) : optional.none()"}`, `{"a":1}`, `{}`},
		{`{a: "data.l.map(x, x.n * 2)"}`, `{"l":[{"n":1},{"n":2}]}`, `{"l":[{"n":1},{"n":2}],"a":[2,4]}`},
		{`{a: null}`, `{}`, `{"a":null}`},
	} {
		_, typ := typeOf(t, map[string]string{"v1.json": anything, "v2.json": anything, "type.yaml": "casts:\n- from: 1\n  to: 2\n  set: " + test.set})
		got, err := typ.Cast(json.RawMessage(test.data), 1, 2)
		if err != nil || string(got) != test.want {
			t.Errorf("%s of %s: %s (%v), want %s", test.set, test.data, got, err, test.want)
		}
	}
	_, typ := typeOf(t, map[string]string{"v1.json": anything, "v2.json": anything, "type.yaml": "casts:\n- {from: 1, to: 2, set: {a: data.b + 1}}"})
	if _, err := typ.Cast(json.RawMessage(`{}`), 1, 2); !errors.Is(err, contracts.ErrCast) || !strings.Contains(err.Error(), "events/item.added/type.yaml:2: a: no such key") {
		t.Errorf("a missing member is calculated with: %v", err)
	}
}

// TestReading checks how a Reading explains that a version reads another one.
func TestReading(t *testing.T) {
	_, typ := typeOf(t, map[string]string{"v1.json": withQty, "v2.json": withUnits, "v3.json": strings.Replace(withUnits, `"type":"object"`, `"type":"object","not":{"required":["other"]}`, 1)})
	for _, test := range []struct {
		writer, reader int
		want           string
	}{
		{1, 2, "item.added v2 reads v1, by structure"},
		{2, 1, "item.added v1 reads v2, by structure"},
		{2, 3, "instances, but the structure does not prove it (not, if or a dynamic reference)"},
	} {
		if got := typ.Read(test.writer, test.reader); !got.Reads || !strings.Contains(got.String(), test.want) {
			t.Errorf("%v, want %s", got, test.want)
		}
	}
}

func TestCastThatContainsItself(t *testing.T) {
	_, err := contracts.Load(contracts.Config{Dir: "events", Files: fstest.MapFS{
		"item.added/v1.json": {Data: []byte(withQty)}, "item.added/v2.json": {Data: []byte(withQty)},
		"item.added/type.yaml": {Data: []byte("casts:\n- {from: 1, to: 2, set: &a {qty: *a}}")},
	}})
	if want := "events/item.added/type.yaml:2: YAML: the alias *a contains itself"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %s", err, want)
	}
}

func TestCheckNamesNoPlaceForTheRoot(t *testing.T) {
	r, _ := typeOf(t, map[string]string{"v1.json": withQty, "v2.json": `{"type": "object", "required": ["sku"], "examples": [{}]}`})
	_, err := r.Check()
	for _, want := range []string{"its schema: missing property 'sku'", "}: missing property 'sku'"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}
