package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
)

// engines are in the order of the columns.
var engines = []struct{ name, title string }{
	{"postgres", "Postgres"}, {"elasticsearch-8", "Elasticsearch 8"}, {"elasticsearch-9", "Elasticsearch 9"}, {"opensearch-2", "OpenSearch 2.19"}, {"opensearch-3", "OpenSearch 3.6"},
}

// engineTable returns the questions that the search engines answer differently. dir has a file for each engine.
func engineTable(dir, _ string) (string, error) {
	header, line := "| |", "|---|"
	var questions []string
	answers := map[string][]string{}
	for _, engine := range engines {
		var list [][2]string // question and answer
		if err := readJSON(filepath.Join(dir, engine.name+".json"), &list); err != nil {
			return "", err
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
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n%s\n", header, line)
	for _, question := range questions {
		if len(slices.Compact(slices.Clone(answers[question]))) == 1 {
			continue // all answer alike
		}
		fmt.Fprintf(&b, "| %s | %s |\n", strings.ReplaceAll(question, "|", "\\|"), strings.Join(answers[question], " | "))
	}
	return b.String(), nil
}
