package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// typesConfig adds two views to the configuration of explainConfig. Only customers has no rules.
func typesConfig(t *testing.T) string {
	file := explainConfig(t, "127.0.0.1:1")
	views := explainedView + `---
{view: customers, from: customers, fields: [id], cache: {}}
---
{view: items, from: items, fields: [id], cache: {}, access: [{rule: member, rows: all, fields: all}]}
`
	if err := os.WriteFile(filepath.Join(filepath.Dir(file), "orders.yaml"), []byte(views), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestTypesRefuses(t *testing.T) {
	file := typesConfig(t)
	for args, want := range map[string]string{
		"":                                  "--lang",
		"--lang go":                         `one of "ts","python"`,
		"--lang ts order":                   `did you mean "orders"?`,
		"--lang ts --rule membre":           `no view has a rule "membre"; the rules are: manager, member (did you mean "member"?)`,
		"--lang ts --rule manager items":    `view items has no rule "manager"; the rules are: member`,
		"--lang ts --rule member customers": "add an access section, or leave out --rule",
		"--lang sql":                        "the name of one view",
		"--lang ts --like public.orders":    "--like needs --lang sql",
		"--lang python":                     "read the tables of the source",
	} {
		code, stdout, stderr := lanternist(strings.Fields("types --config " + file + " " + args)...)
		if code != exitBadInput || stdout != "" || !strings.Contains(stderr, want) {
			t.Errorf("%q: exit code %d: %s%s", args, code, stdout, stderr)
		}
	}
}

func TestTypesChoosesViews(t *testing.T) {
	cmd := typesCmd{File: typesConfig(t)}
	cfg, err := cmd.load()
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ rule, views, want string }{
		{"", "", "customers items orders"},
		{"", "orders customers orders", "customers orders"},
		{"member", "", "items orders"},
		{"member", "orders", "orders"},
		{"manager", "", "orders"},
	} {
		cmd.Rule, cmd.Views = c.rule, strings.Fields(c.views)
		defs, err := cmd.definitions(cfg)
		var names []string
		for _, def := range defs {
			names = append(names, def.Name)
		}
		if err != nil || !slices.Equal(names, strings.Fields(c.want)) {
			t.Errorf("%+v: got %q, %v", c, names, err)
		}
	}
}

func TestTypesHasEveryLanguage(t *testing.T) {
	for _, lang := range []string{"ts", "python"} {
		if typeWriters[lang] == nil {
			t.Errorf("--lang %s has no writer", lang)
		}
	}
}
