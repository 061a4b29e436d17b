package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	shownCommand = regexp.MustCompile("(?m)(?:^|`)lanternist ([a-z][^#`|>\n]*)")
	shellWord    = regexp.MustCompile(`'([^']*)'|"([^"]*)"|(\S+)`)
)

// TestCommandsInDocs parses the commands that README.md and the pages in docs/ show. None may have a flag or an
// argument that does not exist.
func TestCommandsInDocs(t *testing.T) {
	pages, err := filepath.Glob("../../docs/*/*.md")
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for _, page := range append(pages, "../../README.md") {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range shownCommand.FindAllStringSubmatch(string(text), -1) {
			if strings.Contains(m[1], "…") {
				continue
			}
			var args []string
			for _, word := range shellWord.FindAllStringSubmatch(m[1], -1) {
				args = append(args, word[1]+word[2]+word[3])
			}
			found++
			// A sentence may name a group of commands, or leave out what a command needs.
			_, err := parse(args, io.Discard)
			if err != nil && !errors.Is(err, errHelped) && !strings.HasPrefix(err.Error(), "expected ") && !strings.HasPrefix(err.Error(), "missing flags") {
				t.Errorf("%s: lanternist %s: %v", filepath.Base(page), m[1], err)
			}
		}
	}
	if found == 0 {
		t.Error("no command was found")
	}
}

// TestMetricsInDocs finds metrics that docs/reference/metrics.md does not describe.
func TestMetricsInDocs(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/metrics.md")
	if err != nil {
		t.Fatal(err)
	}
	promised, err := os.ReadFile(surfaceFile)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(promised)) {
		if words := strings.Fields(line); len(words) == 2 && words[0] == "metric" && !strings.Contains(string(page), "`"+words[1]+"`") {
			t.Errorf("docs/reference/metrics.md does not describe %s", words[1])
		}
	}
}
