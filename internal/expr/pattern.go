package expr

import (
	"regexp"
	"strings"

	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// compilePattern compiles the regular expression of a call if it is a literal. A mistake in it is then found early, and
// matches and regex.replace do not compile it for each evaluation.
func compilePattern(c *call) error {
	if c.name != overloads.Matches && !strings.HasPrefix(c.name, "regex.") {
		return nil
	}
	literal, ok := constant(c.args[1]).(types.String)
	if !ok {
		return nil
	}
	pattern, err := regexp.Compile(string(literal))
	if err != nil {
		return err
	}
	if c.name == overloads.Matches {
		c.own = onText(func(text string) ref.Val { return types.Bool(pattern.MatchString(text)) })
	} else if c.name == "regex.replace" && len(c.args) == 3 {
		// cel-go expands references to groups, such as \1.
		if with, ok := constant(c.args[2]).(types.String); ok && !strings.Contains(string(with), `\`) {
			c.own = onText(func(text string) ref.Val { return types.String(pattern.ReplaceAllLiteralString(text, string(with))) })
		}
	}
	return nil
}

// onText returns a function of a call's first argument, which is a text.
func onText(fn func(string) ref.Val) function {
	return func(_ *call, _ *frame, args []ref.Val) ref.Val {
		if text, ok := args[0].(types.String); ok {
			return fn(string(text))
		}
		return nil
	}
}
