package contracts_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"testing/fstest"

	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/test/testplan"
)

// node is a schema that the test understands by itself: it writes it as JSON Schema, changes it, and makes data for it.
type node struct {
	kind      string // object, array, string, integer, number, boolean, enum
	nullable  bool
	members   map[string]*node
	required  map[string]bool
	closed    bool // additionalProperties: false
	items     *node
	values    []string
	low, high int // of numbers, of lengths of strings and arrays
	style     int // of several ways to write the same
}

func randomNode(rng *rand.Rand, depth int) *node {
	kinds := []string{"string", "integer", "number", "boolean", "enum", "object", "array"}
	if depth > 2 {
		kinds = kinds[:5]
	}
	n := &node{kind: kinds[rng.IntN(len(kinds))], nullable: rng.IntN(4) == 0, low: rng.IntN(4), high: 4 + rng.IntN(6), style: rng.IntN(4)}
	switch n.kind {
	case "enum":
		n.values = []string{"a", "b", "c", "d", "e"}[:1+rng.IntN(5)]
	case "object":
		n.members, n.required, n.closed = map[string]*node{}, map[string]bool{}, rng.IntN(4) == 0
		for i := range 1 + rng.IntN(4) {
			name := fmt.Sprint("m", i)
			n.members[name], n.required[name] = randomNode(rng, depth+1), rng.IntN(2) == 0
		}
	case "array":
		n.items = randomNode(rng, depth+1)
	}
	return n
}

// changed returns n with one thing changed, in itself or below.
func (n *node) changed(rng *rand.Rand) *node {
	c := *n
	if len(n.members) > 0 {
		c.members, c.required = maps.Clone(n.members), maps.Clone(n.required)
		name := slices.Sorted(maps.Keys(n.members))[rng.IntN(len(n.members))]
		switch rng.IntN(8) {
		case 0:
			c.required[name] = !c.required[name]
		case 1:
			added := fmt.Sprint("n", rng.IntN(9))
			c.members[added], c.required[added] = randomNode(rng, 2), rng.IntN(3) == 0
		case 2:
			if len(c.members) > 1 {
				delete(c.members, name)
				delete(c.required, name)
			}
		case 3:
			c.closed = !c.closed
		default:
			c.members[name] = c.members[name].changed(rng)
		}
		return &c
	}
	switch rng.IntN(6) {
	case 0:
		c.nullable = !n.nullable
	case 1:
		c.style = rng.IntN(4)
	case 2:
		c.low = min(max(0, n.low-1+rng.IntN(3)), n.high)
	case 3:
		c.high = max(n.low+1, n.high-1+rng.IntN(3))
	case 4:
		switch n.kind {
		case "integer":
			c.kind = "number"
		case "number":
			c.kind = "integer"
		case "enum":
			c.values = []string{"a", "b", "c", "d", "e"}[:1+rng.IntN(5)]
		case "array":
			c.items = n.items.changed(rng)
		}
	default:
		c = *randomNode(rng, 3)
	}
	return &c
}

// schema writes n as JSON Schema, in one of several ways.
func (n *node) schema() map[string]any {
	s := map[string]any{"type": n.kind}
	switch n.kind {
	case "enum":
		s = map[string]any{"enum": n.values}
	case "object":
		properties, required := map[string]any{}, []string{}
		for name, member := range n.members {
			properties[name] = member.schema()
			if n.required[name] {
				required = append(required, name)
			}
		}
		slices.Sort(required)
		s["properties"], s["required"] = properties, required
		switch {
		case n.closed:
			s["additionalProperties"] = false
		case n.style == 3:
			s = map[string]any{"allOf": []any{map[string]any{"type": "object", "properties": properties}, map[string]any{"required": required}}}
		}
	case "array":
		s["items"], s["minItems"], s["maxItems"] = n.items.schema(), n.low, n.high
	case "string":
		s["minLength"], s["maxLength"] = n.low, n.high
		if n.style == 3 {
			s["not"] = map[string]any{"const": "zz"}
		}
	case "integer", "number":
		s["minimum"], s["maximum"] = n.low, n.high
	}
	if !n.nullable {
		return s
	}
	null := map[string]any{"type": "null"}
	switch n.style {
	case 0:
		return map[string]any{"anyOf": []any{s, null}}
	case 1:
		return map[string]any{"oneOf": []any{null, s}}
	case 2:
		return map[string]any{"if": map[string]any{"type": "null"}, "else": s}
	}
	return map[string]any{"anyOf": []any{null, map[string]any{"allOf": []any{s}}}}
}

// value makes data for n.
func (n *node) value(rng *rand.Rand) any {
	if n.nullable && rng.IntN(4) == 0 {
		return nil
	}
	number := n.low + rng.IntN(n.high-n.low+1)
	switch n.kind {
	case "object":
		o := map[string]any{}
		for _, name := range slices.Sorted(maps.Keys(n.members)) {
			if n.required[name] || rng.IntN(2) == 0 {
				o[name] = n.members[name].value(rng)
			}
		}
		return o
	case "array":
		list := make([]any, number)
		for i := range list {
			list[i] = n.items.value(rng)
		}
		return list
	case "string":
		return string([]rune("xyäz0123456789")[:number])
	case "enum":
		return n.values[rng.IntN(len(n.values))]
	case "boolean":
		return rng.IntN(2) == 0
	case "number":
		if number < n.high && rng.IntN(2) == 0 {
			return float64(number) + 0.25
		}
	}
	return number
}

// randomTypes returns a registry of types with five versions each, and the test's own model of each version. One thing
// or a few change from version to version.
func randomTypes(t *testing.T, seed uint64, count int) (*contracts.Registry, map[string][]*node) {
	t.Helper()
	files, nodes := fstest.MapFS{}, map[string][]*node{}
	for i := range count {
		rng := rand.New(rand.NewPCG(seed, uint64(i)))
		name := fmt.Sprintf("thing%d.changed", i)
		n := randomNode(rng, 0)
		for n.kind != "object" {
			n = randomNode(rng, 0)
		}
		for version := 1; version <= 5; version++ {
			text, err := json.Marshal(n.schema())
			if err != nil {
				t.Fatal(err)
			}
			files[fmt.Sprintf("%s/v%d.json", name, version)] = &fstest.MapFile{Data: text}
			nodes[name] = append(nodes[name], n)
			for range 1 + rng.IntN(2) {
				n = n.changed(rng)
			}
		}
	}
	r, err := contracts.Load(contracts.Config{Dir: "events", Files: files})
	if err != nil {
		t.Fatal(err)
	}
	return r, nodes
}

// TestRandomTypes checks 200 types with five versions each. Data that the test makes by itself must confirm every
// change that is accepted. For every change that is refused, there must be data that the writer's version allows and
// the reader's refuses. LANTERNIST_CONTRACT_TYPES sets the number of types.
func TestRandomTypes(t *testing.T) {
	count, seed := 200, testplan.Seed(t)
	if testing.Short() {
		count = 20
	}
	count = fromEnv(t, "LANTERNIST_CONTRACT_TYPES", count)
	r, nodes := randomTypes(t, seed, count)
	proved, held, refused := 0, 0, 0
	for _, typ := range r.Types() {
		rng := rand.New(rand.NewPCG(seed, 7))
		for older := 1; older < 5; older++ {
			for _, pair := range [][2]int{{older, older + 1}, {older + 1, older}} {
				writer, reader := typ.Versions[pair[0]-1], typ.Versions[pair[1]-1]
				reading := typ.Read(pair[0], pair[1])
				switch {
				case !reading.Reads:
					refused++
					if err := writer.Validate(reading.Refused); err != nil {
						t.Errorf("%v: nobody writes that: %v", reading, err)
					}
					if reader.Validate(reading.Refused) == nil {
						t.Errorf("%v: it does", reading)
					}
					continue
				case reading.Proved:
					proved++
				default:
					held++
				}
				for range 50 {
					data, err := json.Marshal(nodes[typ.Name][pair[0]-1].value(rng))
					if err != nil {
						t.Fatal(err)
					}
					if err := writer.Validate(data); err != nil {
						t.Fatalf("%s: %v: the test makes wrong data: %v", data, writer, err)
					}
					if err := reader.Validate(data); err != nil {
						t.Errorf("%v: not %s: %v\n%s\n%s", reading, data, err, writer.Schema, reader.Schema)
						break
					}
				}
			}
		}
	}
	t.Logf("accepted: %d by structure, %d by instances; refused: %d", proved, held, refused)
	if count >= 100 && (proved < count || held < count/10 || refused < count) {
		t.Error("the changes are too much alike to say anything")
	}
}

func fromEnv(t *testing.T, name string, otherwise int) int {
	t.Helper()
	text, ok := os.LookupEnv(name)
	if !ok {
		return otherwise
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}
