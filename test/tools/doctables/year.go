package main

import (
	"fmt"
	"path/filepath"

	"github.com/lanternist/lanternist/test/e2e/year"
)

// yearTables merges the reports of all runs in a folder.
func yearTables(dir, _ string) (string, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*", "report.json"))
	if err != nil {
		return "", err
	}
	if len(files) == 0 {
		return "", fmt.Errorf("%s has no reports; run make year", dir)
	}
	reports := make([]year.Report, len(files))
	for i, file := range files {
		if err := readJSON(file, &reports[i]); err != nil {
			return "", err
		}
	}
	return year.Tables(reports...), nil
}
