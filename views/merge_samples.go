package views

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
)

// vocabulary has the names and literals of an expression. Near these values, its result may change.
type vocabulary struct {
	members  map[string]bool // selected from anything
	texts    []string
	integers []int64
	numbers  []float64
}

func vocabularyOf(root ast.Expr) *vocabulary {
	w := &vocabulary{members: map[string]bool{}}
	ast.PreOrderVisit(root, ast.NewExprVisitor(func(e ast.Expr) {
		switch e.Kind() {
		case ast.CallKind:
			if variable, member := expr.Selection(e); variable != "" { // a.?rank
				w.members[member] = true
			}
		case ast.SelectKind:
			w.members[e.AsSelect().FieldName()] = true
		case ast.LiteralKind:
			switch v := e.AsLiteral().(type) {
			case types.String:
				w.texts = append(w.texts, string(v))
			case types.Int:
				w.integers = append(w.integers, int64(v))
			case types.Double:
				w.numbers = append(w.numbers, float64(v))
			}
		}
	}))
	return w
}

// domain returns a few values of a type in text form, the simplest first.
func (w *vocabulary) domain(t *row.Type) []row.Value {
	var list []row.Value
	for _, text := range w.samples(t) {
		list = append(list, row.Value{Kind: row.Text, Text: []byte(text)})
	}
	return list
}

func (w *vocabulary) samples(t *row.Type) []string {
	switch t.Class {
	case row.Int:
		return w.integerTexts([]string{"1", "2", "0"})
	case row.Float, row.Numeric:
		list := w.integerTexts([]string{"1", "2", "0.5"})
		for _, n := range w.numbers {
			list = append(list, strconv.FormatFloat(n, 'f', -1, 64), strconv.FormatFloat(n+1, 'f', -1, 64))
		}
		return list
	case row.Bool:
		return []string{"f", "t"}
	case row.Bytea:
		return []string{`\x`, `\x01`, `\x02`}
	case row.Money:
		return []string{"$1.00", "$2.00", "$0.50"}
	case row.Date:
		return w.times([]string{"2026-01-01", "2026-01-02", "2000-01-01"}, time.DateOnly)
	case row.Timestamp:
		return w.times([]string{"2026-01-01 00:00:00", "2026-01-02 00:00:00", "2000-01-01 00:00:00"}, time.DateTime)
	case row.TimestampTZ:
		return w.times([]string{"2026-01-01 00:00:00+00", "2026-01-02 00:00:00+00", "2000-01-01 00:00:00+00"}, time.DateTime+"+00")
	case row.Array:
		return w.arrays(t.Elem)
	case row.JSON:
		return w.documents()
	}
	return append([]string{"a", "b", "ab", ""}, w.texts...)
}

// integerTexts adds the integers of the expression and their neighbours.
func (w *vocabulary) integerTexts(list []string) []string {
	for _, n := range w.integers {
		list = append(list, strconv.FormatInt(n, 10), strconv.FormatInt(n-1, 10), strconv.FormatInt(n+1, 10))
	}
	return list
}

// times adds the times that the expression names, and the days after them.
func (w *vocabulary) times(list []string, layout string) []string {
	for _, text := range w.texts {
		if at, err := time.Parse(time.RFC3339, text); err == nil {
			list = append(list, at.UTC().Format(layout), at.UTC().AddDate(0, 0, 1).Format(layout))
		}
	}
	return list
}

// arrays returns the empty array, and some arrays of one and two elements.
func (w *vocabulary) arrays(elem *row.Type) []string {
	quoted := func(texts ...string) string {
		for i := range texts {
			texts[i] = `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(texts[i]) + `"`
		}
		return "{" + strings.Join(texts, ",") + "}"
	}
	list := []string{"{}"}
	samples := w.samples(elem)
	for i, text := range samples {
		list = append(list, quoted(text), quoted(text, samples[(i+1)%len(samples)]))
	}
	return list
}

// documents returns JSON objects with the members that the expression names and one more, and some values of other
// kinds.
func (w *vocabulary) documents() []string {
	list := []string{"1", "2", `"a"`, `["a"]`, `["b"]`, "{}"}
	members := make([]string, 0, len(w.members))
	for name := range w.members {
		members = append(members, name)
	}
	slices.Sort(members)
	members = append(members, "_")
	for _, values := range [][]string{{"1"}, {"2"}, {"1", "2"}, {"2", "1"}, {`"a"`}} {
		pairs := make([]string, len(members))
		for i, name := range members {
			pairs[i] = string(row.AppendJSONString(nil, []byte(name))) + ":" + values[i%len(values)]
		}
		list = append(list, "{"+strings.Join(pairs, ",")+"}")
	}
	return list
}
