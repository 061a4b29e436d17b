package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/httpapi/typegen"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/views"
)

type typesCmd struct {
	configFlag
	Views []string `arg:"" optional:"" name:"view" help:"The views. Default: all, or all that have the rule."`
	Lang  string   `required:"" help:"The language." enum:"ts,python,sql" placeholder:"LANGUAGE"`
	Rule  string   `help:"Print only what this access rule shows to end users." placeholder:"NAME"`
	Like  string   `help:"With --lang sql, the materialized view or table whose names and types to use. Default: public.VIEW." placeholder:"SCHEMA.NAME"`
}

// typeWriters has the function for each client.
var typeWriters = map[string]func(typegen.Model) []byte{
	"ts":     typegen.TypeScript,
	"python": typegen.Python,
}

// Run prints nothing unless all chosen views compile.
func (c *typesCmd) Run(a *app) error {
	cfg, err := c.load()
	if err != nil {
		return err
	}
	defs, err := c.definitions(cfg)
	switch {
	case err != nil:
		return badInput(err)
	case c.Lang == "sql":
		return c.printReplacement(a, cfg)
	case c.Like != "":
		return badInput(errors.New("--like needs --lang sql"))
	}
	compiled, err := compileWithSource(a.ctx, cfg, defs...)
	if err != nil {
		return err
	}
	model := typegen.Model{Rule: c.Rule}
	for i, view := range compiled {
		model.Views = append(model.Views, typegen.Describe(view, ruleNamed(defs[i], c.Rule)))
		// Events have whole documents, so a rule does not describe them.
		model.Views[i].Consumed = c.Rule == "" && slices.Contains(events.ConsumedViews(cfg), view.Name())
	}
	_, err = a.stdout.Write(typeWriters[c.Lang](model))
	return err
}

// printReplacement prints the SQL view that replaces a materialized view.
func (c *typesCmd) printReplacement(a *app, cfg *config.Config) error {
	switch {
	case len(c.Views) != 1 || c.Rule != "":
		return badInput(errors.New("--lang sql needs the name of one view, and takes no --rule"))
	case cfg.Postgres == nil:
		return badInput(fmt.Errorf("--lang sql needs a postgres section in %s", cfg.File))
	}
	client, err := sinks.PostgresClient(cfg, nil, nil)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(a.ctx, kind.CheckTimeout)
	defer cancel()
	sql, err := client.ReplacementSQL(ctx, c.Views[0], cmp.Or(c.Like, pgx.Identifier{"public", c.Views[0]}.Sanitize()))
	if err == nil {
		_, err = a.stdout.Write(output.AppendEscaped(nil, []byte(sql)))
	}
	return errors.Join(err, client.Close())
}

// definitions returns the views that the arguments and the rule choose, sorted by name.
func (c *typesCmd) definitions(cfg *config.Config) ([]*views.Definition, error) {
	defs, err := daemon.ParseViews(cfg)
	if err != nil {
		return nil, err
	}
	if len(defs) == 0 {
		return nil, fmt.Errorf("no file declares a view; see views in %s", cfg.File)
	}
	for _, name := range c.Views {
		def, err := definitionNamed(cfg, name)
		if err != nil {
			return nil, err
		}
		if c.Rule != "" && ruleNamed(def, c.Rule) == nil {
			return nil, unknownRule("view "+name+" has no rule", c.Rule, def)
		}
	}
	chosen := slices.DeleteFunc(slices.Clone(defs), func(def *views.Definition) bool {
		return len(c.Views) > 0 && !slices.Contains(c.Views, def.Name) || c.Rule != "" && ruleNamed(def, c.Rule) == nil
	})
	if len(chosen) == 0 {
		return nil, unknownRule("no view has a rule", c.Rule, defs...)
	}
	slices.SortStableFunc(chosen, func(a, b *views.Definition) int { return cmp.Compare(a.Name, b.Name) })
	return chosen, nil
}

// ruleNamed returns a rule of a view, or nil.
func ruleNamed(def *views.Definition, name string) *views.Rule {
	rules := def.Rules()
	if i := slices.IndexFunc(rules, func(r views.Rule) bool { return r.Name == name }); i >= 0 {
		return &rules[i]
	}
	return nil
}

// unknownRule returns an error that lists the rules of some views.
func unknownRule(problem, rule string, defs ...*views.Definition) error {
	var names []string
	for _, def := range defs {
		for _, r := range def.Rules() {
			names = append(names, r.Name)
		}
	}
	if len(names) == 0 {
		return fmt.Errorf("%s %q; add an access section, or leave out --rule", problem, rule)
	}
	slices.Sort(names)
	names = slices.Compact(names)
	return fmt.Errorf("%s %q; the rules are: %s%s", problem, rule, strings.Join(names, ", "), diag.Suggestion(rule, names))
}
