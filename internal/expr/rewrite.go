package expr

import (
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// site describes the operands of a call as they are written.
type site struct {
	integerLists bool // it appends lists of integers, whose size follows from their length

	operands []string // for each argument its path, such as "row.total", or ""
	integer  bool     // an operand asks for integer arithmetic
	appended int      // the bytes that + adds to a list, as each step of map and filter does
}

// rewriter copies a checked tree into the one that is planned. Nodes keep their ids.
type rewriter struct {
	ast.ExprFactory
	checked *ast.AST
	source  []rune
	types   map[int64]*types.Type
	sites   map[int64]site
	casts   map[int64][]string // see tracer
	lastID  int64
	loops   bool

	strict    Strictness
	listParts map[int64]bool // see addListParts
}

func newRewriter(checked *ast.AST, text string, casts map[int64][]string, strict Strictness) *rewriter {
	listParts := map[int64]bool{}
	addListParts(checked.Expr(), listParts)
	return &rewriter{
		ExprFactory: ast.NewExprFactory(), checked: checked, source: []rune(text), casts: casts,
		types: maps.Clone(checked.TypeMap()), sites: map[int64]site{}, lastID: ast.MaxID(checked), strict: strict, listParts: listParts,
	}
}

func (r *rewriter) tree() *ast.AST {
	return ast.NewCheckedAST(ast.NewAST(r.copy(r.checked.Expr()), r.checked.SourceInfo()), r.types, r.checked.ReferenceMap())
}

func (r *rewriter) copy(e ast.Expr) ast.Expr {
	copied := r.copyNode(e)
	if r.strict == StrictPresence && r.isOptionalMember(e) {
		copied = r.wrap(asKnown, copied)
	}
	for _, function := range r.casts[e.ID()] {
		copied = r.wrap(function, copied)
	}
	return copied
}

func (r *rewriter) copyNode(e ast.Expr) ast.Expr {
	switch e.Kind() {
	case ast.LiteralKind:
		if f, ok := e.AsLiteral().(types.Double); ok {
			return r.NewLiteral(e.ID(), r.exact(e.ID(), float64(f)))
		}
	case ast.SelectKind:
		s := e.AsSelect()
		if s.IsTestOnly() && r.strict == StrictPresence {
			return r.wrap(isPresent, r.NewSelect(e.ID(), r.copy(s.Operand()), s.FieldName()))
		} else if s.IsTestOnly() {
			return r.NewPresenceTest(e.ID(), r.copy(s.Operand()), s.FieldName())
		}
		return r.NewSelect(e.ID(), r.copy(s.Operand()), s.FieldName())
	case ast.ListKind:
		return r.NewList(e.ID(), r.copyAll(e.AsList().Elements()), e.AsList().OptionalIndices())
	case ast.MapKind:
		var entries []ast.EntryExpr
		for _, entry := range e.AsMap().Entries() {
			m := entry.AsMapEntry()
			entries = append(entries, r.NewMapEntry(entry.ID(), r.key(m.Key()), r.copy(m.Value()), m.IsOptional()))
		}
		return r.NewMap(e.ID(), entries)
	case ast.ComprehensionKind:
		c := e.AsComprehension()
		r.loops = true
		over := r.copy(c.IterRange())
		if r.strictness(e.ID()) == StrictPresence {
			over = r.wrap(asList, over)
		}
		return r.wrap(loop, r.NewComprehensionTwoVar(e.ID(), r.wrap(asRange, over), c.IterVar(), c.IterVar2(), c.AccuVar(),
			r.copy(c.AccuInit()), r.copy(c.LoopCondition()), r.copy(c.LoopStep()), r.copy(c.Result())))
	case ast.CallKind:
		return r.call(e.ID(), e.AsCall())
	}
	return e
}

func (r *rewriter) copyAll(list []ast.Expr) []ast.Expr {
	copies := make([]ast.Expr, len(list))
	for i, e := range list {
		copies[i] = r.copy(e)
	}
	return copies
}

// operandsOf returns the arguments of a call, after its receiver if it has one.
func operandsOf(c ast.CallExpr) []ast.Expr {
	if c.IsMemberFunction() {
		return append([]ast.Expr{c.Target()}, c.Args()...)
	}
	return c.Args()
}

func (r *rewriter) call(id int64, c ast.CallExpr) ast.Expr {
	name, operands := c.FunctionName(), operandsOf(c)
	if name == operators.Index || name == operators.OptIndex {
		return r.NewCall(id, name, r.copy(operands[0]), r.key(operands[1]))
	}
	args := r.copyAll(operands)
	switch name {
	case operators.LogicalAnd:
		name = and
	case operators.LogicalOr:
		name = or
	case operators.Conditional:
		if r.strictness(id) == Lenient {
			args[0] = r.wrap(holds, args[0])
		} else {
			args[0] = r.wrap(asKnown, args[0])
		}
	case coalesce:
		if r.strictness(id) == StrictPresence {
			return args[0]
		}
	}
	s := site{integer: slices.ContainsFunc(operands, asksForInteger)}
	for _, operand := range operands {
		s.operands = append(s.operands, pathOf(operand))
	}
	if name == operators.Add {
		s.appended = appendedBytes(operands[1])
		s.integerLists = r.checked.GetType(operands[1].ID()).IsExactType(types.NewListType(types.NewListType(types.IntType)))
	}
	r.sites[id] = s
	if c.IsMemberFunction() {
		return r.NewMemberCall(id, name, args[0], args[1:]...)
	}
	return r.NewCall(id, name, args...)
}

// key copies an index or a key. cel-go finds elements only by its own values, so it must not be a Decimal.
func (r *rewriter) key(e ast.Expr) ast.Expr {
	if e.Kind() == ast.LiteralKind {
		return e
	}
	return r.wrap(asKey, r.copy(e))
}

// wrap returns a call with one argument, whose type it has.
func (r *rewriter) wrap(function string, e ast.Expr) ast.Expr {
	r.lastID++
	r.types[r.lastID], r.sites[r.lastID] = r.types[e.ID()], site{operands: []string{pathOf(e)}}
	return r.NewCall(r.lastID, function, e)
}

var doubleLiteral = regexp.MustCompile(`^[-\s]*([0-9]*\.?[0-9]+(?:[eE][-+]?[0-9]+)?)`)

// exact returns the number that a literal denotes. The parser has rounded it to f, so its digits come from the source.
func (r *rewriter) exact(id int64, f float64) ref.Val {
	text := strconv.FormatFloat(math.Abs(f), 'e', -1, 64)
	if at, ok := r.checked.SourceInfo().GetOffsetRange(id); ok && at.Start >= 0 && int(at.Start) < len(r.source) {
		rest := r.source[at.Start:min(int(at.Start)+2*maxDigits, len(r.source))]
		if m := doubleLiteral.FindStringSubmatch(string(rest)); m != nil {
			if written, err := strconv.ParseFloat(m[1], 64); err == nil && written == math.Abs(f) {
				text = m[1]
			}
		}
	}
	d := parseDecimal(text)
	if d == nil {
		return types.Double(f)
	}
	d.value.Negative = math.Signbit(f)
	return d
}

// pathOf returns the text of an expression that only names a value, such as data.items[0].price, and otherwise "".
func pathOf(e ast.Expr) string {
	var of ast.Expr
	var step string
	switch {
	case e.Kind() == ast.IdentKind && !strings.HasPrefix(e.AsIdent(), "@"):
		return e.AsIdent()
	case e.Kind() == ast.SelectKind && !e.AsSelect().IsTestOnly():
		of, step = e.AsSelect().Operand(), "."+e.AsSelect().FieldName()
	case e.Kind() == ast.CallKind && e.AsCall().FunctionName() == operators.Index && e.AsCall().Args()[1].Kind() == ast.LiteralKind:
		of, step = e.AsCall().Args()[0], "["+types.Format(e.AsCall().Args()[1].AsLiteral())+"]"
	default:
		return ""
	}
	if path := pathOf(of); path != "" {
		return path + step
	}
	return ""
}

// Selection returns the parts of variable.member or variable.?member. For any other expression, variable is "".
func Selection(e ast.Expr) (variable, member string) {
	switch {
	case e.Kind() == ast.SelectKind:
		return e.AsSelect().Operand().AsIdent(), e.AsSelect().FieldName()
	case e.Kind() == ast.CallKind && e.AsCall().FunctionName() == operators.OptSelect:
		name, _ := e.AsCall().Args()[1].AsLiteral().(types.String)
		return e.AsCall().Args()[0].AsIdent(), string(name)
	}
	return "", ""
}

// isArithmetic reports whether an expression is a call of +, -, * or /.
func isArithmetic(e ast.Expr) bool {
	return e.Kind() == ast.CallKind && slices.Contains(
		[]string{operators.Add, operators.Subtract, operators.Multiply, operators.Divide, operators.Negate}, e.AsCall().FunctionName())
}

// asksForInteger reports whether an expression calculates with the result of int, uint, size or %.
func asksForInteger(e ast.Expr) bool {
	if isArithmetic(e) {
		return slices.ContainsFunc(e.AsCall().Args(), asksForInteger)
	}
	return e.Kind() == ast.CallKind && slices.Contains(
		[]string{overloads.TypeConvertInt, overloads.TypeConvertUint, overloads.Size, operators.Modulo}, e.AsCall().FunctionName())
}
