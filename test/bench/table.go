package main

import (
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/lanternist/lanternist/internal/output"
)

// print prints the lines as a table, and describes the machine.
func (r *result) print(w io.Writer) error {
	rows := [][]string{{"", "changes/s", "of receive", "of raw writes", "written", "CPU s/100k", "peak MiB", "disk B/change", "p50 / p95 / p99 / max ms", ""}}
	if r.Runs > 1 {
		rows[0] = append(rows[0], "least – most")
	}
	for _, l := range r.Lines {
		row := []string{l.Name, rateText(l.Rate), number(l.OfReceive, 2), l.ratios(), "", number(l.CPU, 2), "", "", l.Latency.text(), l.About}
		if l.Written > 0 {
			row[4] = thousands(float64(l.Written))
		}
		if l.PeakBytes > 0 {
			row[6] = thousands(float64(l.PeakBytes) / (1 << 20))
		}
		if l.DiskBytes >= 1 {
			row[7] = thousands(l.DiskBytes)
		}
		if r.Runs > 1 {
			row = append(row, l.spread())
		}
		rows = append(rows, row)
	}
	m := r.Machine
	_, err := fmt.Fprintf(w, "%s\n%s changes in transactions of ten, on %s rows; runs: %d\n\n%s\n%s\n\n%s",
		m.Date.Format("2006-01-02 15:04 MST"), thousands(float64(r.Changes)), thousands(float64(r.Rows)), r.Runs,
		m.hardware(), m.software(), align(rows)+r.details())
	return err
}

// spread returns the lowest and the highest value of all runs. This is the median of the latency if there is one, or
// else the rate.
func (l *line) spread() string {
	if l.Latency != nil {
		return fmt.Sprintf("%.2f – %.2f ms", l.Latency.P50Min, l.Latency.P50Max)
	}
	return rateText(l.RateMin) + " – " + rateText(l.RateMax)
}

// ratios returns the line's ratios to raw writes.
func (l *line) ratios() string {
	var parts []string
	for _, r := range l.OfRaw {
		parts = append(parts, number(r.Value, 2)+" "+r.Limit)
	}
	return strings.Join(parts, ", ")
}

// align aligns rows in columns: the first and the last to the left, the others to the right.
func align(rows [][]string) string {
	return alignLeft(rows, func(i int) bool { return i == 0 || i >= len(rows[0])-2 && rows[0][i] == "" || i == 3 })
}

// alignLeft aligns the chosen columns to the left, and the others to the right.
func alignLeft(rows [][]string, left func(column int) bool) string {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	var b strings.Builder
	for _, row := range rows {
		var text strings.Builder
		for i, cell := range row {
			pad := strings.Repeat(" ", widths[i]-utf8.RuneCountInString(cell))
			if left(i) {
				text.WriteString(cell + pad + "  ")
			} else {
				text.WriteString(pad + cell + "  ")
			}
		}
		b.WriteString(strings.TrimRight(text.String(), " ") + "\n")
	}
	return b.String()
}

// number returns a number with decimals, or "" if it is unknown.
func number(v float64, decimals int) string {
	if v == 0 || math.IsNaN(v) {
		return ""
	}
	return strconv.FormatFloat(v, 'f', decimals, 64)
}

// rateText returns a whole number, or one decimal below 10.
func rateText(v float64) string {
	if v < 10 {
		return number(v, 1)
	}
	return thousands(v)
}

// thousands returns a whole number with commas.
func thousands(v float64) string { return output.Thousands(int64(math.Round(v))) }
