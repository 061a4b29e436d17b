package envelopes

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/yamlfile"
	"github.com/lanternist/lanternist/views"
)

// ParseFolds reads the folds of one file: one per YAML document, or a list of them. file is only for messages. The
// error is views.Problems. The folds that could be read are returned with it, so that a check can find further
// mistakes. CompileFolds compiles them.
func ParseFolds(file string, data []byte) ([]*Fold, error) {
	p := &ruleParser{yamlfile.Walker{File: file}}
	var folds []*Fold
	p.documents(data, func(n *yaml.Node) {
		if f := p.fold(n); f != nil {
			folds = append(folds, f)
		}
	})
	if len(folds) == 0 && len(p.Problems) == 0 {
		p.Addf(1, "no fold is declared here")
	}
	return folds, diag.Err[views.Problems](p.Problems)
}

var foldKeys = []string{"fold", "category", "columns", "on"}

// fold reads one fold.
func (p *ruleParser) fold(n *yaml.Node) *Fold {
	f := &Fold{file: p.File, line: n.Line, cases: map[string]*foldCase{}}
	p.Pairs(n, "a fold", foldKeys, func(key, value *yaml.Node) {
		switch key.Value {
		case "fold":
			if f.Name = p.Text(value, "fold"); f.Name != "" && !diag.IsValidName(f.Name) {
				p.Addf(value.Line, "fold: %q is no name: %s", f.Name, diag.NameRule)
			}
		case "category":
			if f.Category = p.Text(value, "category"); strings.Contains(f.Category, "-") {
				p.Addf(value.Line, "category: %q cannot have a '-': a category is the part of a stream's name before the first one; did you mean %q?", f.Category, strings.SplitN(f.Category, "-", 2)[0])
			}
		case "columns":
			p.Pairs(value, "columns", nil, func(key, value *yaml.Node) { p.foldColumn(f, key, value) })
		case "on":
			p.Pairs(value, "on", nil, func(key, value *yaml.Node) { f.cases[key.Value] = p.foldCase(key, value) })
		}
	})
	if n.Kind != yaml.MappingNode {
		return nil
	}
	for _, needed := range []struct{ name, what string }{
		{"fold", "the name of the table, for example orders"}, {"category", "the category of its streams, for example order for order-42"},
		{"columns", "the columns of its table, for example {status: text, total: numeric}"}, {"on", "how events change a row, for example {order.placed: {status: \"'placed'\"}}"},
	} {
		if yamlfile.Find(n, needed.name) == nil {
			p.Addf(n.Line, "the fold has no %q: %s", needed.name, needed.what)
		}
	}
	return f
}

// foldColumn reads a column: its name and its type.
func (p *ruleParser) foldColumn(f *Fold, key, value *yaml.Node) {
	name := key.Value
	own := func(c row.Column) bool { return c.Name == name }
	switch {
	case slices.ContainsFunc(foldHead, own), slices.ContainsFunc(foldTail, own):
		p.Addf(key.Line, "columns: every fold has a column %q already", name)
		return
	case name == "delete", !diag.IsValidName(name):
		p.Addf(key.Line, "columns: %q cannot be the name of a column here", name)
		return
	}
	text := p.Text(value, "columns."+name)
	t, err := ColumnType(text)
	if err != nil && text != "" {
		p.Addf(value.Line, "columns.%s: %v", name, err)
	}
	// The column is added without a type, too, so that its uses are not reported as further mistakes.
	f.columns = append(f.columns, row.Column{Name: name, Type: t})
}

// foldCase reads what events of one type do.
func (p *ruleParser) foldCase(typ, n *yaml.Node) *foldCase {
	c := &foldCase{line: typ.Line}
	what := "on." + typ.Value
	p.Pairs(n, what, nil, func(key, value *yaml.Node) {
		switch key.Value {
		case "version":
			if err := value.Decode(&c.version); err != nil || c.version < 1 {
				p.Addf(value.Line, "%s.version must be a number from 1: the version of the event type that the expressions are written for", what)
			}
		case "delete":
			if err := value.Decode(&c.delete); err != nil || !c.delete {
				p.Addf(value.Line, "%s.delete can only be true", what)
			}
		default:
			c.set = append(c.set, &assignment{column: key.Value, expression: p.expression(value, what+"."+key.Value)})
		}
	})
	if c.delete && len(c.set) > 0 {
		p.Addf(typ.Line, "%s deletes the row, and cannot give it values as well", what)
	}
	slices.SortFunc(c.set, func(a, b *assignment) int { return strings.Compare(a.column, b.column) })
	return c
}
