package expr

import (
	"runtime"
	"slices"
	"strings"
	"testing"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
)

// evalLarge evaluates an expression with a view's limit of work. It returns its JSON or its error, and what it allocated.
func evalLarge(t *testing.T, text string) (got string, allocated uint64) {
	t.Helper()
	declared := map[string]*cel.Type{"signs": cel.StringType, "name": cel.StringType, "huge": cel.DynType}
	program, problems := NewEnv(Config{Variables: declared, CostLimit: 100_000_000}).Compile(text)
	if program == nil {
		t.Fatal(text, problems)
	}
	values := Variables{"signs": strings.Repeat("@", 100_000), "name": strings.Repeat("n", 100_000), "huge": strings.Repeat("h", 10<<20)}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	result, err := program.Eval(values)
	var encoded []byte
	if err == nil {
		encoded, err = AppendJSON(nil, result.Value)
	}
	runtime.ReadMemStats(&after)
	if err != nil {
		encoded = []byte(err.Error())
	}
	return string(encoded), after.TotalAlloc - before.TotalAlloc
}

func TestLargeValuesAreRefusedBeforeTheyAreMade(t *testing.T) {
	const shared = "lists.range(10000).map(i, name)"
	for _, text := range []string{
		"signs.replace('@', name)", "signs.replace('', name, 50000)", "size(signs.replace('@', name)) > 0 || true",
		"regex.replace(signs, '@', name)", `regex.replace(name, '(.*)', signs.replace('@', r'\1'))`,
		"signs.split('').join(name)", "huge.split('')", shared, "{'a': " + shared + "}", shared + ".join()", "'%s'.format([" + shared + "])",
		"size(lists.range(100).map(i, huge + 'a'))", "size([lists.range(20000)].map(l, l.map(i, l)).flatten(2))",
		"size(" + shared + ")", "[lists.range(100000)].map(l, l.map(i, l) == l.map(i, l))",
		"[[1]]" + strings.Repeat(".map(l, l + l)", 40) + "[0].sort()",
	} {
		if got, allocated := evalLarge(t, text); got != errMemory.Message || allocated > maxBytes*5/4 {
			t.Errorf("%s allocated %d MiB, and is %.100s", text, allocated>>20, got)
		}
	}
}

func TestLongSearchesAreRefusedBeforeTheyRun(t *testing.T) {
	for _, call := range []string{"huge.indexOf(", "huge.lastIndexOf(", "huge.matches(", "regex.extractAll(huge, "} {
		if got, allocated := evalLarge(t, call+"name)"); !strings.Contains(got, "cost limit exceeded") || allocated > 1<<20 {
			t.Errorf("%sname) allocated %d bytes, and is %.100s", call, allocated, got)
		}
	}
}

func TestLargeValuesWithinTheLimit(t *testing.T) {
	for text, want := range map[string]string{
		"size(signs.replace('@', name, 2))":                           "299998",
		"size(regex.replace(name + '@', '@', name))":                  "200000",
		"size(huge.split('', 3))":                                     "3",
		"size(lists.range(100000).map(i, {'a': [i]}))":                "100000",
		"size(lists.range(30).filter(i, (huge + 'a').endsWith('a')))": "30",
	} {
		if got, _ := evalLarge(t, text); got != want {
			t.Errorf("%s is %.100s, want %s", text, got, want)
		}
	}
}

func TestEveryFunctionThatMakesValuesHasAnEstimate(t *testing.T) {
	partOfArgument := []string{"trim", "charAt", asNullable}
	for name, function := range fullLibrary().Functions() {
		for _, overload := range function.OverloadDecls() {
			grows := slices.Contains([]types.Kind{types.StringKind, types.BytesKind, types.ListKind, types.MapKind}, overload.ResultType().Kind())
			if grows && estimates[name] == nil && !slices.Contains(partOfArgument, name) {
				t.Errorf("%s (%s) has no estimate", name, overload.ID())
			}
		}
	}
}
