// Command enginetable writes the table of docs/engines.md from the findings of the engines' test suites. Its arguments are
// the folder with the findings, a file for each engine, and the page.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// titles has the engines in the order of the columns.
var titles = []struct{ name, title string }{
	{"postgres", "Postgres"}, {"elasticsearch-8", "Elasticsearch 8"}, {"elasticsearch-9", "Elasticsearch 9"}, {"opensearch-2", "OpenSearch 2.19"}, {"opensearch-3", "OpenSearch 3.6"},
}

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: engines FINDINGS PAGE")
		os.Exit(2) //nolint:forbidigo // this is a main
	}
	if err := update(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "engines:", err)
		os.Exit(1) //nolint:forbidigo // this is a main
	}
}

// The table is between these lines of the page.
const (
	begin = "<!-- written by make engines -->\n"
	end   = "<!-- end -->\n"
)

func update(dir, page string) error {
	text, err := os.ReadFile(page)
	if err != nil {
		return err
	}
	before, rest, found := strings.Cut(string(text), begin)
	_, after, closed := strings.Cut(rest, end)
	if !found || !closed {
		return fmt.Errorf("%s has no place for the table", page)
	}
	var table strings.Builder
	if err := write(&table, dir); err != nil {
		return err
	}
	return os.WriteFile(page, []byte(before+begin+table.String()+end+after), 0o644)
}

func write(w io.Writer, dir string) error {
	header, line := "| |", "|---|"
	var questions []string
	answers := map[string][]string{}
	for _, engine := range titles {
		text, err := os.ReadFile(filepath.Join(dir, engine.name+".json"))
		if err != nil {
			return err
		}
		var list [][2]string // question and answer
		if err := json.Unmarshal(text, &list); err != nil {
			return fmt.Errorf("%s: %w", engine.name, err)
		}
		header, line = header+" "+engine.title+" |", line+"---|"
		for _, d := range list {
			question, answer := d[0], d[1]
			if !slices.Contains(questions, question) {
				questions = append(questions, question)
			}
			answers[question] = append(answers[question], answer)
		}
	}
	fmt.Fprintf(w, "%s\n%s\n", header, line)
	for _, question := range questions {
		if len(slices.Compact(slices.Clone(answers[question]))) == 1 {
			continue // all answer alike
		}
		fmt.Fprintf(w, "| %s | %s |\n", strings.ReplaceAll(question, "|", "\\|"), strings.Join(answers[question], " | "))
	}
	return nil
}
