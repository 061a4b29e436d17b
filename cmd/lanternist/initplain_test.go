package main

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
)

// glossaryTerms matches the headings of the glossary, also in the plural.
func glossaryTerms(t *testing.T) *regexp.Regexp {
	terms := []string{"captured", "slot"} // short forms of two headings
	for line := range strings.Lines(string(readFile(t, "../../docs/reference/glossary.md"))) {
		if heading, ok := strings.CutPrefix(strings.TrimSpace(line), "### "); ok {
			terms = append(terms, strings.Split(regexp.QuoteMeta(heading), " and ")...)
		}
	}
	pattern := regexp.MustCompile(`(?i)\b(` + strings.Join(terms, "|") + `)(e?s)?\b`)
	if !pattern.MatchString("projectors") {
		t.Fatalf("the glossary has only %v", terms)
	}
	return pattern
}

func TestInitWritesFewSettingsAndPlainComments(t *testing.T) {
	db, terms := devstack.Postgres(t), glossaryTerms(t)
	t.Setenv("DATABASE_URL", db.URL())
	db.Exec(largeShop)
	setting := regexp.MustCompile(`(?m)^ *[^-#\s]`)
	comment := regexp.MustCompile(`(?m)# [^#\n]*$`) // the last of its line, because one before it is YAML
	for _, flags := range []string{
		"", "--tables orders", "--views products,orders --redis redis://127.0.0.1:1",
		"--redis redis://127.0.0.1:1 --elasticsearch http://127.0.0.1:1",
	} {
		dir := t.TempDir()
		if code, _, stderr := lanternist(append(strings.Fields("init "+flags), "--dir", dir)...); code != exitOK {
			t.Fatal(stderr)
		}
		config := filepath.Join(dir, "lanternist.yaml")
		if text := string(readFile(t, config)); len(setting.FindAllString(text, -1)) > 10 {
			t.Errorf("init %s: want at most ten lines of settings:\n%s", flags, text)
		}
		files, err := filepath.Glob(filepath.Join(dir, "views", "*.yaml"))
		if err != nil || len(files) == 0 {
			t.Fatalf("init %s has written no view: %v", flags, err)
		}
		for _, file := range append(files, config) {
			for _, text := range comment.FindAllString(string(readFile(t, file)), -1) {
				if term := terms.FindString(text); term != "" && !strings.HasPrefix(text, "# yaml-language-server:") {
					t.Errorf("%s has the term %q: %s", filepath.Base(file), term, text)
				}
			}
		}
	}
}
