package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/lanternist/lanternist/cmd/lanternist/check"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/internal/output"
)

type checkCmd struct {
	configFlag
	JSON bool `help:"Print as JSON."`
	SQL  bool `name:"sql" help:"Print only the SQL that gives a role the least privileges it needs. Everything else goes to stderr."`

	SchemaOnly bool   `help:"Check only the files and the tables, as in CI. It needs no replication, sink, daemon or secret."`
	Save       string `nonempty:"" placeholder:"FILE" help:"With --schema-only: store the tables and views in this file, before a migration."`
	Before     string `nonempty:"" placeholder:"FILE" help:"With --schema-only: compare with the file of --save, and say which views continue, are rebuilt or pause."`
}

// Run runs all checks, also after one has failed, and prints every problem.
func (c *checkCmd) Run(a *app) error {
	r, err := c.report(a.ctx)
	if a.ctx.Err() != nil {
		return context.Cause(a.ctx)
	}
	if err != nil {
		return err
	}
	if c.JSON {
		if err := output.JSON(a.stdout, r); err != nil {
			return err
		}
	} else if c.SchemaOnly {
		printSchemaReport(a.stdout, r)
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

// report runs the checks that the flags select.
func (c *checkCmd) report(ctx context.Context) (*check.Report, error) {
	switch {
	case !c.SchemaOnly && (c.Save != "" || c.Before != ""):
		return nil, badInput(errors.New("--save and --before need --schema-only"))
	case !c.SchemaOnly:
		return check.Run(ctx, c.File, c.SQL), nil
	case c.SQL:
		return nil, badInput(errors.New("--sql cannot be used with --schema-only, which does not check privileges"))
	case c.Save != "" && c.Before != "":
		return nil, badInput(errors.New("--save cannot be used with --before: run --save before the migration, and --before after it"))
	case c.Save != "":
		return check.Save(ctx, c.File, c.Save), nil
	case c.Before != "":
		return check.Predict(ctx, c.File, c.Before), nil
	}
	return check.Schema(ctx, c.File), nil
}

// printReport prints the plan, which may be long, before the problems. The last line is the verdict.
func printReport(out io.Writer, r *check.Report) {
	if r.Plan != nil {
		fmt.Fprintf(out, "%s\n\n%s\n", r.Heading(), r.Plan.Text())
	}
	if r.Estimate != nil {
		fmt.Fprintln(out, r.Estimate.Text())
	}
	printFindings(out, r, " Next: "+r.NextStep())
}

// printFindings prints the notes, the problems and the verdict.
func printFindings(out io.Writer, r *check.Report, next string) {
	for _, group := range groupNotes(r.Notes) {
		printNotes(out, group)
	}
	if len(r.Problems) > 0 {
		printProblems(out, r.Problems)
		fmt.Fprintln(out)
	}
	fmt.Fprintln(out, verdict(r, next))
}

// verdict returns the numbers of problems and warnings, or else of notes. next is appended if there is no problem.
func verdict(r *check.Report, next string) string {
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
	switch {
	case problems > 0 && warnings > 0:
		return fmt.Sprintf("Found %s and %s. Next: correct the above, and check again", output.Count(problems, "problem", "problems"), output.Count(warnings, "warning", "warnings"))
	case problems > 0:
		return fmt.Sprintf("Found %s. Next: correct the above, and check again", output.Count(problems, "problem", "problems"))
	case warnings > 0:
		return fmt.Sprintf("Found no problem, but %s.%s", output.Count(warnings, "warning", "warnings"), next)
	case len(r.Notes) > 0:
		return fmt.Sprintf("Found no problem, but %s.%s", output.Count(len(groupNotes(r.Notes)), "note", "notes"), next)
	}
	return "Nothing is wrong." + next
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
