package expr

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// purpose is what a call compares its operands for.
type purpose bool

const (
	forEquality purpose = false
	forOrder    purpose = true
)

// compare decides how a call compares the values of its operands. It gives the call a comparer unless CEL's own comparison
// has the result of SQL.
func (t *tracer) compare(e ast.Expr, operands []ast.Expr, origins []Origin, p purpose) {
	var all Origin
	shapes := true
	for _, o := range origins {
		all, shapes = all.or(o), shapes && o.shape
	}
	if shapes {
		t.Impossible = append(t.Impossible, problemAt(t.checked, e,
			"unequal geometries can have the same GeoJSON, which lacks the coordinate M; compare their members, such as coordinates"))
		return
	}
	t.widenCompared(e, operands, origins)
	m := &comparer{knowsNaN: len(all.numbers) > 0, breaksTies: t.BreakTies && len(all.literals) == 0}
	typ, err := comparedType(origins, all)
	if typ != nil {
		for i, o := range origins {
			if o.isPadded() && !sqlvalue.IsPadded(typ) {
				t.cast(operands[i], asUnpadded)
				t.depend("expressions compare character(n) with text")
			}
		}
		if m.literals, err = readLiterals(typ, all.literals); err == nil && p == forOrder {
			err = t.chooseOrder(m, typ, all.Collations())
		} else if err == nil {
			err = t.chooseEquality(m, typ, all)
		}
	}
	switch {
	case err != nil:
		t.impossible(e, err)
		return
	case len(m.literals) > 0:
		t.depend("expressions read literals")
	case !m.knowsNaN && m.equality == sqlvalue.Same && m.order == sqlvalue.Order{}:
		return
	}
	t.comparers[e.ID()] = m
}

// widenCompared converts a real that is compared with another type of number. SQL converts the other way if the list of
// IN has several literals.
func (t *tracer) widenCompared(e ast.Expr, operands []ast.Expr, origins []Origin) {
	if len(operands) != 2 || e.AsCall().FunctionName() == operators.In && operands[1].AsList().Size() > 1 {
		return
	}
	for i, o := range origins {
		if o.isReal() && !origins[1-i].isReal() && !fitsReal(operands[1-i]) {
			t.cast(operands[i], asWidened)
		}
	}
}

// fitsReal reports whether an expression is a literal that a real holds and shows exactly.
func fitsReal(e ast.Expr) bool {
	f, ok := literalNumber(e)
	return ok && exactReal(f) == f && shownReal(f) == f
}

// literalNumber returns the value of a number that is written out, or 0 and false.
func literalNumber(e ast.Expr) (float64, bool) {
	if name := e.AsCall().FunctionName(); name == asDouble || name == "dyn" {
		e = e.AsCall().Args()[0]
	}
	if e.Kind() != ast.LiteralKind || !isNumber(e.AsLiteral()) {
		return 0, false
	}
	return floatOf(e.AsLiteral()), true
}

// shownReal rounds a number to a real, and returns the number that its shortest text denotes.
func shownReal(f float64) float64 {
	shown, _ := strconv.ParseFloat(strconv.FormatFloat(exactReal(f), 'g', -1, 32), 64) // it reads what Go writes
	return shown
}

// ChosenType returns the type of the columns whose texts the value has, or nil if there are none. The error says why not
// every value is Postgres' text of that type.
func (o Origin) ChosenType() (*row.Type, error) {
	t, err := comparedType([]Origin{o}, o)
	if t == nil {
		return o.textType(), err
	}
	texts, err := readLiterals(t, o.literals)
	for _, literal := range o.literals {
		if text, differs := texts[literal]; differs {
			return t, fmt.Errorf("write %q as %q", literal, text)
		}
	}
	return t, err
}

// comparedType returns the type as which SQL compares the texts of operands, or nil if they have none. all is the union
// of the origins.
func comparedType(origins []Origin, all Origin) (*row.Type, error) {
	if len(all.texts) == 0 {
		return nil, nil
	}
	for _, other := range all.texts {
		if first := all.texts[0]; familyOf(first) != familyOf(other) {
			return nil, fmt.Errorf("SQL does not compare %s with %s", first.Name, other.Name)
		}
	}
	if all.texts[0].Class != row.String || all.texts[0].BaseName() == "xml" {
		return all.texts[0], nil
	}
	var common *row.Type
	for _, o := range origins {
		switch typ := o.textType(); {
		case typ == nil:
		case common == nil, sqlvalue.IsPadded(typ) && sqlvalue.IsVarchar(common):
			common = typ
		case typ.BaseName() != common.BaseName() && !(sqlvalue.IsPadded(common) && sqlvalue.IsVarchar(typ)):
			common = anyText
		}
	}
	typ := *common
	typ.Collation = row.Collation{}
	for _, c := range all.Collations() { // a nondeterministic one is never the database's, which yields to any other
		if !typ.Collation.Nondeterministic && c != (row.Collation{}) {
			typ.Collation = c
		}
	}
	return &typ, nil
}

// familyOf returns the same name for the types that SQL compares with each other.
func familyOf(t *row.Type) string {
	switch name := t.BaseName(); {
	case t.Class == row.String && name != "xml":
		return "text"
	case name == "cidr":
		return "inet"
	case name == "bit varying":
		return "bit"
	default:
		return name
	}
}

// wrongLiteral is a literal that is no value of its type. A comparison of texts would not mend it.
type wrongLiteral struct{ error }

// readLiterals returns Postgres' text of each literal that is written in another way.
func readLiterals(t *row.Type, literals []string) (map[string]string, error) {
	if t.BaseName() == "cidr" { // its operators are those of inet
		t = &row.Type{Name: "inet", Class: row.Network}
	}
	texts := map[string]string{}
	for _, literal := range literals {
		if t.Class == row.Enum && t.Labels == "" {
			break // a release has stored the type
		}
		text, err := sqlvalue.Parse(t, literal)
		switch {
		case errors.Is(err, sqlvalue.ErrNoLiterals):
			return nil, err
		case err != nil:
			return nil, wrongLiteral{err}
		}
		if text != literal {
			texts[literal] = text
		}
	}
	return texts, nil
}

func (t *tracer) chooseEquality(m *comparer, typ *row.Type, all Origin) (err error) {
	if m.breaksTies {
		return nil
	}
	m.equality, err = sqlvalue.EqualityOf(typ)
	if slices.ContainsFunc(all.texts, func(t *row.Type) bool { return t.BaseName() == "cidr" }) {
		m.equality = sqlvalue.Address
	}
	if m.equality != sqlvalue.Same {
		t.depend(strings.TrimSpace(fmt.Sprintf("expressions compare by %s %s", m.equality, m.equality.Rules())))
	}
	return err
}

var errCollations = errors.New("the texts have different collations")

func (t *tracer) chooseOrder(m *comparer, typ *row.Type, collations []row.Collation) (err error) {
	if len(collations) > 1 && !typ.Collation.Nondeterministic {
		return errCollations
	}
	m.order, err = sqlvalue.OrderOf(typ)
	if m.order != (sqlvalue.Order{}) {
		t.depend("expressions order by " + m.order.Name())
	}
	if typ.Class == row.Enum && !slices.Contains(t.Labels, typ.Labels) {
		t.Labels = append(t.Labels, typ.Labels)
	}
	return err
}
