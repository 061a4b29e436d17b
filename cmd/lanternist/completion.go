package main

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/alecthomas/kong"
)

// printCompletions prints the commands, flags or choices that begin with the word before the cursor. line and cursor are
// the shell's COMP_LINE and COMP_POINT.
func printCompletions(stdout io.Writer, line, cursor string) {
	if n, err := strconv.Atoi(cursor); err == nil && n >= 0 && n < len([]rune(line)) {
		line = string([]rune(line)[:n])
	}
	cut := strings.LastIndexAny(line, " =") + 1
	begun, command, previous := line[cut:], newProgram(stdout).Model.Node, ""
	for previous = range strings.FieldsSeq(strings.TrimSuffix(line[:cut], "=")) {
		if i := slices.IndexFunc(command.Children, func(c *kong.Node) bool { return c.Name == previous }); i >= 0 {
			command = command.Children[i]
		}
	}
	for _, word := range nextWords(command, previous) {
		if strings.HasPrefix(word, begun) && (begun != "" || !strings.HasPrefix(word, "-")) {
			fmt.Fprintln(stdout, word)
		}
	}
}

// nextWords returns the words that can follow a word of a command.
func nextWords(command *kong.Node, previous string) (words []string) {
	for _, f := range slices.Concat(command.AllFlags(true)...) {
		if !f.IsBool() && (previous == "--"+f.Name || previous == "-"+string(f.Short)) {
			return strings.FieldsFunc(f.Enum, func(r rune) bool { return r == ',' })
		}
		words = append(words, "--"+f.Name)
	}
	for _, c := range command.Children {
		if !c.Hidden {
			words = append(words, c.Name)
		}
	}
	return words
}
