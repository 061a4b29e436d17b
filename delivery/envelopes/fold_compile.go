package envelopes

import (
	"fmt"
	"slices"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/views"
)

// CompileFolds compiles folds that ParseFolds has read. registry has the declared event types, and may be nil. The
// error is views.Problems, with every mistake.
func CompileFolds(folds []*Fold, registry *contracts.Registry) ([]*Fold, error) {
	if registry == nil {
		registry = &contracts.Registry{}
	}
	var l diag.List
	named := map[string]*Fold{}
	compiled := make([]*Fold, 0, len(folds))
	for _, given := range folds {
		f := *given
		f.contracts = registry
		f.schema = newFoldSchema(f.Name, f.columns)
		if first := named[f.Name]; first != nil {
			l.Addf(f.file, f.line, "there is a fold %q already, in %s", f.Name, place(first.file, first.line))
		}
		named[f.Name] = &f
		for _, m := range f.compile() {
			l.Addf(f.file, m.line, "%s", m.text)
		}
		f.hash = f.sum()
		compiled = append(compiled, &f)
	}
	return compiled, diag.Err[views.Problems](l)
}

// compile compiles all expressions.
func (f *Fold) compile() (mistakes []ruleMistake) {
	s := newScope(map[string]tableVersions{"state": {then: f.schema}, "event": {then: storedEvents}}, map[string]*cel.Type{"data": cel.DynType}, false)
	cases := make(map[string]*foldCase, len(f.cases))
	for typ, given := range f.cases {
		c := *given
		c.set = make([]*assignment, len(given.set))
		mistakes = append(mistakes, f.checkType(typ, &c)...)
		for i, a := range given.set {
			made := *a
			mistakes = append(mistakes, f.assignment(s, typ, &made)...)
			c.set[i] = &made
		}
		cases[typ] = &c
	}
	f.cases = cases
	return mistakes
}

// checkType compares an event type with the declared ones.
func (f *Fold) checkType(typ string, c *foldCase) []ruleMistake {
	if c.version == 0 && len(f.contracts.Types()) == 0 {
		return nil
	}
	t, err := f.contracts.Type(typ)
	if err == nil && c.version != 0 {
		_, err = t.Version(c.version)
	}
	if err != nil {
		return []ruleMistake{{c.line, err.Error()}}
	}
	return nil
}

func (f *Fold) assignment(s *scope, typ string, a *assignment) []ruleMistake {
	what := "on." + typ + "." + a.column
	at := slices.IndexFunc(f.columns, func(c row.Column) bool { return c.Name == a.column })
	if at < 0 {
		names := columnNames(&row.Schema{Columns: f.columns})
		return []ruleMistake{{a.line, fmt.Sprintf("%s: columns has no %q%s", what, a.column, diag.Suggestion(a.column, names))}}
	}
	a.at = len(foldHead) + at
	if a.text == "" {
		return nil // the parser has reported that
	}
	p, mistakes := s.compile(a.expression, what)
	if p == nil {
		return mistakes
	}
	if t := &f.columns[at].Type; t.OID != 0 && !fits(t, p.typ.Kind()) {
		mistakes = append(mistakes, ruleMistake{a.line, fmt.Sprintf("%s is a %s, and the column a %s", what, expr.TypeName(p.typ), t.Name)})
	}
	a.program, a.path = p, dataPath(p.program.Tree())
	return mistakes
}

// dataPath returns the path of the value that an expression takes from the data, or nil if it does more than that.
func dataPath(e ast.Expr) (path []string) {
	for ; e.Kind() == ast.SelectKind && !e.AsSelect().IsTestOnly(); e = e.AsSelect().Operand() {
		path = append(path, e.AsSelect().FieldName())
	}
	if e.Kind() != ast.IdentKind || e.AsIdent() != "data" {
		return nil
	}
	slices.Reverse(path)
	return path
}
