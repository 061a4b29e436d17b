package pattern

import (
	"encoding/json"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

// TestRandomPairs compares Match with the reference matcher. LANTERNIST_PATTERN_PAIRS is the number of pairs.
func TestRandomPairs(t *testing.T) {
	pairs, seed := 5000, testplan.Seed(t)
	if n, err := strconv.Atoi(os.Getenv("LANTERNIST_PATTERN_PAIRS")); err == nil {
		pairs = n
	}
	matched, below := 0, 0
	for i := range uint64(pairs) {
		r := random{rand.New(rand.NewPCG(seed+i, 0))}
		event := r.event()
		rule := r.rule(event, 2)
		p, err := Compile([]byte(rule.String()))
		if err != nil {
			t.Fatalf("seed %d: %s: %v", seed+i, rule, err)
		}
		want := referenceMatch(rule, event)
		if want {
			matched++
		}
		var s scope
		if s.read(event, p.fields); len(s.lists) > 0 {
			below++
		}
		if got := p.Match(event); got != want {
			text, _ := json.Marshal(event)
			t.Fatalf("seed %d: Match is %t, want %t\n%s\n%s", seed+i, got, want, rule, text)
		}
		if explained := len(p.Explain(event)) == 0; explained != want {
			text, _ := json.Marshal(event)
			t.Fatalf("seed %d: Explain has no mismatch: %t, want %t\n%s\n%s", seed+i, explained, want, rule, text)
		}
	}
	t.Logf("%d pairs, %.1f%% match, %.1f%% have fields below a list", pairs, percent(matched, pairs), percent(below, pairs))
	if share := percent(matched, pairs); pairs >= 1000 && (share < 25 || share > 75) {
		t.Errorf("%.1f%% of the pairs match; the comparison needs both results often", share)
	}
}

func percent(n, of int) float64 { return 100 * float64(n) / float64(of) }

type random struct{ *rand.Rand }

func (r random) oneIn(n int) bool { return r.IntN(n) == 0 }

func pick[T any](r random, of ...T) T { return of[r.IntN(len(of))] }

func (r random) event() map[string]any {
	o := r.object(3)
	r.join(o)
	return o
}

func (r random) object(depth int) map[string]any {
	o := map[string]any{}
	for range 1 + r.IntN(3) {
		o[pick(r, "a", "b", "c", "d")] = r.value(depth)
	}
	return o
}

func (r random) value(depth int) any {
	switch n := r.IntN(10); {
	case depth > 0 && n < 3:
		return r.object(depth - 1)
	case depth > 0 && n < 6:
		list := make([]any, r.IntN(4))
		for i := range list {
			list[i] = r.value(depth - 1)
		}
		return list
	}
	return r.scalar()
}

func (r random) scalar() any {
	return pick[any](r, "", "a", "ab", "aB", "b", "ba", "äb", "ÄB", "aab", "10.0.0.1", "1", "null", true, false, nil,
		json.Number("0"), json.Number("1"), json.Number("1.0"), json.Number("10e-1"), json.Number("-2"),
		json.Number("2.5"), json.Number("9007199254740993"), json.Number("9007199254740992"))
}

// join writes some fields of objects in the object around them: {"a": {"b": 1}} becomes {"a.b": 1}.
func (r random) join(v any) {
	switch v := v.(type) {
	case map[string]any:
		for name, child := range v {
			r.join(child)
			if o, ok := child.(map[string]any); ok && len(o) > 0 && r.oneIn(4) {
				delete(v, name)
				for below, value := range o {
					v[name+"."+below] = value
				}
			}
		}
	case []any:
		for _, child := range v {
			r.join(child)
		}
	}
}

// rule returns a pattern that often matches the event, because it uses its fields and values.
func (r random) rule(event any, depth int) rule {
	leaves := flatten(event, "", map[int]int{}, new(int))
	var rule rule
	alternatives := 0
	for range 1 + r.IntN(4) {
		if depth > 0 && alternatives < 2 && r.oneIn(6) { // more would exceed CombinationsMax
			alternatives++
			f := ruleField{name: "$or"}
			for range 2 + r.IntN(2) {
				f.alternatives = append(f.alternatives, r.rule(event, depth-1))
			}
			rule = append(rule, f)
			continue
		}
		rule = append(rule, r.field(leaves))
	}
	return rule
}

func (r random) field(leaves []leaf) ruleField {
	path := strings.Join([]string{pick(r, "a", "b", "c"), pick(r, "a", "b", "c", "d")}[:1+r.IntN(2)], ".")
	value := r.scalar()
	if len(leaves) > 0 && !r.oneIn(8) {
		l := pick(r, leaves...)
		path, value = l.path, l.value
	}
	f := ruleField{list: []any{r.entry(value)}}
	for r.oneIn(3) {
		f.list = append(f.list, r.entry(r.scalar()))
	}
	names := strings.Split(path, ".")
	for len(names) > 1 && r.oneIn(2) {
		f.name = names[len(names)-1]
		names = names[:len(names)-1]
		f = ruleField{object: rule{f}}
	}
	f.name = strings.Join(names, ".")
	return f
}

// entry returns an entry that mostly accepts the value.
func (r random) entry(value any) any {
	if r.oneIn(8) {
		return map[string]any{"exists": r.oneIn(3)}
	}
	if r.oneIn(8) {
		return map[string]any{"anything-but": pick[any](r, "a", []any{"b", "ab"}, json.Number("1"),
			[]any{json.Number("1"), json.Number("0")}, map[string]any{"prefix": "a"}, map[string]any{"suffix": []any{"b", "a"}},
			map[string]any{"equals-ignore-case": []any{"AB"}}, map[string]any{"wildcard": "a*b"})}
	}
	switch v := value.(type) {
	case string:
		cut := r.IntN(len([]rune(v)) + 1)
		before, after := string([]rune(v)[:cut]), string([]rune(v)[cut:])
		return pick[any](r, v, map[string]any{"prefix": before}, map[string]any{"suffix": after},
			map[string]any{"equals-ignore-case": strings.ToUpper(v)}, map[string]any{"wildcard": before + "*" + after},
			map[string]any{"wildcard": "*" + pick(r, "a", "b", "ab") + "*"},
			map[string]any{"prefix": map[string]any{"equals-ignore-case": strings.ToUpper(before)}},
			map[string]any{"suffix": map[string]any{"equals-ignore-case": strings.ToLower(after)}})
	case json.Number:
		return pick[any](r, v, map[string]any{"numeric": []any{"=", v}}, map[string]any{"numeric": []any{pick(r, ">", ">="), v}},
			map[string]any{"numeric": []any{pick(r, "<", "<="), v}},
			map[string]any{"numeric": []any{">", json.Number("-3"), pick(r, "<", "<="), json.Number("9007199254740993")}})
	}
	return value
}
