package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

var (
	npmVersion       = regexp.MustCompile(`(?m)^(  "version": )"[^"]*"`)
	pyprojectVersion = regexp.MustCompile(`(?m)^(version = )"[^"]*"`)
)

// npmPackage builds the TypeScript client with the compiler of its lock file.
func (p *product) npmPackage(ctx context.Context) (string, error) {
	source, err := stampedFiles(ctx, "clients/typescript", "package.json", npmVersion, p.version)
	if err != nil {
		return "", err
	}
	return p.buildInCopy(ctx, source, "lanternist-client-"+p.version+".tgz",
		"npm ci --include=dev --ignore-scripts --no-audit --no-fund",
		"npm pack --ignore-scripts=false")
}

// wheel builds the Python client with the backend of its requirements-dev.txt.
func (p *product) wheel(ctx context.Context) (string, error) {
	version := pythonVersion(p.version)
	source, err := stampedFiles(ctx, "clients/python", "pyproject.toml", pyprojectVersion, version)
	if err != nil {
		return "", err
	}
	return p.buildInCopy(ctx, source, "lanternist-"+version+"-py3-none-any.whl",
		"python3 -m pip install --quiet --target backend --constraint requirements-dev.txt flit_core",
		fmt.Sprintf("env PYTHONPATH=backend SOURCE_DATE_EPOCH=%d python3 -m flit_core.wheel --outdir .", p.time.Unix()))
}

// pythonVersion spells a version as PEP 440 requires: 1.2.3-dev.TIME.gHASH becomes 1.2.3.devTIME+gHASH.
func pythonVersion(version string) string {
	return strings.NewReplacer("-dev.", ".dev", ".g", "+g").Replace(version)
}

// buildInCopy writes the source and the license into a temporary folder, and runs commands there. It keeps the file
// result. The words of a command are separated by spaces.
func (p *product) buildInCopy(ctx context.Context, source []entry, result string, commands ...string) (string, error) {
	license, err := os.ReadFile("LICENSE")
	if err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp("", "lanternist-release-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	for _, e := range append(source, entry{name: "LICENSE", content: license}) {
		file := filepath.Join(dir, e.name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return "", err
		}
		if err := os.WriteFile(file, e.content, 0o644); err != nil {
			return "", err
		}
	}
	for _, command := range commands {
		words := strings.Fields(command)
		if _, err := output(ctx, dir, words[0], words[1:]...); err != nil {
			return "", fmt.Errorf("build %s: %w", result, err)
		}
	}
	content, err := os.ReadFile(filepath.Join(dir, result))
	if err != nil {
		return "", err
	}
	return p.write(result, content)
}
