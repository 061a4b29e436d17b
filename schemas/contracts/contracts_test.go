package contracts_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/schemas/contracts"
)

// load reads the shop's types.
func load(t testing.TB) *contracts.Registry {
	t.Helper()
	r, err := contracts.Load(contracts.Config{Dir: "events", Files: shop.Events()})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// TestCast checks that data can be cast to any other version, and keeps its content to the last digit.
func TestCast(t *testing.T) {
	placed := orderPlaced(t)
	versions := []string{
		`{"order_id":9007199254740993,"customer_id":7,"total":12345678901234567.10,"note":"a \"b\""}`,
		`{"order_id":9007199254740993,"customer_id":7,"total":12345678901234567.10,"note":"a \"b\"","currency":"EUR"}`,
		`{"order_id":9007199254740993,"total":{"amount":12345678901234567.10,"currency":"EUR"},"note":"a \"b\"","customer":{"id":7}}`,
	}
	for from := range versions {
		for to, want := range versions {
			got, err := placed.Cast(json.RawMessage(versions[from]), from+1, to+1)
			if err != nil {
				t.Fatal(err)
			}
			if err := placed.Versions[to].Validate(got); err != nil {
				t.Error(err)
			}
			if !sameMembers(string(got), want) {
				t.Errorf("from %d to %d:\n%s\nwant\n%s", from+1, to+1, got, want)
			}
		}
	}
	if _, err := placed.Cast(json.RawMessage(`[1]`), 1, 2); !errors.Is(err, contracts.ErrCast) {
		t.Errorf("a list is cast: %v", err)
	}
}

// orderPlaced returns the shop's type with three versions.
func orderPlaced(t testing.TB) *contracts.Type {
	t.Helper()
	placed, err := load(t).Type("order.placed")
	if err != nil {
		t.Fatal(err)
	}
	return placed
}

// sameMembers compares objects whose members may be in another order, each with its text.
func sameMembers(a, b string) bool {
	var x, y map[string]json.RawMessage
	if json.Unmarshal([]byte(a), &x) != nil || json.Unmarshal([]byte(b), &y) != nil || len(x) != len(y) {
		return false
	}
	for name, value := range x {
		if string(y[name]) != string(value) {
			return false
		}
	}
	return true
}

func TestValidate(t *testing.T) {
	v1 := orderPlaced(t).Versions[0]
	for data, want := range map[string]string{
		`{"order_id":1,"customer_id":2,"total":3.5}`:            "",
		`{"order_id":1,"customer_id":2,"total":3,"unknown":[]}`: "", // readers ignore unknown members
		`{"order_id":"1","total":-1}`:                           "missing property 'customer_id'",
		`{"order_id":"1","customer_id":2,"total":-1}`:           "at '/order_id': got string, want integer",
		`{"order_id":1,"customer_id":2,"total":1e2000000000}`:   "out of range",
		`{"order_id":1`: "unexpected EOF",
		``:              "EOF",
		`null`:          "got null, want object",
	} {
		err := v1.Validate(json.RawMessage(data))
		switch {
		case want == "" && err != nil:
			t.Errorf("%s: %v", data, err)
		case want != "" && (!errors.Is(err, contracts.ErrInvalid) || !strings.Contains(err.Error(), want)):
			t.Errorf("%s: %v, want %s", data, err, want)
		}
	}
}

// TestLoadProblems: every mistake of every file is reported at once, with its place and the word that was likely meant.
func TestLoadProblems(t *testing.T) {
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"loose.json":               `{}`,
		"rules.yaml":               `rules: of others`,
		"empty.made/README.md":     ``,
		"hole.made/v1.json":        `{}`,
		"hole.made/v3.json":        `{}`,
		"order.ship/v1.json":       `{}`,
		"Order.shipped/v1.json":    `{}`,
		"odd.kept/v1.json":         `{}`,
		"odd/v1.json":              `{}`,
		"odd/type.yaml":            `naming_exception: it is another's`,
		"syntax.broken/v1.json":    "{\n  \"type\": \"object\",\n}",
		"syntax.cut/v1.json":       "{\n  \"type\": [",
		"keyword.misspelt/v1.json": "{\n  \"type\": \"object\",\n  \"properties\": {\n    \"a\": {\"minimun\": 1}\n  },\n  \"x-ours\": 1\n}",
		"type.misspelt/v1.json":    "{\n  \"properties\": {\n    \"a\": {\n      \"type\": \"integr\"\n}}}",
		"twice.said/v1.json":       "{\n  \"type\": \"object\",\n  \"type\": \"array\"\n}",
		"draft.chosen/v1.json":     "{\"$schema\": \"http://json-schema.org/draft-07/schema#\"}",
		"other.referred/v1.json":   "{\n  \"properties\": {\n    \"a\": {\"$ref\": \"../money.json\"}}}",
		"this.referred/v1.json":    "{\n  \"properties\": {\n    \"a\": {\"$ref\": \"#/$defs/none\"}}}",
		"type.read/v1.json":        `{"properties": {"total": {"type": "number"}, "customer": {"properties": {"id": {}}}}}`,
		"type.read/v2.json":        `{"properties": {"amount": {"type": "number"}}}`,
		"type.read/type.yaml": "dscription: x\ncompatibility: backwards\ndeprecated: {7: old}\ncasts:\n- {from: 1, to: 2, set: {amuont: data.total, amount: data.totl}}\n" +
			"- {from: 2, to: 1, set: {total: EUR}, drop: [amont]}\n- {from: 1, to: 3}\n- {from: 2}\n- {from: 1, to: 2, set: {amount: data.customer.idd + 1}}\n- {from: 2, to: 1}",
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	_, err := contracts.Load(contracts.Config{Dir: "events", Files: files, Casts: []contracts.Cast{{Type: "no.made", From: 1, To: 2}}})
	var problems contracts.Problems
	if !errors.As(err, &problems) {
		t.Fatal(err)
	}
	got := err.Error()
	for _, want := range []string{
		"events/loose.json: a schema must be in the folder of its type",
		"events/empty.made: the type has no version",
		"events/hole.made: v2.json is missing",
		`events/order.ship: "ship" is not in the past tense (did you mean "order.shipped"?)`,
		`events/Order.shipped: "Order" cannot be part of an event type's name`,
		"events/syntax.broken/v1.json:2: JSON: ",
		"events/syntax.cut/v1.json:2: JSON: the file ends too early",
		`events/keyword.misspelt/v1.json:4: JSON Schema knows no keyword "minimun" and would ignore it (did you mean "minimum"?)`,
		"events/type.misspelt/v1.json:4: invalid JSON Schema: ",
		"events/twice.said/v1.json:3: /type is set twice",
		"events/draft.chosen/v1.json:1: $schema is ",
		"events/other.referred/v1.json:3: $ref refers to another file",
		"events/this.referred/v1.json:3: ",
		`events/type.read/type.yaml:1: unknown key "dscription" (did you mean "description"?)`,
		`events/type.read/type.yaml:2: compatibility is "backwards" (did you mean "backward"?)`,
		"events/type.read/type.yaml:3: deprecated: version 7 of type.read is not declared",
		`events/type.read/type.yaml:5: type.read v2 has no member "amuont" (did you mean "amount"?)`,
		`events/type.read/type.yaml:5: amount: type.read v1 has no member "totl" (did you mean "total"?)`,
		`events/type.read/type.yaml:6: total: CEL, column 1: undeclared reference to 'EUR'; put quotes around text: "'EUR'"`,
		`events/type.read/type.yaml:6: drop: type.read v2 has no member "amont" (did you mean "amount"?)`,
		"events/type.read/type.yaml:7: cast: version 3 of type.read is not declared",
		"events/type.read/type.yaml:8: a cast needs from and to",
		`events/type.read/type.yaml:9: amount: type.read v1 has no member "idd" (did you mean "id"?)`,
		"events/type.read/type.yaml:10: the cast changes nothing",
		`events: a cast in Go is for type "no.made"`,
	} {
		if !strings.Contains(got, want) {
			t.Errorf("missing: %s", want)
		}
	}
	for _, not := range []string{"odd", "rules.yaml", "x-ours"} {
		if strings.Contains(got, not) {
			t.Errorf("%s is a problem", not)
		}
	}
	if len(problems) != 25 || t.Failed() {
		t.Errorf("%d problems:\n%s", len(problems), got)
	}
}

func TestLoadSkipsAByteOrderMarkAndListsTheTypes(t *testing.T) {
	files := fstest.MapFS{"order.placed/v1.json": {Data: []byte("\ufeff" + `{"type": "OBJECT"}`)}}
	_, err := contracts.Load(contracts.Config{Dir: "events", Files: files})
	if err == nil || !strings.Contains(err.Error(), "'object', 'string'") || strings.Contains(err.Error(), "want array") {
		t.Errorf("got %v", err)
	}
}
