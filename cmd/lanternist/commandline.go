package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/alecthomas/kong"

	"github.com/lanternist/lanternist/internal/output"
)

const purpose = `Lanternist joins Postgres tables into JSON documents and keeps them up to date. To begin, run "lanternist demo", or "lanternist init" for your own database.`

const exitCodes = "Exit codes: 0 done, 1 failed, 2 bad input (flags, configuration, database, sinks), 3 documents differ or stored data is damaged, 130 interrupted twice."

// errHelped means that the command line has asked for help, which is printed.
var errHelped = errors.New("the help is printed")

// newProgram returns the parser of the command line, which prints help to stdout.
func newProgram(stdout io.Writer) *kong.Kong {
	program := kong.Must(&commands{}, kong.Name("lanternist"), kong.Description(purpose), kong.Writers(stdout, stdout),
		kong.Help(printHelp), kong.ConfigureHelp(kong.HelpOptions{Compact: true, WrapUpperBound: 80}))
	program.Model.HelpFlag.Help, program.Model.Detail = "Show this help.", exitCodes
	for _, c := range program.Model.Leaves(false) {
		for _, f := range c.Flags { // an empty variable counts as unset
			f.Tag.Envs = slices.DeleteFunc(f.Tag.Envs, func(name string) bool { text, set := os.LookupEnv(name); return set && text == "" })
		}
	}
	return program
}

// parse returns the command that the words name. Its struct then has the values of flags and arguments.
func parse(words []string, stdout io.Writer) (*kong.Node, error) {
	line, err := newProgram(stdout).Parse(words)
	if err != nil {
		return nil, err
	}
	for _, given := range line.Path {
		v := given.Positional
		if given.Flag != nil {
			v = given.Flag.Value
		}
		// Such a word comes from an unset variable of the shell.
		if v != nil && v.Target.IsZero() && (v.Tag.Has("nonempty") || v.Tag.Required && v.Flag != nil) {
			return nil, fmt.Errorf("%s: the value is empty", v.ShortSummary())
		}
	}
	return line.Selected(), nil
}

// wantsJSON reports whether the command was given --json.
func wantsJSON(c *kong.Node) bool {
	return slices.ContainsFunc(c.Flags, func(f *kong.Flag) bool { return f.Name == "json" && f.Target.Interface() == true })
}

// printHelp prints the help of a command, and returns errHelped. That of the program fits on one screen of a terminal. A
// pipe gets all commands, because scripts read that list.
func printHelp(options kong.HelpOptions, line *kong.Context) error {
	if program := line.Model; line.Selected() == nil && output.IsTerminal(line.Stdout) {
		first := program.Children[0].Group.Key
		for _, c := range program.Children {
			c.Hidden = c.Group == nil || c.Group.Key != first
		}
		program.HelpFlag.Hidden, program.Detail = true, "All commands and exit codes: lanternist --help | more"
	}
	if err := kong.DefaultHelpPrinter(options, line); err != nil {
		return err
	}
	return errHelped
}

type helpCmd struct {
	Command []string `arg:"" optional:"" help:"The command, such as: deadletters list."`
}

// Run prints what --help prints after the command.
func (c *helpCmd) Run(a *app) error {
	if _, err := parse(append(c.Command, "--help"), a.stdout); !errors.Is(err, errHelped) {
		return badInput(err)
	}
	return nil
}
