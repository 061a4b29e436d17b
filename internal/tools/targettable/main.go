// Command targettable writes columns of the table of targets in docs/targets.md from the reports of their test suite. Its
// arguments are the folder with the reports, and the page. The first two columns, target and address, stay as they are.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/lanternist/lanternist/internal/relay/relaytest"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: table REPORTS PAGE")
		os.Exit(2) //nolint:forbidigo // this is a main
	}
	if err := update(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "table:", err)
		os.Exit(1) //nolint:forbidigo // this is a main
	}
}

// The table is between these lines of the page.
const (
	begin = "<!-- written by make relays -->\n"
	end   = "<!-- end -->\n"
)

func update(dir, page string) error {
	text, err := os.ReadFile(page)
	if err != nil {
		return err
	}
	before, rest, found := strings.Cut(string(text), begin)
	table, after, closed := strings.Cut(rest, end)
	if !found || !closed {
		return fmt.Errorf("%s has no place for the table", page)
	}
	reports, err := read(dir)
	if err != nil {
		return err
	}
	if table, err = rewrite(table, reports); err != nil {
		return err
	}
	return os.WriteFile(page, []byte(before+begin+table+end+after), 0o644)
}

// read returns the reports of each target. Some have several: of several servers, or of several kinds of queues.
func read(dir string) (map[string][]relaytest.Report, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.json"))
	if err != nil {
		return nil, err
	}
	reports := map[string][]relaytest.Report{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		var r relaytest.Report
		if err := json.Unmarshal(text, &r); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		reports[r.Target] = append(reports[r.Target], r)
	}
	return reports, nil
}

// rewrite returns the table with new cells after the second column.
func rewrite(table string, reports map[string][]relaytest.Report) (string, error) {
	var b strings.Builder
	var errs []error
	for i, line := range strings.Split(strings.TrimSuffix(table, "\n"), "\n") {
		cells := strings.SplitN(strings.Trim(line, "| "), " | ", 3)
		switch {
		case i == 1:
			b.WriteString("|" + strings.Repeat("---|", 2+len(titles)) + "\n")
			continue
		case len(cells) < 2:
			return "", fmt.Errorf("line %d of the table has no address: %s", i+1, line)
		case i == 0:
			cells = append(cells[:2], titles...)
		default:
			target := strings.Trim(cells[0], "`")
			if len(reports[target]) == 0 {
				errs = append(errs, fmt.Errorf("there is no report of %s", target))
			}
			cells = append(cells[:2], results(target, reports[target])...)
		}
		b.WriteString("| " + strings.Join(cells, " | ") + " |\n")
	}
	return b.String(), errors.Join(errs...)
}
