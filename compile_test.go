package lanternist

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

// listed is a package in the output of go list.
type listed struct {
	ImportPath, Export string
	Imports            []string
	Module             struct{ Main bool }
}

// dependencies returns a package and all that it imports, directly or not.
func dependencies(t *testing.T, args ...string) (all []listed) {
	t.Helper()
	testplan.DependsOn(t, ".")
	list := exec.CommandContext(t.Context(), "go", append([]string{"list", "-deps", "-json=ImportPath,Export,Imports,Module"}, args...)...)
	list.Stderr = t.Output()
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p listed
		if err := decoder.Decode(&p); err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
	return all
}

// TestLibrariesAreCompiledOnce finds packages whose compiled form has the generic code of a library that they do not
// import. That costs seconds in each of them, and in each of their tests. Package keyvalue explains the cause.
func TestLibrariesAreCompiledOnce(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles the program; run without -short")
	}
	symbols := map[string]string{
		"github.com/cockroachdb/pebble/v2": "pebble/v2/internal/manifest.(*node[",
		"github.com/redis/go-redis/v9":     "go.shape.struct { *github.com/redis/go-redis/v9.baseClient",
	}
	found := map[string]bool{}
	for _, p := range dependencies(t, "-export", "./cmd/lanternist") {
		if !p.Module.Main {
			continue
		}
		compiled, err := os.ReadFile(p.Export)
		if err != nil {
			t.Fatal(err)
		}
		for library, symbol := range symbols {
			if !bytes.Contains(compiled, []byte(symbol)) {
				continue
			}
			if found[library] = true; !slices.Contains(p.Imports, library) {
				t.Errorf("%s compiles code of %s again; keep the library's types out of the fields and methods that it can reach", p.ImportPath, library)
			}
		}
	}
	if len(found) != len(symbols) {
		t.Errorf("only the symbols of %v exist; choose others for the new version of a library", found)
	}
}

// Most tests link package devstack, and so all that it imports.
func TestDevstackImportsNoLargeClient(t *testing.T) {
	large := regexp.MustCompile(`/(go-redis|franz-go|go-elasticsearch|nats-server|aws-sdk-go-v2|pebble)\b`)
	for _, p := range dependencies(t, "./test/devstack") {
		if large.MatchString(p.ImportPath) {
			t.Errorf("devstack depends on %s; move the code that needs it to its own package, as redisstack does", p.ImportPath)
		}
	}
}

// TestFilesOfOtherSystemsBelongToTheirPackages finds a move that has left behind a file which Linux does not compile.
func TestFilesOfOtherSystemsBelongToTheirPackages(t *testing.T) {
	t.Setenv("GOOS", "darwin")
	if all := dependencies(t, "./cmd/lanternist"); len(all) == 0 {
		t.Error("go list has found no package")
	}
}
