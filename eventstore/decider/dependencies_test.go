package decider_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// Limits of the packages outside the standard library that a program needs if it imports only this one.
//
// The Prometheus client is counted separately. It has about 40 packages, and RunnerConfig.Metrics has one of its types.
const (
	maxPackagesWithoutPrometheus = 60
	maxPackages                  = 100
)

// dependencies returns a package and all that it needs outside the standard library.
func dependencies(t *testing.T, path string) []string {
	t.Helper()
	list := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{if not .Standard}}{{.ImportPath}}{{end}}", path)
	var messages strings.Builder
	list.Stderr = &messages
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list %s: %v\n%s", path, err, &messages)
	}
	return strings.Fields(string(out))
}

func TestFewDependencies(t *testing.T) {
	all, prometheus := dependencies(t, "."), dependencies(t, "github.com/prometheus/client_golang/prometheus")
	others := slices.DeleteFunc(slices.Clone(all), func(path string) bool { return slices.Contains(prometheus, path) })
	t.Logf("%d packages, %d without the Prometheus client", len(all), len(others))
	if len(all) > maxPackages || len(others) > maxPackagesWithoutPrometheus {
		t.Errorf("want at most %d packages, and %d without the Prometheus client; remove the import that adds some of these:\n%s",
			maxPackages, maxPackagesWithoutPrometheus, strings.Join(all, "\n"))
	}
}
