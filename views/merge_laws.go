package views

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
)

// trials is how many times a merge function is tested. The test values are the same in every process, so a view that
// was accepted once is accepted again.
const trials = 600

// trialCost bounds the work of all trials of a function, in CEL's units. A costlier function gets fewer trials.
const trialCost = 10_000_000

// checkMergeLaws tests a merge function with generated values, and reports a problem if the result depends on more than the
// rows.
//
// A function of two values must return the same in either order, and for the same value twice that value. For three
// values, the result must not depend on which two are merged first.
//
// In a function of two rows, a is always the first one in the order of the join, so the function need not decide ties.
// But of three rows, the same one must win whichever two are merged first.
//
// If the function fails even with two equal operands, it is not made for them, and they are skipped.
func (c *compiler) checkMergeLaws(m *merge, d *mergeDef) bool {
	t := newTrial(c.ctx, m)
	random := rand.New(rand.NewPCG(1, 2))
	for range trials {
		t.draw(random)
		if law := t.broken(); law != "" {
			c.failf(d.expr.line, "merge function: %s", t.simplified(law))
			return false
		}
	}
	return true
}

// trial has three rows with which a merge function is tested.
type trial struct {
	ctx     context.Context
	merge   *merge
	used    []int         // slots that the function reads
	domains [][]row.Value // the values to test in them, the simplest first
	chosen  [3][]int      // by row and used slot: index into the domain
	rows    [3]instance
	cost    uint64 // so far
}

func newTrial(ctx context.Context, m *merge) *trial {
	t := &trial{ctx: ctx, merge: m}
	words := vocabularyOf(m.function.program.Tree())
	target := m.join.target
	if m.result == evaluated {
		t.used = []int{m.slot}
	} else {
		for i := range target.slots {
			if words.members[target.slots[i].name] {
				t.used = append(t.used, i)
			}
		}
	}
	for _, slot := range t.used {
		domain := words.domain(&target.slots[slot].typ)
		if m.result != evaluated { // a merge of values ignores nulls
			domain = append(domain, row.Value{Kind: row.Null})
		}
		t.domains = append(t.domains, domain)
	}
	for i := range t.rows {
		t.rows[i] = instance{object: target, values: make([]row.Value, len(target.slots))}
		t.chosen[i] = make([]int, len(t.used))
	}
	return t
}

// draw fills the three rows with random values. A row has about half of its values from the row before it, because
// functions often fail at ties.
func (t *trial) draw(random *rand.Rand) {
	for i := range t.rows {
		for n := range t.used {
			choice := random.IntN(len(t.domains[n]))
			if i > 0 && random.IntN(2) == 0 {
				choice = t.chosen[i-1][n]
			}
			t.set(i, n, choice)
		}
	}
}

func (t *trial) set(i, n, choice int) {
	t.chosen[i][n] = choice
	t.rows[i].values[t.used[n]] = t.domains[n][choice]
}

// simplified replaces values of the rows by simpler ones while the function still breaks a law. It returns the law that
// the final values break.
func (t *trial) simplified(law string) string {
	for again := true; again; {
		again = false
		for i := range t.rows {
			for n := range t.used {
				for simpler, was := 0, t.chosen[i][n]; simpler < was; simpler++ {
					t.set(i, n, simpler)
					if found := t.broken(); found != "" {
						law, again = found, true
						break
					}
					t.set(i, n, was)
				}
			}
		}
	}
	return law
}

// broken returns the law that the function breaks with the three rows, or "".
func (t *trial) broken() string {
	x, y, z := t.operand(0), t.operand(1), t.operand(2)
	for _, v := range []ref.Val{x, y, z} {
		if types.IsError(t.call(v, v)) {
			return ""
		}
	}
	var law string
	if t.merge.result == evaluated {
		law = t.brokenByValues(x, y, z)
	} else {
		law = t.brokenByRows(x, y, z)
	}
	if t.cost > trialCost || t.ctx.Err() != nil {
		return "" // the last calls were not made
	}
	return law
}

func (t *trial) brokenByRows(x, y, z ref.Val) string {
	if one, other := types.IsError(t.call(x, y)), types.IsError(t.call(y, x)); one != other {
		if other {
			x, y = y, x
		}
		return fmt.Sprintf("it fails when a is %s and b is %s, and not the other way round", t.show(x), t.show(y))
	}
	left := t.choose(t.choose(x, y), z)
	for _, other := range []ref.Val{t.choose(x, t.choose(y, z)), t.choose(t.choose(x, z), y)} {
		if t.place(left) != t.place(other) {
			return fmt.Sprintf("which row wins depends on which two are merged first: of %s, %s and %s it is %s or %s",
				t.show(x), t.show(y), t.show(z), t.place(left), t.place(other))
		}
	}
	return ""
}

func (t *trial) brokenByValues(x, y, z ref.Val) string {
	if one, other := t.call(x, y), t.call(y, x); t.show(one) != t.show(other) {
		return fmt.Sprintf("the result depends on the order: %s with %s gives %s, and %s with %s gives %s; a merge of whole rows can leave ties to the join's order",
			t.show(x), t.show(y), t.show(one), t.show(y), t.show(x), t.show(other))
	}
	if twice := t.call(x, x); t.show(twice) != t.show(x) {
		return fmt.Sprintf("a value that two rows have is counted twice: %s with %s gives %s", t.show(x), t.show(x), t.show(twice))
	}
	if one, other := t.call(t.call(x, y), z), t.call(x, t.call(y, z)); t.show(one) != t.show(other) {
		return fmt.Sprintf("the result depends on which two are merged first: %s, %s and %s give %s or %s",
			t.show(x), t.show(y), t.show(z), t.show(one), t.show(other))
	}
	return ""
}

// operand returns a row, or its value, as the function gets it.
func (t *trial) operand(i int) ref.Val {
	if t.merge.result != evaluated {
		return (*rowValue)(&t.rows[i])
	}
	slot := t.merge.slot
	v, err := expr.ColumnValue(&t.merge.join.target.slots[slot].typ, t.rows[i].values[slot])
	if err != nil {
		return types.WrapErr(err)
	}
	return v
}

// errFails stands for any error of a merge function.
var errFails = types.NewErr("an error")

// call calls the function with two operands. It returns errFails after an error, once the trials have cost too much,
// and after the end of their context.
func (t *trial) call(a, b ref.Val) ref.Val {
	if types.IsError(a) || types.IsError(b) || t.cost > trialCost {
		return errFails
	}
	result, err := t.merge.function.program.EvalContext(t.ctx, &pair{a, b})
	t.cost += result.Cost
	if err != nil || result.Value == types.NullValue {
		return errFails
	}
	return result.Value
}

// choose calls the function with two rows as for a document: a is the one that comes first.
func (t *trial) choose(a, b ref.Val) ref.Val {
	if t.place(a) > t.place(b) {
		a, b = b, a
	}
	return t.call(a, b)
}

// place names a row by its position among the three.
func (t *trial) place(v ref.Val) string {
	for i, name := range []string{"the 1st", "the 2nd", "the 3rd"} {
		if v == (*rowValue)(&t.rows[i]) {
			return name
		}
	}
	return "an error"
}

// show returns an operand or a result as text for a message.
func (t *trial) show(v ref.Val) string {
	if types.IsError(v) {
		return "an error"
	}
	r, isRow := v.(*rowValue)
	if !isRow {
		text, err := appendCEL(nil, v)
		if err != nil {
			return "an error"
		}
		return string(text)
	}
	members := make([]string, len(t.used))
	for n, slot := range t.used {
		s := &r.object.slots[slot]
		members[n] = fmt.Sprintf("%s: %s", s.name, appendColumn(nil, &s.typ, r.values[slot]))
	}
	return "{" + strings.Join(members, ", ") + "}"
}
