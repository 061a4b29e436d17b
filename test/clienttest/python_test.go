package clienttest

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/typegen"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/pagetest"
)

const (
	repository   = "../.."
	pythonClient = repository + "/clients/python"
)

// TestPython checks the Python client in a copy of its folder, and builds a wheel. It installs the wheel into a new
// virtual environment, in which it runs the programs of testdata/python and the manual's page.
func TestPython(t *testing.T) {
	tools, source := copyPython(t)
	python := installWheel(t, tools, source)
	programs := filepath.Join(source, "programs")
	copyFolder(t, "testdata/python", programs)
	copyFolder(t, "testdata/djangoshop", filepath.Join(source, "djangoshop")) // TestDjango runs it
	indexer := fileOfPage(t, "docs/guides/meilisearch.md", "indexer.py")      // the tests of the manual run it
	writeFile(t, filepath.Join(programs, "indexer.py"), indexer)
	if lines := strings.Count(indexer, "\n"); lines > 40 {
		t.Errorf("indexer.py has %d lines, want at most 40", lines)
	}
	writeFile(t, filepath.Join(source, "services.py"), readFile(t, repository+"/examples/fulfilment/services.py"))

	t.Run("ruff", func(t *testing.T) {
		run(t, source, nil, tools, "-m", "ruff", "check", "src", "tests", "services.py")
		run(t, source, nil, tools, "-m", "ruff", "check", "--extend-ignore=D1", "programs", "djangoshop")
		run(t, source, nil, tools, "-m", "ruff", "format", "--diff", ".")
	})
	t.Run("mypy", func(t *testing.T) { run(t, source, nil, tools, "-m", "mypy", "src", "tests", "services.py") })
	t.Run("unit", func(t *testing.T) {
		run(t, source, nil, python, "-W", "error", "-m", "unittest", "discover", "-s", "tests")
	})
	t.Run("daemon", func(t *testing.T) {
		d := deploy(t)
		writeFile(t, filepath.Join(programs, "views.py"), d.run(t, d.dir, d.binary, "types", "--lang", "python", "--rule", "customer"))
		writeFile(t, filepath.Join(programs, "all_views.py"), d.run(t, d.dir, d.binary, "types", "--lang", "python"))
		writeOddPython(t, programs)
		d.run(t, programs, python, "-m", "unittest")
		run(t, programs, nil, tools, "-m", "mypy", "--strict", "--config-file=", "--python-executable", python, ".")
	})
	t.Run("manual", func(t *testing.T) { runPythonPage(t, python) })
}

// copyPython returns a Python with the tools of the client, and a copy of its folder.
func copyPython(t *testing.T) (tools, source string) {
	t.Helper()
	requirements := readFile(t, pythonClient+"/requirements-dev.txt")
	pins := slices.DeleteFunc(strings.Split(requirements, "\n"), func(line string) bool { return line == "" || line[0] == '#' })
	tools = devstack.Virtualenv(t, "python-client", pins...)
	source = t.TempDir()
	for _, name := range []string{"pyproject.toml", "README.md", "requirements-dev.txt"} {
		writeFile(t, filepath.Join(source, name), readFile(t, filepath.Join(pythonClient, name)))
	}
	for _, name := range []string{"src", "tests"} {
		copyFolder(t, filepath.Join(pythonClient, name), filepath.Join(source, name))
	}
	return tools, source
}

// installWheel builds the package, and returns the Python of a new environment with the wheel and other packages.
func installWheel(t *testing.T, tools, source string, others ...string) string {
	t.Helper()
	dir := t.TempDir()
	run(t, source, nil, tools, "-m", "flit_core.wheel", "--outdir", dir)
	wheels, err := filepath.Glob(filepath.Join(dir, "*.whl"))
	if err != nil || len(wheels) != 1 {
		t.Fatalf("wheels: %v, %v", wheels, err)
	}
	python := filepath.Join(dir, "venv", "bin", "python")
	run(t, dir, nil, tools, "-m", "venv", "--without-pip", "venv")
	install := []string{tools, "-m", "pip", "--python", python, "install", "-q", "--no-compile", "-c", "requirements-dev.txt", wheels[0]}
	run(t, source, nil, append(install, others...)...)
	return python
}

// writeOddPython writes odd.py from a model with every kind of value, and with names that Python cannot use as they
// are. odd.json has those names.
func writeOddPython(t *testing.T, dir string) {
	t.Helper()
	names := []string{
		"class", "None", "match", "list", "decimal", "datetime", "lanternist", "a b", "a-b", "a_b", "AB", "1st", "", "__private", "filter",
		`"'\`, `"""`, "\n\r\t\x00\x7f", "größe", "ﬁ", "名前", "\u2028\u0085", "😀", "{x}%s", "total", "keys", "or",
	}
	odd := typegen.View{Name: "none", Searched: true, Consumed: true}
	for _, name := range names {
		price := typegen.Type{Kind: typegen.Decimal}
		members := []typegen.Field{{Name: name, Type: price}, {Name: "later", Type: typegen.Type{Kind: typegen.List, Elem: &price}}}
		odd.Fields = append(odd.Fields, typegen.Field{Name: name, Type: typegen.Type{Kind: typegen.Object, Fields: members}})
		odd.Lookups = append(odd.Lookups, []typegen.Parameter{{Name: name}})
		odd.Search = append(odd.Search, typegen.SearchField{Path: name, Kind: typegen.SearchText, Exact: true})
	}
	kinds := typegen.View{Name: "a", Searched: true, Search: []typegen.SearchField{{Path: "text"}}}
	for kind := range typegen.Object {
		name, array := string(rune('a'+kind)), typegen.Type{Kind: typegen.Array, Elem: &typegen.Type{Kind: kind}, Null: true}
		kinds.Fields = append(kinds.Fields,
			typegen.Field{Name: name, Type: typegen.Type{Kind: kind, Null: kind != typegen.JSON}, Optional: true},
			typegen.Field{Name: name + "_array", Type: array})
	}
	model := typegen.Model{Rule: "a\nb", Views: []typegen.View{kinds, {Name: "a_b"}, {Name: "ab", Searched: true, Dynamic: true}, odd}}
	writeFile(t, filepath.Join(dir, "odd.py"), string(typegen.Python(model)))
	text, err := json.Marshal(names)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(dir, "odd.json"), string(text))
}

// runPythonPage runs docs/reading/python.md as an example page whose python3 has the client. The page has no marker, because
// the tests of the manual have no such Python.
func runPythonPage(t *testing.T, python string) {
	t.Helper()
	t.Setenv("PATH", filepath.Dir(python)+string(os.PathListSeparator)+os.Getenv("PATH"))
	dir := t.TempDir()
	page := filepath.Join(dir, "python.md")
	writeFile(t, filepath.Join(dir, "sample-database.md"), readFile(t, repository+"/docs/start/sample-database.md"))
	writeFile(t, page, "<!-- example after=sample-database.md -->\n"+readFile(t, repository+"/docs/reading/python.md"))
	if err := pagetest.Run(t, page, pagetest.Options{Binary: harness.Binary(t)}); err != nil {
		t.Fatal(err)
	}
}
