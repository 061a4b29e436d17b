package envelopes

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
)

// uses returns the columns that the rule reads in its own table.
func (r *Rule) uses() ColumnUses {
	uses := slices.Concat(r.when.uses("when"), r.subject.uses("subject"), r.data.uses("data"))
	for _, w := range r.with {
		for _, on := range w.on {
			uses = append(uses, ColumnUse{Setting: "with." + w.name + ".on", Column: on.ours})
		}
	}
	return uses
}

// uses returns the columns that w reads in the other table.
func (w *withRows) uses() ColumnUses {
	uses := w.data.uses("with." + w.name + ".data")
	for _, on := range w.on {
		uses = append(uses, ColumnUse{Setting: "with." + w.name + ".on", Column: on.theirs})
	}
	return uses
}

func (t *template) uses(setting string) ColumnUses {
	uses := t.expression.uses(setting)
	for _, member := range t.members {
		uses = append(uses, member.uses(setting+"."+member.name)...)
	}
	return uses
}

// uses returns the names that an expression selects or tests for. It omits the members of a column, as in after.a.b.
func (e expression) uses(setting string) (uses ColumnUses) {
	root := expr.Parse(e.text)
	if root == nil {
		return nil
	}
	add := func(name string, of ast.Expr) {
		if name != "" && of.Kind() != ast.SelectKind {
			uses = append(uses, ColumnUse{Setting: setting, Column: name})
		}
	}
	ast.PreOrderVisit(root, ast.NewExprVisitor(func(x ast.Expr) {
		switch call := x.AsCall(); {
		case x.Kind() == ast.SelectKind:
			add(x.AsSelect().FieldName(), x.AsSelect().Operand())
		case call.FunctionName() == operators.OptSelect:
			name, _ := call.Args()[1].AsLiteral().(types.String)
			add(string(name), call.Args()[0])
		case call.FunctionName() == operators.In && call.Args()[1].AsIdent() == "changed":
			name, _ := call.Args()[0].AsLiteral().(types.String)
			add(string(name), call.Args()[1])
		}
	}))
	return uses
}

// bindColumns updates the bindings was for a rule or outbox that reads table. text is its declaration. History.Next
// describes applied.
func (cfg *Config) bindColumns(was Bindings, text, table string, uses ColumnUses, applied []*row.Schema) Bindings {
	digest := fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
	if applied == nil && digest == was.File || cfg.Tables == nil || cfg.Versions == nil {
		return was
	}
	var names []string
	for _, use := range uses {
		names = append(names, use.Column)
	}
	var tables []*row.Schema
	for _, s := range slices.Concat(applied, cfg.Tables()) {
		isNamed := s.QualifiedName() == table || (&Outbox{Table: table}).Names(cfg.Versions(s.OID))
		if isNamed && !slices.ContainsFunc(tables, func(first *row.Schema) bool { return first.OID == s.OID }) {
			tables = append(tables, s)
		}
	}
	return was.Next(digest, slices.Compact(slices.Sorted(slices.Values(names))), tables, func(oid uint32) []*row.Schema {
		all := cfg.Versions(oid)
		if len(all) == 0 {
			return nil
		}
		return eraOf(all[len(all)-1], all)
	})
}

// eraOf returns the definitions in which column numbers mean the same as in s. It omits those of replaced tables.
func eraOf(s *row.Schema, all []*row.Schema) []*row.Schema {
	return slices.DeleteFunc(slices.Clone(all), func(v *row.Schema) bool { return v.OID != s.OID || v.Era != s.Era })
}

// renamed returns v with the column names that a declaration uses. Without bindings, it returns v as it is. The error
// wraps ErrUnfit.
func (v tableVersions) renamed(b Bindings, uses ColumnUses) (_ tableVersions, err error) {
	if b.File == "" {
		return v, nil
	}
	h := TableHistoryOf(v.then, eraOf(v.then, v.all), v.now)
	if h.Latest = v.latest; v.latest == nil || v.latest.Era != v.then.Era {
		h.Latest = &row.Schema{} // no apply can end a wait, so a swap is followed
	}
	if !v.isPast() || v.now.Era != v.then.Era {
		h.Later = nil
	}
	if v.then, err = b.Rename(v.then, uses, h); err != nil {
		return v, fmt.Errorf("%w: %w", ErrUnfit, err)
	}
	return v, nil
}
