package lanternist

import (
	"bytes"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Limits that keep the program readable from its list of folders.
const (
	foldersMax      = 18
	packagesMax     = 130
	packageLinesMax = 18_000
)

// folders returns the top-level folders as ARCHITECTURE.md orders them, the highest first.
func folders(t *testing.T) (names []string) {
	t.Helper()
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+)/` \\|").FindAllSubmatch(read(t, "ARCHITECTURE.md"), -1) {
		names = append(names, string(row[1]))
	}
	return names
}

// sources returns the Go files below a folder, for all systems and build tags. It leaves out tests.
func sources(t *testing.T, folder string) (files []string) {
	t.Helper()
	err := filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == "testdata" || entry.Name() == "node_modules":
			return fs.SkipDir
		case strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go"):
			files = append(files, path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestArchitectureListsEveryFolder(t *testing.T) {
	entries, err := os.ReadDir(".")
	if err != nil {
		t.Fatal(err)
	}
	var present []string
	for _, e := range entries {
		if e.IsDir() && e.Name()[0] != '.' && e.Name() != "build" { // make creates that one
			present = append(present, e.Name())
		}
	}
	if listed := slices.Sorted(slices.Values(folders(t))); !slices.Equal(listed, present) {
		t.Errorf("ARCHITECTURE.md lists the folders %v, and the repository has %v", listed, present)
	}
	if len(present) > foldersMax {
		t.Errorf("there are %d top-level folders, want at most %d", len(present), foldersMax)
	}
}

func TestImportsPointDown(t *testing.T) {
	order := folders(t)
	for rank, folder := range order {
		for _, file := range sources(t, folder) {
			parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ImportsOnly)
			if err != nil {
				t.Fatal(err)
			}
			for _, spec := range parsed.Imports {
				imported, own := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), module+"/")
				if top, _, _ := strings.Cut(imported, "/"); own && slices.Index(order, top) < rank {
					t.Errorf("%s imports %s, but %s is above %s in ARCHITECTURE.md", file, imported, top, folder)
				}
			}
		}
	}
}

func TestEachFolderSaysWhatItMayImport(t *testing.T) {
	order := folders(t)
	for rank, folder := range order {
		want := "The folder may import no other folder."
		if rank+1 < len(order) {
			want = "The folder may import " + order[rank+1] + " and the folders below it in ARCHITECTURE.md."
		}
		if !bytes.Contains(read(t, filepath.Join(folder, "doc.go")), []byte(want)) {
			t.Errorf("%s/doc.go lacks the sentence %q", folder, want)
		}
	}
}

func TestSizesOfPackages(t *testing.T) {
	lines := map[string]int{}
	for _, folder := range slices.DeleteFunc(folders(t), func(name string) bool { return name == "test" }) {
		for _, file := range sources(t, folder) {
			lines[filepath.Dir(file)] += bytes.Count(read(t, file), []byte("\n"))
		}
	}
	for name, n := range lines {
		if n > packageLinesMax {
			t.Errorf("%s has %d lines, want at most %d; split it by its jobs", name, n, packageLinesMax)
		}
	}
	own := slices.DeleteFunc(dependencies(t, "./cmd/lanternist"), func(p listed) bool { return !p.Module.Main })
	if len(own) > packagesMax {
		t.Errorf("the program has %d packages, want at most %d; merge a small one into its user", len(own), packagesMax)
	}
}

func TestProgramImportsNoSupportOfTests(t *testing.T) {
	for _, p := range dependencies(t, "./cmd/lanternist") {
		if slices.Contains(p.Imports, "testing") && p.ImportPath != "github.com/hashicorp/raft" { // the journal's library needs it
			t.Errorf("the program has %s, which imports testing", p.ImportPath)
		}
	}
}
