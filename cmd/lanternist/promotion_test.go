package main

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/projectors"
)

func TestRetryIsPrintedOnce(t *testing.T) {
	var out strings.Builder
	p := retryPrinter{w: &out, bar: &output.Progress{}}
	if p.print(map[string]string{"t.postgres": ""}) {
		t.Error("a step without an error counts as retrying")
	}
	for range 3 {
		if !p.print(map[string]string{"t.postgres": "column is\nambiguous", "u.postgres": ""}) {
			t.Error("the progress would be shown instead of the error")
		}
	}
	if want := "t.postgres: retrying: column is\\nambiguous\n"; out.String() != want {
		t.Errorf("printed %q, want %q", &out, want)
	}
}

func TestRefusalKeepsOtherFailures(t *testing.T) {
	refusal := &projectors.MissingError{Projector: "t.search", Generation: 2, Missing: 1200, Reason: "two\nlines", Hint: "correct it"}
	var out strings.Builder
	code := exitCode(notPromoted([]*projectors.MissingError{refusal}, "redefine t.search: "+refusal.Error()+"\nu.cache: no right"), &out)
	want := `lanternist: readers would lose documents
t.search: generation 2 was not promoted: it lacks 1,200 of the present documents
  the first: two\nlines
  correct it
u.cache: no right
`
	if code != exitDifferent || out.String() != want {
		t.Errorf("exit code %d:\n%s", code, &out)
	}
}
