package main

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
)

// packages are the packages of the module in the current folder.
type packages struct {
	module string
	paths  []string // import paths, sorted
}

func listPackages(ctx context.Context) (packages, error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, "go", "list", "-e", "-find", "-f", "{{with .Module}}{{.Path}}{{end}} {{.ImportPath}}", "./...")
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return packages{}, fmt.Errorf("go list: %w\n%s", err, stderr.String())
	}
	var all packages
	for line := range strings.Lines(string(out)) {
		module, path, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		if module != "" {
			all.module = module
		}
		all.paths = append(all.paths, path)
	}
	return all, nil
}

// match returns the import paths for a pattern such as ./cdc or ./journal/... .
func (p packages) match(pattern string) (found []string) {
	dir, ok := strings.CutPrefix(pattern, ".")
	if !ok {
		return nil
	}
	dir, below := strings.CutSuffix(dir, "/...")
	want := p.module + strings.TrimSuffix(dir, "/")
	for _, path := range p.paths {
		if path == want || below && strings.HasPrefix(path, want+"/") {
			found = append(found, path)
		}
	}
	return found
}
