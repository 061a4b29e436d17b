package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func mustRun(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	out, err := output(t.Context(), dir, name, args...)
	must(t, err)
	return out
}

func TestEachCommitHasItsOwnVersion(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	t.Setenv("GIT_COMMITTER_DATE", "2026-01-02T04:04:05+01:00")
	do := func(args ...string) string { return mustRun(t, dir, "git", args...) }
	commit := func(declared, message string) string {
		must(t, os.WriteFile(versionFile, []byte(declared+"\n"), 0o644))
		do("add", ".")
		do("-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "--allow-empty", "-m", message)
		return do("rev-parse", "--short=12", "HEAD")
	}
	expect := func(version, python string) {
		t.Helper()
		if p, err := describeCheckout(t.Context()); err != nil || p.version != version || pythonVersion(p.version) != python {
			t.Errorf("got %+v, %v; want %s, and %s for Python", p, err, version, python)
		}
	}
	refused := func(part string) {
		t.Helper()
		if _, err := describeCheckout(t.Context()); err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("got %v, want %q", err, part)
		}
	}
	do("init", "--initial-branch=main")
	must(t, os.MkdirAll(filepath.Dir(versionFile), 0o755))

	first := commit("1.2.0-dev", "work")
	expect("1.2.0-dev.20260102030405.g"+first, "1.2.0.dev20260102030405+g"+first)
	release := commit("1.2.0", "release")
	expect("1.2.0", "1.2.0")
	must(t, os.WriteFile("new.go", nil, 0o644))
	expect("1.2.0-dev.20260102030405.g"+release+".dirty", "1.2.0.dev20260102030405+g"+release+".dirty")
	commit("1.2.0", "work without a new version")
	refused("1.2.0 is commit " + release)
	commit("v1.3", "invalid")
	refused("write a version such as")
	do("checkout", release)
	expect("1.2.0", "1.2.0")
	do("checkout", "-b", "other", first)
	commit("1.2.0", "release on another branch")
	refused("1.2.0 is commit " + release)
	do("clone", "--depth=1", "file://"+dir, "shallow")
	t.Chdir("shallow")
	refused("--unshallow")
}

func TestManifestsTakeTheVersion(t *testing.T) {
	p := testProduct(t)
	for _, c := range []struct {
		dir, manifest string
		pattern       *regexp.Regexp
		count         int
	}{
		{"clients/typescript", "package.json", npmVersion, 1},
		{"clients/python", "pyproject.toml", pyprojectVersion, 1},
		{"examples/kubernetes/chart", "Chart.yaml", chartVersions, 2},
	} {
		entries, err := stampedFiles(t.Context(), c.dir, c.manifest, c.pattern, p.version)
		must(t, err)
		count := 0
		for _, e := range entries {
			count += strings.Count(string(e.content), `"`+p.version+`"`)
		}
		if count != c.count {
			t.Errorf("%s has the version %d times, want %d", c.dir, count, c.count)
		}
	}
}

func TestRequestReportsAllProblems(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	must(t, checkRequest(platforms, false))
	err := checkRequest([]string{"linux/amd64", "amd64"}, true)
	for _, part := range []string{`platform "amd64"`, "need npm", "need python3"} {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("got %v, want %q", err, part)
		}
	}
}
