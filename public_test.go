package lanternist

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
)

const module = "github.com/lanternist/lanternist"

// public has the packages that applications may import.
var public = []string{
	"client", "event", "eventstore", "eventstore/decider", "migrations", "schemas/contracts", "schemas/contracts/contractstest",
}

func TestPublicPackagesDoNotImportTheDaemon(t *testing.T) {
	daemon := regexp.MustCompile(`^` + module + `/(store|views|projectors)(/|$)`)
	prometheus := regexp.MustCompile(`^github.com/prometheus/`)
	for _, name := range public {
		hasMetrics := name == "eventstore/decider" // RunnerConfig.Metrics is a prometheus.Registerer
		for _, p := range dependencies(t, "./"+name) {
			if daemon.MatchString(p.ImportPath) || prometheus.MatchString(p.ImportPath) && !hasMetrics {
				t.Errorf("%s depends on %s", name, p.ImportPath)
			}
		}
	}
}

// TestProgramsOfTheManualBuildInAnotherModule builds them as an application does, with one replace directive.
func TestProgramsOfTheManualBuildInAnotherModule(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles programs; run without -short")
	}
	dir := t.TempDir()
	programs := programsOfTheManual(t)
	if len(programs) == 0 {
		t.Fatal("the manual has no Go program")
	}
	for i, program := range programs {
		write(t, filepath.Join(dir, "program"+strconv.Itoa(i), "main.go"), program)
	}
	if err := os.CopyFS(filepath.Join(dir, "readyourwrites"), os.DirFS("examples/readyourwrites")); err != nil {
		t.Fatal(err)
	}
	clone, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	// With the versions of this module, the build needs no network, and finds the libraries in the build cache.
	goMod := []byte("module example.com/application\n")
	for _, directive := range regexp.MustCompile(`(?ms)^(go [^\n]+|require \(.*?\n\))\n`).FindAll(read(t, "go.mod"), -1) {
		goMod = append(goMod, directive...)
	}
	goMod = append(goMod, "require "+module+" v0.0.0\nreplace "+module+" => "+strconv.Quote(clone)+"\n"...)
	write(t, filepath.Join(dir, "go.mod"), goMod)
	write(t, filepath.Join(dir, "go.sum"), read(t, "go.sum"))

	for _, name := range public {
		dependencies(t, "./"+name) // downloads the modules, and makes the cached result depend on the sources
	}
	build := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "./...")
	build.Dir, build.Env = dir, append(os.Environ(), "GOPROXY=off", "GOWORK=off")
	if out, err := build.CombinedOutput(); err != nil {
		t.Errorf("%s: %v\n%s", build, err, out)
	}
}

// programsOfTheManual returns the blocks of Go that are complete programs.
func programsOfTheManual(t *testing.T) (programs [][]byte) {
	t.Helper()
	block := regexp.MustCompile("(?ms)^```go\n(package main\n.*?)^```$")
	err := filepath.WalkDir("docs", func(path string, _ fs.DirEntry, err error) error {
		if err == nil && filepath.Ext(path) == ".md" {
			for _, match := range block.FindAllSubmatch(read(t, path), -1) {
				programs = append(programs, match[1])
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return programs
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func write(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
}
