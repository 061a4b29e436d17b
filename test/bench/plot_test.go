package main

import (
	"encoding/xml"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestPlot(t *testing.T) {
	dir := t.TempDir()
	r := &result{Lines: []line{
		{Axis: "views", Across: 1, CPU: 2}, {Axis: "views", Across: 50, CPU: 17.3},
		{Axis: "rows", Across: 10, CPU: 1}, // the only point of its axis
		{CPU: 3},
	}}
	if err := r.plot(dir); err != nil {
		t.Fatal(err)
	}
	files, err := os.ReadDir(dir)
	if err != nil || len(files) != 1 {
		t.Fatalf("files: %v, %v; want one plot", files, err)
	}
	text, err := os.ReadFile(filepath.Join(dir, "views.svg"))
	if err != nil {
		t.Fatal(err)
	}
	decoder := xml.NewDecoder(strings.NewReader(string(text)))
	for err == nil {
		_, err = decoder.Token()
	}
	if !errors.Is(err, io.EOF) {
		t.Fatalf("the plot is not XML: %v", err)
	}
	// The point for 50 views is at the right end, and a little below the line at 20.
	for _, want := range []string{`<circle cx="610.0" cy="83.8"`, `<circle cx="70.0" cy="275.0"`, ">15<", ">50<"} {
		if !strings.Contains(string(text), want) {
			t.Errorf("the plot has no %s:\n%s", want, text)
		}
	}
}

func TestRoundStep(t *testing.T) {
	for v, want := range map[float64]float64{1: 1, 1.1: 2, 0.03: 0.05, 700: 1000} {
		if got := roundStep(v); got < want*.999 || got > want*1.001 {
			t.Errorf("step for %v: %v, want %v", v, got, want)
		}
	}
}
