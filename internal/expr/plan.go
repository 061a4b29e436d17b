package expr

import (
	"slices"

	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	"cel.dev/cel-go/interpreter"
)

// node is a planned expression.
type node = interpreter.InterpretableV2

// planner replaces the calls that cel-go has planned.
type planner struct {
	cfg       *Config
	sites     map[int64]site
	comparers map[int64]*comparer
	loops     bool
}

// decorate returns the node that is evaluated in place of n. The arguments of n are decorated already. cel-go's
// optimizer runs afterwards. It still builds constant lists and maps, but does not recognize the new calls.
func (p *planner) decorate(n node) (node, error) {
	planned, ok := n.(interpreter.InterpretableCall)
	if !ok || planned.Function() == operators.NotStrictlyFalse {
		return n, nil
	}
	name := planned.Function()
	c := &call{id: n.ID(), name: name, overload: planned.OverloadID(), args: planned.Args(), site: p.sites[n.ID()], cfg: p.cfg, loops: p.loops}
	if c.lazy = lazyFunctions[name]; c.lazy != nil {
		return c, nil
	}
	c.numeric, c.own, c.takesNull = numberOperators[name], ownFunctions[name], slices.Contains(takeNull, name)
	if name == operators.Divide && p.cfg.Columns != nil {
		c.numeric = refusingZero(c.numeric)
	}
	strict := p.cfg.Strictness.strictFunction(name)
	if strict != nil {
		c.own = strict
	}
	if p.cfg.Strictness != Lenient {
		restrictConversion(c)
	}
	c.byName, c.byOverload = originals()[name], originals()[c.overload]
	c.estimate, c.searches = estimates[name], slices.Contains(searches, name)
	if c.comparer = p.comparers[n.ID()]; c.comparer != nil {
		c.numeric = nil
		if p.loops { // a comparer copies texts, and a loop can put one text into a list many times
			c.estimate = whole
		}
		if _, ok := orderOperators[name]; ok {
			c.own = ordered
		}
	}
	switch {
	case name == operators.In && c.comparer == nil && strict == nil && c.overload == overloads.InList && areTexts(constant(c.args[1])):
		return n, nil // the optimizer makes a set of them
	case name == "distinct" || name == "sort" || name == sortByKeys:
		c.overload = "" // they charge their own cost
	case overloads.IsTypeConversionFunction(name) && len(c.args) == 1:
		if v := constant(c.args[0]); v != nil && v != types.NullValue {
			return fold(c)
		}
	}
	return c, compilePattern(c)
}

// constant returns the value of a node, or nil if that depends on variables.
func constant(n node) ref.Val {
	if c, ok := n.(interpreter.InterpretableConst); ok {
		return c.Value()
	}
	return nil
}

// areTexts reports whether a value is a list of texts.
func areTexts(v ref.Val) bool {
	list, ok := v.(traits.Lister)
	return ok && !slices.ContainsFunc(elements(list), func(v ref.Val) bool { return v.Type() != types.StringType })
}

// fold computes a call of constants, so that a mistake as in timestamp('noon') is found when it is compiled.
func fold(c *call) (node, error) {
	v := c.Eval(interpreter.EmptyActivation())
	if err, failed := v.(*types.Err); failed {
		return nil, err
	}
	return interpreter.NewConstValue(c.id, v), nil
}
