package decider_test

import (
	"os"
	"strings"
	"testing"
)

// TestProcessInDocs requires that the program in the manual is ExampleProcess, so that it compiles.
func TestProcessInDocs(t *testing.T) {
	page, err := os.ReadFile("../../docs/processes/go.md")
	if err != nil {
		t.Fatal(err)
	}
	example, err := os.ReadFile("process_example_test.go")
	if err != nil {
		t.Fatal(err)
	}
	program := strings.NewReplacer("package decider_test", "package main", "func ExampleProcess()", "func main()").Replace(string(example))
	if !strings.Contains(string(page), "```go\n"+program+"```") {
		t.Errorf("docs/processes/go.md lacks this program:\n%s", program)
	}
}
