package docs

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write real outputs into example pages, and the order of imports into .golangci.yml")

const (
	module     = "github.com/lanternist/lanternist/"
	linterFile = "../.golangci.yml"
	// rulesBegin is the line of linterFile after which all text is generated.
	rulesBegin = "    # The order of imports. It is written from internal/README.md by: go test ./docs -run TestLinterHasTheLayers -update\n"
)

// layer is a part of the table of folders in internal/README.md.
type layer struct {
	name    string
	folders []string
}

// layers returns the layers of the table, the highest first. A row without a layer belongs to that of the row above.
func layers(t *testing.T) (all []layer) {
	t.Helper()
	_, table, found := strings.Cut(read(t, "../internal/README.md"), "| Layer | Folder | Has |\n|---|---|---|\n")
	if !found {
		t.Fatal("internal/README.md has no table of folders")
	}
	table, _, _ = strings.Cut(table, "\n\n")
	quoted := regexp.MustCompile("`([^`]+)`")
	for line := range strings.Lines(table) {
		cells := strings.Split(line, "|")
		if name := strings.Trim(cells[1], " *"); name != "" {
			all = append(all, layer{name: name})
		}
		last := &all[len(all)-1]
		for _, match := range quoted.FindAllStringSubmatch(cells[2], -1) {
			last.folders = append(last.folders, match[1])
		}
	}
	return all
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// folders returns the folders in a folder of the repository, without those that make and editors create.
func folders(t *testing.T, parent string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(filepath.Join("..", parent))
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		if e.IsDir() && e.Name()[0] != '.' && e.Name() != "build" && e.Name() != "internal" {
			names = append(names, parent+e.Name())
		}
	}
	return names
}

func TestEveryFolderHasOneLayer(t *testing.T) {
	var listed []string
	for _, l := range layers(t) {
		for _, folder := range l.folders {
			if _, err := os.Stat("../" + folder); err != nil || slices.Contains(listed, folder) {
				t.Errorf("internal/README.md lists %s twice, or it does not exist", folder)
			}
			listed = append(listed, folder)
		}
	}
	internal := folders(t, "internal/")
	for _, folder := range append(folders(t, ""), internal...) {
		sources, err := filepath.Glob("../" + folder + "/*.go")
		nested, nestedErr := filepath.Glob("../" + folder + "/*/*.go")
		if err != nil || nestedErr != nil {
			t.Fatal(err, nestedErr)
		}
		if len(sources)+len(nested) > 0 && !slices.Contains(listed, folder) {
			t.Errorf("%s has no layer; add it to the table of folders in internal/README.md", folder)
		}
	}
}

func TestLinterHasTheLayers(t *testing.T) {
	before, rules, found := strings.Cut(read(t, linterFile), rulesBegin)
	if !found {
		t.Fatalf("%s lacks the line %q", linterFile, rulesBegin)
	}
	want := importRules(layers(t))
	if *update {
		if err := os.WriteFile(linterFile, []byte(before+rulesBegin+want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if rules != want {
		t.Errorf("%s differs from internal/README.md; run: go test ./docs -run TestLinterHasTheLayers -update", linterFile)
	}
}

// importRules returns the settings of depguard that keep each layer from importing those above it. They do not apply
// to tests, nor to packages for tests, whose names end in "test".
func importRules(all []layer) string {
	var text strings.Builder
	text.WriteString("    depguard:\n      rules:\n")
	above := map[string]string{} // the layer of each folder
	for _, l := range all {
		if len(above) > 0 {
			fmt.Fprintf(&text, "        %s:\n          files:\n", l.name)
			fmt.Fprintf(&text, "            - '${config-path}/{%s}/**'\n", strings.Join(l.folders, ","))
			text.WriteString("            - '!$test'\n            - '!${config-path}/**test/*.go'\n")
			denied := slices.Sorted(maps.Keys(above))
			for _, folder := range denied {
				if slices.ContainsFunc(l.folders, func(own string) bool { return strings.HasPrefix(folder, own+"/") }) {
					fmt.Fprintf(&text, "            - '!${config-path}/%s/**'\n", folder)
				}
			}
			text.WriteString("          deny:\n")
			for _, folder := range denied {
				fmt.Fprintf(&text, "            - {pkg: %s%s, desc: %s is a higher layer; see internal/README.md}\n", module, folder, above[folder])
			}
		}
		for _, folder := range l.folders {
			above[folder] = l.name
		}
	}
	return text.String()
}
