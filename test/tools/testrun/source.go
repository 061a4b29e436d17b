package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// pkg is a package of the module in the current folder. go list sets the exported fields.
type pkg struct {
	ImportPath, Dir                           string
	Module                                    struct{ Path string }
	TestGoFiles, XTestGoFiles, IgnoredGoFiles []string

	tests     map[string]string // the part of each top-level test, or core, or manual
	testBytes int               // of the source of its tests
}

// in reports whether a pattern such as ./cdc or ./store/journal/... matches the package.
func (p *pkg) in(pattern string) bool {
	dir, below := strings.CutSuffix(strings.TrimSuffix(pattern, "/"), "/...")
	path := p.Module.Path + strings.TrimPrefix(dir, ".")
	return p.ImportPath == path || below && strings.HasPrefix(p.ImportPath, path+"/")
}

// listPackages returns all packages with their tests.
func listPackages(ctx context.Context) (all []*pkg, err error) {
	listed, err := outputOf(ctx, "go", "list", "-e", "-find", "-json=ImportPath,Dir,Module,TestGoFiles,XTestGoFiles,IgnoredGoFiles", "./...")
	if err != nil {
		return nil, err
	}
	var problems []error
	for d := json.NewDecoder(strings.NewReader(listed)); d.More(); {
		p := &pkg{tests: map[string]string{}}
		if err := d.Decode(p); err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		for _, file := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
			problems = append(problems, p.readTests(file))
		}
		all = append(all, p)
	}
	return all, errors.Join(problems...)
}

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)($|[^a-z])`)

// readTests adds the tests of a file. It refuses a call of testplan in any other place than the start of a test, because
// no run would select the code after it.
func (p *pkg) readTests(name string) error {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	p.testBytes += int(file.FileEnd - file.FileStart)
	var problems []error
	var test *ast.FuncDecl
	for node := range ast.Preorder(file) {
		if f, ok := node.(*ast.FuncDecl); ok && f.Recv == nil && testName.MatchString(f.Name.Name) && f.Name.Name != "TestMain" {
			test, p.tests[f.Name.Name] = f, core
		}
		switch part, marks := partOf(node); {
		case !marks:
		case part != "" && test != nil && len(test.Body.List) > 0 && test.Body.List[0].Pos() == node.Pos():
			p.tests[test.Name.Name] = part
		default:
			problems = append(problems, fmt.Errorf(
				"%s: call testplan in the first statement of a top-level test, with the part's name in quotes", files.Position(node.Pos())))
		}
	}
	return errors.Join(problems...)
}

// partOf reports whether a node calls testplan.Subject or testplan.Manual. The part is "" if it cannot be read.
func partOf(node ast.Node) (part string, marks bool) {
	call, ok := node.(*ast.CallExpr)
	if !ok || len(call.Args) < 2 {
		return "", false
	}
	function, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return "", false
	}
	if from, ok := function.X.(*ast.Ident); !ok || from.Name != "testplan" {
		return "", false
	}
	if function.Sel.Name == "Manual" {
		return manual, true
	}
	if name, ok := call.Args[1].(*ast.BasicLit); ok && name.Value != `"`+core+`"` {
		part = strings.Trim(name.Value, `"`)
	}
	return part, function.Sel.Name == "Subject"
}
