package rules

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/views"
)

// The parts of random documents. Their shapes need not fit the view, as in a generation of another definition.
var (
	modelNames   = [][]string{{`"id"`, `"\u0069d"`}, {`"text"`}, {`"flag"`}, {`"a"`, `"\u0061"`}, {`"a.id"`}, {`"\""`}, {`""`}}
	modelScalars = []string{`1`, `"1"`, `1.0`, `9007199254740993`, `9007199254740992`, `true`, `"true"`, `null`, `"x"`, `"\u0078"`, `"\\"`, `"\"}],"`, `""`}
	modelPaths   = []string{"id", "text", "flag", "a.id", "a.text", "a.a.id", "a.a.text", "a.a", "a"}
	// modelClaims has, for the last name of a path, values of claims and the same values as encoding/json reads them.
	modelClaims = map[string][][2]any{
		"id":   {{int64(1), json.Number("1")}, {"9007199254740993", json.Number("9007199254740993")}},
		"text": {{"x", "x"}, {int64(1), "1"}, {`\`, `\`}, {"true", "true"}, {"null", "null"}},
		"flag": {{true, true}},
	}
)

func pick[T any](r *rand.Rand, list []T) T { return list[r.IntN(len(list))] }

func randomValue(r *rand.Rand, depth int) string {
	switch kind := r.IntN(4); {
	case kind == 0 && depth > 0:
		return randomObject(r, depth-1)
	case kind == 1 && depth > 0:
		elements := make([]string, r.IntN(4))
		for i := range elements {
			elements[i] = randomValue(r, depth-r.IntN(2))
		}
		return "[" + strings.Join(elements, pick(r, []string{",", " , "})) + "]"
	}
	return pick(r, modelScalars)
}

func randomObject(r *rand.Rand, depth int) string {
	var members []string
	for _, i := range r.Perm(len(modelNames))[r.IntN(4):] {
		members = append(members, pick(r, modelNames[i])+pick(r, []string{":", " :\t"})+randomValue(r, depth))
	}
	return "{" + strings.Join(members, pick(r, []string{",", ", "})) + "}"
}

func decodeExactly(t *testing.T, text []byte) (v any) {
	t.Helper()
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if !json.Valid(text) || decoder.Decode(&v) != nil {
		t.Fatalf("not JSON: %s", text)
	}
	return v
}

// modelHas reports whether a value has one of some scalars at a path.
func modelHas(v any, path []string, wanted []any) bool {
	switch v := v.(type) {
	case []any:
		return slices.ContainsFunc(v, func(element any) bool { return modelHas(element, path, wanted) })
	case map[string]any:
		return len(path) > 0 && modelHas(v[path[0]], path[1:], wanted)
	}
	return len(path) == 0 && slices.Contains(wanted, v)
}

// modelProject returns what is visible of the value at a path, which is "" or ends with a dot.
func modelProject(v any, at string, fields []string) (any, bool) {
	if slices.Contains(fields, strings.TrimSuffix(at, ".")) {
		return v, true
	}
	if !slices.ContainsFunc(fields, func(f string) bool { return strings.HasPrefix(f, at) }) {
		return nil, false
	}
	switch v := v.(type) {
	case []any:
		list := []any{}
		for _, element := range v {
			if kept, ok := modelProject(element, at, fields); ok {
				list = append(list, kept)
			}
		}
		return list, true
	case map[string]any:
		object := map[string]any{}
		for name, member := range v {
			if kept, ok := modelProject(member, at+name+".", fields); ok && !strings.Contains(name, ".") {
				object[name] = kept
			}
		}
		return object, true
	}
	return nil, v == nil
}

// isSubsequence reports whether part results from removing bytes of whole.
func isSubsequence(part, whole []byte) bool {
	for _, c := range whole {
		if len(part) > 0 && part[0] == c {
			part = part[1:]
		}
	}
	return len(part) == 0
}

// randomGrant also returns the values that each field of its conditions may have.
func randomGrant(t *testing.T, r *rand.Rand, v *views.View) (*Grant, map[string][]any) {
	rule, user, wanted := views.Rule{}, claims{}, map[string][]any{}
	for range 1 + r.IntN(3) {
		rule.Fields = append(rule.Fields, pick(r, modelPaths))
	}
	for _, i := range r.Perm(len(modelPaths) - 2)[:1+r.IntN(4)/3] { // the last two are objects
		path, claim := modelPaths[i], fmt.Sprint("c", i)
		var values []any
		for range 1 + r.IntN(3) {
			value := pick(r, modelClaims[path[strings.LastIndexByte(path, '.')+1:]])
			values, wanted[path] = append(values, value[0]), append(wanted[path], value[1])
		}
		rule.Rows, user[claim] = append(rule.Rows, views.RuleRow{Field: path, Expression: "user." + claim}), values
	}
	return New([]views.Rule{rule}).Explain(v, user, func(_ string, reason error) { t.Fatal(reason) }), wanted
}

func TestAgainstModel(t *testing.T) {
	const seeds, documents = 100, 50
	v, _ := compileView(t, allFields, "")
	matched := 0
	for seed := range uint64(seeds) {
		r := rand.New(rand.NewPCG(seed, 0))
		g, wanted := randomGrant(t, r, v)
		for range documents {
			text := randomObject(r, 2)
			document := []byte(text)
			whole, matches := decodeExactly(t, document), v.SharedList(g.rule.Rows) == ""
			for path, values := range wanted {
				matches = matches && modelHas(whole, strings.Split(path, "."), values)
			}
			if g.Matches(document) != matches {
				t.Fatalf("seed %d: %v matches %s: want %t", seed, wanted, text, matches)
			}
			if matches {
				matched++
			}
			got := g.Project(document)
			want, _ := modelProject(whole, "", g.rule.Fields)
			if !reflect.DeepEqual(decodeExactly(t, got), want) || !isSubsequence(got, document) || string(document) != text {
				t.Fatalf("seed %d: %v of %s: got %s, want %v", seed, g.rule.Fields, text, got, want)
			}
			document[r.IntN(len(document))] = pick(r, []byte("\x00\"\\{}[],:n")) // damaged documents cause no panic or endless loop
			g.Matches(document)
			g.Project(document[:r.IntN(len(document))])
		}
	}
	if matched < seeds*documents/50 {
		t.Errorf("only %d documents matched", matched)
	}
}
