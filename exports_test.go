package lanternist

import (
	"archive/zip"
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const (
	lastRelease = "84a369f"
	exportsFile = ".ci/exports"
)

// mayGrow matches the folders that other programs cannot import, and the packages for applications.
var mayGrow = regexp.MustCompile(`^(\..+|build|client|clients|event|eventstore|migrations|projectors/stream|schemas/contracts)$|(^|/)(internal|testdata|node_modules)$`)

// TestNoNewExports keeps the daemon's packages from making new promises: a released name can never be removed.
func TestNoNewExports(t *testing.T) {
	packed, err := exec.Command("git", "archive", "--format=zip", "-0", lastRelease, "*.go").Output()
	if err != nil {
		t.Fatalf("read release %s, which a shallow clone lacks: %v", lastRelease, err)
	}
	released, err := zip.NewReader(bytes.NewReader(packed), int64(len(packed)))
	if err != nil {
		t.Fatal(err)
	}
	added := exports(t, os.DirFS("."))
	for name := range exports(t, released) {
		delete(added, name)
	}
	list, err := os.ReadFile(exportsFile)
	if err != nil {
		t.Fatal(err)
	}
	for group := range strings.SplitSeq(string(list), "\n\n") {
		if !strings.HasPrefix(group, "# ") {
			t.Errorf("%s: begin this group with a comment that gives its reason:\n%s", exportsFile, group)
		}
		for name := range strings.FieldsSeq(regexp.MustCompile("#.*").ReplaceAllString(group, "")) {
			if !added[name] {
				t.Errorf("%s: %s is not a new name; remove it", exportsFile, name)
			}
			delete(added, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(added)) {
		t.Errorf("%s is new; unexport it, move it to internal/, or give its reason in %s", name, exportsFile)
	}
}

// exports returns the exported names of the daemon's packages, as folder.Name and folder.Type.Member.
func exports(t *testing.T, tree fs.FS) map[string]bool {
	names := map[string]bool{}
	err := fs.WalkDir(tree, ".", func(file string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && mayGrow.MatchString(file) {
			return fs.SkipDir
		}
		if err != nil || path.Ext(file) != ".go" || strings.HasSuffix(file, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(tree, file)
		if err != nil {
			return err
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, text, parser.SkipObjectResolution)
		if err != nil || parsed.Name.Name == "main" {
			return err
		}
		declared(parsed, "", func(name string) { names[path.Dir(file)+"."+name] = true })
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}

// declared calls add with each exported name that a node declares, after a prefix.
func declared(node ast.Node, prefix string, add func(string)) {
	ast.Inspect(node, func(n ast.Node) bool {
		owner, names := prefix, []*ast.Ident(nil)
		switch n := n.(type) {
		case *ast.FuncDecl:
			if names = append(names, n.Name); n.Recv != nil {
				owner = strings.TrimPrefix(types.ExprString(n.Recv.List[0].Type), "*") + "."
			}
		case *ast.TypeSpec:
			names = append(names, n.Name)
			declared(n.Type, n.Name.Name+".", add)
		case *ast.ValueSpec:
			names = n.Names
		case *ast.Field:
			names = n.Names
		default:
			return true
		}
		for _, name := range names {
			if name.IsExported() && ast.IsExported(owner+name.Name) {
				add(owner + name.Name)
			}
		}
		return false
	})
}
