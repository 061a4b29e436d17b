// Command doctables writes tables of the docs from the results of test suites:
//
//	doctables engines FINDINGS docs/views/engines.md
//	doctables relays REPORTS docs/events/targets.md
//	doctables year REPORTS test/e2e/year/README.md
//
// FINDINGS and REPORTS are the folders that the suites write to. A subcommand has the name of its target in the Makefile.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"
)

// writers has the subcommands. Each returns the new table for a folder of results and the current table.
var writers = map[string]func(dir, table string) (string, error){"engines": engineTable, "relays": targetTable, "year": yearTables}

func main() {
	if len(os.Args) != 4 || writers[os.Args[1]] == nil {
		fmt.Fprintln(os.Stderr, "usage: doctables engines|relays|year FOLDER PAGE")
		os.Exit(2) //nolint:forbidigo // this is a main
	}
	if err := update(os.Args[1], os.Args[2], os.Args[3]); err != nil {
		fmt.Fprintln(os.Stderr, "doctables:", err)
		os.Exit(1) //nolint:forbidigo // this is a main
	}
}

// begin returns the line before the table of a subcommand.
func begin(name string) string { return "<!-- written by make " + name + " -->\n" }

// end is the line after a table.
const end = "<!-- end -->\n"

// update replaces the table of a subcommand in a page.
func update(name, dir, page string) error {
	text, err := os.ReadFile(page)
	if err != nil {
		return err
	}
	before, rest, found := strings.Cut(string(text), begin(name))
	table, after, closed := strings.Cut(rest, end)
	if !found || !closed {
		return fmt.Errorf("%s has no place for the table", page)
	}
	if table, err = writers[name](dir, table); err != nil {
		return err
	}
	return os.WriteFile(page, []byte(before+begin(name)+table+end+after), 0o644)
}

func readJSON(file string, into any) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}
