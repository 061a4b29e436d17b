package main

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/lanternist/lanternist/internal/base/output"
	"github.com/lanternist/lanternist/internal/cli/check"
	"github.com/lanternist/lanternist/internal/engine/kind"
)

type checkCmd struct {
	configFlag
	JSON bool `help:"Print as JSON."`
	SQL  bool `name:"sql" help:"Print only the SQL that gives a role the least privileges it needs. Everything else goes to stderr."`
}

// Run runs all checks, also after one has failed, and prints every problem.
func (c *checkCmd) Run(a *app) error {
	r := check.Run(a.ctx, c.File, c.SQL)
	if a.ctx.Err() != nil {
		return context.Cause(a.ctx)
	}
	if c.JSON {
		if err := output.JSON(a.stdout, r); err != nil {
			return err
		}
	} else {
		out := a.stdout
		if c.SQL {
			out = a.stderr
			fmt.Fprint(a.stdout, r.SQL)
		}
		printReport(out, r)
	}
	for _, p := range r.Problems {
		if !p.Warning {
			return &exitError{code: exitBadInput}
		}
	}
	return nil
}

// printReport prints the plan, which may be long, before the problems. The last line is the verdict.
func printReport(out io.Writer, r *check.Report) {
	if r.Plan != nil {
		fmt.Fprintf(out, "%s\n\n%s\n", r.Heading(), r.Plan.Text())
	}
	for _, n := range r.Notes {
		fmt.Fprintf(out, "Note: %s\n   %s\n\n", indent(n.What), indent(n.Fix))
	}
	if len(r.Problems) > 0 {
		printProblems(out, r.Problems)
		fmt.Fprintln(out)
	}
	fmt.Fprintln(out, verdict(r))
}

// verdict returns the numbers of problems and warnings, and the next step.
func verdict(r *check.Report) string {
	problems, warnings := 0, 0
	for _, p := range r.Problems {
		if p.Warning {
			warnings++
		} else {
			problems++
		}
	}
	if r.Plan != nil {
		warnings += len(r.Plan.Warnings)
	}
	next := r.NextStep()
	switch {
	case problems > 0 && warnings > 0:
		return fmt.Sprintf("Found %s and %s. Next: correct the above, and check again", output.Count(problems, "problem", "problems"), output.Count(warnings, "warning", "warnings"))
	case problems > 0:
		return fmt.Sprintf("Found %s. Next: correct the above, and check again", output.Count(problems, "problem", "problems"))
	case warnings > 0:
		return fmt.Sprintf("Found no problem, but %s. Next: %s", output.Count(warnings, "warning", "warnings"), next)
	}
	return "Nothing is wrong. Next: " + next
}

func printProblems(out io.Writer, problems []kind.Problem) {
	for i, p := range problems {
		kind := ""
		if p.Warning {
			kind = " (warning)"
		}
		fmt.Fprintf(out, "%d. %s%s: %s\n", i+1, p.Where, kind, indent(p.What))
		if p.Fix != "" {
			fmt.Fprintf(out, "   fix: %s\n", indent(p.Fix))
		}
	}
}

func indent(text string) string { return strings.ReplaceAll(text, "\n", "\n        ") }
