package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestTimesOfPackages(t *testing.T) {
	var r results
	for path, seconds := range map[string]float64{"m/a": 0.2, "m/b": 3, "m/c": 70, "m/d": 0.5} {
		r.addPackage(path, seconds)
	}
	var out strings.Builder
	r.printPackages(&out)
	if want := "\nPackages:\n    70.0s  m/c\n     3.0s  m/b\n     0.7s  2 below a second\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}

func TestSlowest(t *testing.T) {
	serial, parallel := &test{pkg: "m/a", name: "TestSerial", seconds: 90}, &test{pkg: "m/a", name: "TestParallel"}
	r := results{tests: []*test{
		serial, {pkg: "m/a", name: "TestSerial/part", parent: serial, seconds: 80},
		parallel, {pkg: "m/a", name: "TestParallel/part", parent: parallel, seconds: 100},
	}}
	for i := range 30 {
		r.tests = append(r.tests, &test{pkg: "m/b", name: fmt.Sprint("Test", i), seconds: float64(i)})
	}
	var out strings.Builder
	r.printSlowest(&out)
	inOrder(t, out.String(), "100.0s  a.TestParallel/part\n", "90.0s  a.TestSerial\n    29.0s  b.Test29\n")
	if !strings.HasSuffix(out.String(), " 2.0s  b.Test2\n") {
		t.Errorf("the list does not end with the 30th test:\n%s", out.String())
	}
}
