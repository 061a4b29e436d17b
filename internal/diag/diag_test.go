package diag

import "testing"

type problems []Problem

func (p problems) Error() string { return Lines(p) }

func TestErr(t *testing.T) {
	var l List
	if err := Err[problems](l); err != nil {
		t.Errorf("an empty list has the error %v", err)
	}
	l.Addf("b.yaml", 1, "other file")
	l.Addf("a.yaml", 10, "z is %d", 1)
	l.Addf("a.yaml", 10, "a")
	l.Addf("a.yaml", 10, "z is 1")
	l.Addf("a.yaml", 2, "early")
	l.Addf("a.yaml", 0, "whole file")
	const want = "a.yaml: whole file\na.yaml:2: early\na.yaml:10: z is 1\na.yaml:10: a\nb.yaml:1: other file"
	for range 2 { // sorting does not change the list
		if got := Err[problems](l).Error(); got != want {
			t.Errorf("got:\n%s\nwant:\n%s", got, want)
		}
	}
}
