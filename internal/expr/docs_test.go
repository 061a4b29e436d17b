package expr_test

import (
	"os"
	"regexp"
	"testing"

	"cel.dev/cel-go/cel"

	"github.com/lanternist/lanternist/internal/expr"
)

// TestDocumentedResults evaluates the rows of the manual's tables that have an expression and its result.
func TestDocumentedResults(t *testing.T) {
	page, err := os.ReadFile("../../docs/views/expressions.md")
	if err != nil {
		t.Fatal(err)
	}
	sample := regexp.MustCompile("`data` is\n\n```json\n(.*)").FindSubmatch(page)
	rows := regexp.MustCompile("(?m)^\\| `([^`]+)` \\| `([^`]+)` \\|").FindAllSubmatch(page, -1)
	if sample == nil || len(rows) == 0 {
		t.Fatal("the page has no examples")
	}
	data, err := expr.JSONValue(sample[1])
	if err != nil {
		t.Fatal(err)
	}
	env := expr.NewEnv(expr.Config{Variables: map[string]*cel.Type{"data": cel.DynType}})
	for _, row := range rows {
		program, problems := env.Compile(string(row[1]))
		if program == nil {
			t.Errorf("%s: %v", row[1], problems)
			continue
		}
		result, err := program.Eval(expr.Variables{"data": data})
		if got := jsonOf(result.Value, err); got != string(row[2]) {
			t.Errorf("%s is %s, and in the manual %s", row[1], got, row[2])
		}
	}
}
