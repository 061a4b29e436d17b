package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/lanternist/lanternist/test/relaytest"
)

// targetTable returns the table of targets with the results of the reports in dir. The first two columns, target and
// address, stay as they are.
func targetTable(dir, table string) (string, error) {
	reports, err := read(dir)
	if err != nil {
		return "", err
	}
	return rewrite(table, reports)
}

// read returns the reports of each target. Some have several: of several servers, or of several kinds of queues.
func read(dir string) (map[string][]relaytest.Report, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.json"))
	if err != nil {
		return nil, err
	}
	reports := map[string][]relaytest.Report{}
	for _, file := range files {
		var r relaytest.Report
		if err := readJSON(file, &r); err != nil {
			return nil, err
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
