package main

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"
)

// grid has the rows of a table. The first has the titles.
type grid [][]string

// add appends a column. Row 0 is the one below the titles.
func (g grid) add(title string, cell func(row int) string) {
	g[0] = append(g[0], title)
	for row := range g[1:] {
		g[row+1] = append(g[row+1], cell(row))
	}
}

// save writes a file of tab-separated values, unless path is empty.
func (g grid) save(path string) error {
	if path == "" {
		return nil
	}
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	w := csv.NewWriter(file)
	w.Comma = '\t'
	return errors.Join(w.WriteAll(g), file.Close())
}

// printGrids prints each table after an empty line.
func printGrids(out io.Writer, grids ...grid) error {
	w := tabwriter.NewWriter(out, 0, 0, 3, ' ', 0)
	for _, g := range grids {
		fmt.Fprintln(w)
		for _, row := range g {
			fmt.Fprintln(w, strings.Join(row, "\t"))
		}
	}
	return w.Flush()
}
