package daemon

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// maxMethods is how many methods a type of the daemon or a package below it may have, including promoted ones.
const maxMethods = 40

// declaredType has the methods that a type declares, and the types that it embeds.
type declaredType struct {
	methods []string
	embeds  []ast.Expr
	file    *ast.File
}

// typeIndex has the types of packages by folder and name. It parses a folder when it is first needed.
type typeIndex struct {
	t        *testing.T
	packages map[string]map[string]*declaredType
}

func (x typeIndex) types(dir string) map[string]*declaredType {
	if all, ok := x.packages[dir]; ok {
		return all
	}
	all := map[string]*declaredType{}
	x.packages[dir] = all
	named := func(name string) *declaredType {
		if all[name] == nil {
			all[name] = &declaredType{}
		}
		return all[name]
	}
	names, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		x.t.Fatal(err)
	}
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			x.t.Fatal(err)
		}
		ast.Inspect(file, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.FuncDecl:
				if node.Recv != nil {
					receiver := named(baseType(node.Recv.List[0].Type).(*ast.Ident).Name)
					receiver.methods = append(receiver.methods, node.Name.Name)
				}
				return false
			case *ast.TypeSpec:
				named(node.Name.Name).declare(node.Type, file)
			}
			return true
		})
	}
	return all
}

// declare adds what the definition of a struct or an interface has.
func (d *declaredType) declare(definition ast.Expr, file *ast.File) {
	d.file = file
	var fields []*ast.Field
	switch definition := definition.(type) {
	case *ast.StructType:
		fields = slices.DeleteFunc(slices.Clone(definition.Fields.List), func(f *ast.Field) bool { return f.Names != nil })
	case *ast.InterfaceType:
		fields = definition.Methods.List
	}
	for _, f := range fields {
		if f.Names == nil {
			d.embeds = append(d.embeds, baseType(f.Type))
		} else {
			d.methods = append(d.methods, f.Names[0].Name)
		}
	}
}

// baseType removes the pointer and the type arguments from a type.
func baseType(e ast.Expr) ast.Expr {
	switch e := e.(type) {
	case *ast.StarExpr:
		return baseType(e.X)
	case *ast.IndexExpr:
		return baseType(e.X)
	case *ast.IndexListExpr:
		return baseType(e.X)
	}
	return e
}

// methods returns the names of the methods that the package of a type can call on it.
func (x typeIndex) methods(dir, name string) map[string]bool {
	d, all := x.types(dir)[name], map[string]bool{}
	if d == nil { // a predeclared type
		return all
	}
	for _, method := range d.methods {
		all[method] = true
	}
	for _, embedded := range d.embeds {
		switch embedded := embedded.(type) {
		case *ast.Ident:
			maps.Copy(all, x.methods(dir, embedded.Name))
		case *ast.SelectorExpr:
			promoted := x.methods(x.folder(d.file, embedded.X.(*ast.Ident).Name), embedded.Sel.Name)
			maps.DeleteFunc(promoted, func(method string, _ bool) bool { return !token.IsExported(method) })
			maps.Copy(all, promoted)
		}
	}
	return all
}

// folder returns the folder of the package that a file imports under a name.
func (x typeIndex) folder(file *ast.File, name string) string {
	for _, spec := range file.Imports {
		imported := strings.Trim(spec.Path.Value, `"`)
		if spec.Name != nil && spec.Name.Name == name || spec.Name == nil && path.Base(imported) == name {
			if dir, ok := strings.CutPrefix(imported, "github.com/lanternist/lanternist/"); ok {
				return path.Join("..", dir)
			}
			found, err := exec.CommandContext(x.t.Context(), "go", "list", "-find", "-f", "{{.Dir}}", imported).Output()
			if err != nil {
				x.t.Fatal(err)
			}
			return strings.TrimSpace(string(found))
		}
	}
	x.t.Fatalf("the import of %s was not found", name)
	return ""
}

func TestNoTypeHasTooManyMethods(t *testing.T) {
	x := typeIndex{t, map[string]map[string]*declaredType{}}
	if got := x.methods(".", "runner"); !got["Serve"] || !got["filling"] {
		t.Fatalf("own or promoted methods are not found: %v", got)
	}
	err := filepath.WalkDir(".", func(dir string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		if dir == "config" || dir == "front" { // a parser and a router have a method for each setting or route
			return fs.SkipDir
		}
		for name := range x.types(dir) {
			if methods := x.methods(dir, name); len(methods) > maxMethods {
				t.Errorf("%s in %s has %d methods, at most %d; divide it by job: %v", name, dir, len(methods), maxMethods, slices.Sorted(maps.Keys(methods)))
			} else if len(methods) > maxMethods/2 {
				t.Logf("%s in %s has %d methods", name, dir, len(methods))
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(x.packages["node"]) == 0 {
		t.Error("the types of package node were not checked")
	}
}
