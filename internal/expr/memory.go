package expr

import (
	"fmt"
	"regexp"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	"cel.dev/cel-go/interpreter"
)

// maxBytes bounds the values that one evaluation holds. The limit of work cannot do that, because cel-go charges a call
// after it has run. Sizes are computed from the values, so every node and every replay has the same result.
const maxBytes = MaxJSONBytes

// Approximate sizes in bytes.
const (
	elementBytes = 32  // of an element of a list, without its text
	listBytes    = 96  // of an empty list
	mapBytes     = 384 // of an empty map
	matchBytes   = 64  // of the place of a match, and of each of its groups
	clauseBytes  = 512 // the most that format makes of a number
)

var errMemory = interpreter.EvalCancelledError{
	Cause: interpreter.MemoryLimitExceeded, Message: fmt.Sprintf("the expression needs more than %d MiB for its values", maxBytes>>20),
}

// estimate returns about how many bytes a call will need for its result.
type estimate func(args []ref.Val) int

// estimates has every function that makes texts or lists of unbounded size.
var estimates = map[string]estimate{
	operators.Add: copied, "string": copied, "bytes": copied, "reverse": copied, "slice": copied, "substring": copied,
	"lower": copied, "upper": copied, "lowerAscii": copied, "upperAscii": copied, "html.unescape": copied,
	"sort": copied, sortByKeys: copied, "distinct": copied, "optional.unwrap": copied, "unwrapOpt": copied,
	"flatten": whole, asUnpadded: whole, asWidened: whole, asReal: whole, "urlencode": escaped, "strings.quote": escaped,
	"join": joined, "format": formatted, "replace": replaced, "split": pieces, "lists.range": counted,
	"regex.replace": matched, "regex.extractAll": matched,
}

// searches are the functions whose work is the product of the sizes of their arguments.
var searches = []string{"indexOf", "lastIndexOf", "matches", "regex.extract", "regex.extractAll", "regex.replace"}

// admit ends the evaluation if a call would exceed a limit. cel-go turns the panic into an error, which || cannot drop.
func (c *call) admit(f *frame, args []ref.Val) {
	if costs := f.CostTracker(); c.searches && costs != nil {
		if least := types.String(""); costs.CostCall(c, args, least) > c.cfg.CostLimit-costs.ActualCost() {
			costs.EvalVarArgs(f, c.id, c, args, least)
		}
	}
	if c.estimate != nil && stateOf(f).held+c.estimate(args) > maxBytes {
		panic(errMemory)
	}
	if c.loops && len(args) == 2 {
		c.admitInLoop(f, args)
	}
}

// bytesPerUnit is how much of a nested value is visited for one unit of work.
const bytesPerUnit = 256

// admitInLoop counts the contents of what a loop collects or compares. cel-go counts only the outer list, although each
// read of a column makes a copy, and a list can have another one many times.
func (c *call) admitInLoop(f *frame, args []ref.Val) {
	switch args[0].(type) {
	case traits.MutableLister:
		var size int
		if lists, ok := args[1].(traits.Lister); ok && c.integerLists {
			size = copied(elements(lists))
		} else {
			size = addWhole(0, args[1])
		}
		e := stateOf(f)
		if e.collected += size; e.collected > maxBytes {
			panic(errMemory)
		}
		charge(f, size/bytesPerUnit)
	case traits.Lister, traits.Mapper:
		if c.name == operators.Equals || c.name == operators.NotEquals || c.name == operators.In {
			charge(f, addWhole(0, args[1])/bytesPerUnit)
		}
	}
}

// hold counts the result of a call.
func (c *call) hold(f *frame, result ref.Val) {
	if c.estimate != nil {
		stateOf(f).held += sizeOf(result) + c.appended
	}
}

// execInLoop evaluates a call, and no longer counts the values that were only needed for a number or a condition.
func (c *call) execInLoop(f *frame) ref.Val {
	e := stateOf(f)
	held, collected := e.held, e.collected
	result := c.exec(f)
	if _, isBool := result.(types.Bool); isBool || isNumber(result) {
		e.held, e.collected = held, collected
	}
	return result
}

// appendedBytes returns the size of the elements of a list literal, with the lists and maps that are written in them.
func appendedBytes(list ast.Expr) (size int) {
	for _, element := range list.AsList().Elements() {
		size += elementBytes
		ast.PreOrderVisit(element, ast.NewExprVisitor(func(e ast.Expr) {
			switch e.Kind() {
			case ast.ListKind:
				size += listBytes + e.AsList().Size()*elementBytes
			case ast.MapKind:
				size += mapBytes + e.AsMap().Size()*2*elementBytes
			}
		}))
	}
	return size
}

// sizeOf returns the size of a text, or of a list without the contents of its elements.
func sizeOf(v ref.Val) int {
	switch v := v.(type) {
	case types.String:
		return len(v)
	case types.Bytes:
		return len(v)
	case traits.MutableLister: // of a loop, which grows in place; see site.appended
		return 0
	case traits.Lister:
		length, _ := v.Size().(types.Int)
		return int(length) * elementBytes
	}
	return 0
}

// addWhole adds the size of a value with all that is in it, as often as it occurs. It stops soon after maxBytes.
func addWhole(size int, v ref.Val) int {
	size += sizeOf(v)
	switch v := v.(type) {
	case traits.Lister:
		for it := v.Iterator(); size <= maxBytes && it.HasNext() == types.True; {
			size = addWhole(size, it.Next())
		}
	case traits.Mapper:
		for it := v.Iterator(); size <= maxBytes && it.HasNext() == types.True; {
			key := it.Next()
			size = addWhole(size+elementBytes+sizeOf(key), v.Get(key))
		}
	case *types.Optional:
		if v.HasValue() {
			size = addWhole(size, v.GetValue())
		}
	}
	return size
}

// textAt returns an argument, or "" if it is missing or no text.
func textAt(args []ref.Val, i int) string {
	if i >= len(args) {
		return ""
	}
	text, _ := args[i].(types.String)
	return string(text)
}

// limited returns a count, or the argument that limits it.
func limited(count int, args []ref.Val, i int) int {
	if i < len(args) {
		if limit, ok := Integer(args[i]); ok && limit >= 0 {
			return min(count, int(limit))
		}
	}
	return count
}

func copied(args []ref.Val) (size int) {
	for _, arg := range args {
		size += sizeOf(arg)
	}
	return size
}

func whole(args []ref.Val) (size int) {
	for _, arg := range args {
		size = addWhole(size, arg)
	}
	return size
}

func escaped(args []ref.Val) int { return 3 * copied(args) }

func joined(args []ref.Val) int {
	return whole(args) + sizeOf(args[0])/elementBytes*len(textAt(args, 1))
}

func formatted(args []ref.Val) int {
	return 2*whole(args) + strings.Count(textAt(args, 0), "%")*clauseBytes
}

func replaced(args []ref.Val) int {
	text, old := textAt(args, 0), textAt(args, 1)
	return len(text) + limited(strings.Count(text, old), args, 3)*(len(textAt(args, 2))-len(old))
}

func pieces(args []ref.Val) int {
	return limited(strings.Count(textAt(args, 0), textAt(args, 1))+1, args, 2) * elementBytes
}

// counted is the estimate of lists.range, which refuses more than a million elements itself.
func counted(args []ref.Val) int { return limited(1_000_000, args, 0) * elementBytes }

// matched counts the matches of a regular expression only if a match at each byte would need much memory.
func matched(args []ref.Val) int {
	text, pattern, with := textAt(args, 0), textAt(args, 1), textAt(args, 2)
	size := func(matches, length int) int {
		places := matches * (1 + strings.Count(pattern, "(")) * matchBytes
		return len(text) + places + limited(matches, args, 3)*len(with) + strings.Count(with, `\`)*length
	}
	if most := size(len(text)+1, len(text)); most < maxBytes/16 {
		return most
	}
	compiled, err := regexp.Compile(pattern)
	if err != nil {
		return 0 // the call reports it
	}
	matches := 0
	rest := compiled.ReplaceAllStringFunc(text, func(string) string { matches++; return "" })
	return size(matches, len(text)-len(rest))
}
