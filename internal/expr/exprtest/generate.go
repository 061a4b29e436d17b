package exprtest

import (
	"math/rand/v2"
	"regexp"
	"strings"
)

var (
	rowVariable  = regexp.MustCompile(`\br\.`)
	nullableType = regexp.MustCompile(`wrapper\((\w+)\)`)
	placeholder  = regexp.MustCompile(`\$[A-Z]`)
)

// production has the ways to write a kind of expression. In a form, $I, $D, $B, $S and $L stand for an integer, a
// double, a condition, a text and a list, and $N for any number.
type production struct{ leaves, forms []string }

var grammar = map[string]production{
	"$I": {
		strings.Fields("0 1 2 3 100 -4 r.i r.i r.k r.id r.j.i r.j.i r.j['i'] r.j.l[0] r.ni"),
		[]string{
			"($I + $I)", "($I - $I)", "($I * $I)", "($I / $I)", "($I / 2)", "($I % $I)", "-($I)", "int($D)", "size($S)", "size($L)",
			"($B ? $I : $I)", "math.abs($I)", "math.sign($I)", "math.least($I, $I)", "math.greatest($I, $I, $I)",
		},
	},
	"$D": {
		strings.Fields("0.0 0.1 0.2 2.0 3.0 100.0 -2.5 1e3 19.99 r.a r.a r.b r.c r.d r.e r.f r.j.d r.j['d'] r.j.l[1] r.nd"),
		[]string{
			"($D + $D)", "($D - $D)", "($D * $D)", "($D / $D)", "($D + $D)", "($D * $D)", "($D * $I)", "($N + $N)", "($N / $N)", "-($D)",
			"double($I)", "double(r.j.s)", "($B ? $D : $D)", "math.round($D)", "math.floor($D)", "math.ceil($D)", "math.trunc($N)",
			"math.abs($D)", "math.sign($D)", "math.sqrt($N)", "math.least($D, $D)", "math.greatest($N, $N)", "math.least($L)",
		},
	},
	"$B": {
		strings.Fields("true false r.t r.t r.nb has(r.j.i) has(r.j.x) has(r.j.n)"),
		[]string{
			"($N < $N)", "($D <= $D)", "($N > $N)", "($D >= $D)", "($D == $D)", "($I != $I)", "($N == $N)", "($N != null)", "($S == $S)",
			"($S < $S)", "($B && $B)", "($B || $B)", "!($B)", "($D in $L)", "($N in [7, 19.99, 100.0])", "($S in ['a', 'Wick'])", "($L == $L)",
			"$L.exists(x, x > $N)", "$L.all(x, x < $N)", "$L.exists_one(x, x >= $N)", "$S.startsWith($S)", "$S.matches('^W.c')",
			"({'a': $D} == {'a': $D})",
		},
	},
	"$S": {
		strings.Fields("'a' 'Wick' '' r.s r.s r.j.s r.ns"),
		[]string{"($S + $S)", "$S.upperAscii()", "($B ? $S : $S)", "$S.replace('i', $S)"},
	},
	"$L": {
		strings.Fields("r.j.l r.j.l r.j.m [0.1,0.2] [1,2]"),
		[]string{"[$D, $D]", "[$N, $N]", "($L + $L)", "$L.map(x, x * $N)", "$L.filter(x, x > $N)"},
	},
}

// roots are the forms of whole expressions.
var roots = []string{
	"$I", "$D", "$D", "$D", "$B", "$B", "$S", "$L", "string($N)", "[r.id, $D]", "{'a': $I, 'b': $D}", "$B ? $N : null", "$L[$I]",
}

// strays replace an operand now and then, so that there are mistakes and missing members.
var strays = strings.Fields("r.j.x r.j.n r.j.n.x r.j.s r.j.l r.t")

// generator writes random expressions over the row r.
type generator struct{ random *rand.Rand }

func (g *generator) expression() string {
	return g.fill(g.pick(roots), 1+g.random.IntN(3), true)
}

func (g *generator) pick(list []string) string { return list[g.random.IntN(len(list))] }

// fill replaces the placeholders of a form. Those of a root never become a bare name, which most places only copy.
func (g *generator) fill(form string, depth int, root bool) string {
	return placeholder.ReplaceAllStringFunc(form, func(kind string) string {
		if kind == "$N" {
			kind = g.pick([]string{"$I", "$D"})
		}
		switch {
		case !root && g.random.IntN(40) == 0:
			return g.pick(strays)
		case !root && (depth == 0 || g.random.IntN(3) == 0):
			return g.pick(grammar[kind].leaves)
		}
		return g.fill(g.pick(grammar[kind].forms), depth-1, false)
	})
}
