package main

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/lanternist/lanternist/test/testplan"
)

func envelope(id, typ, cause string, second int) string {
	return fmt.Sprintf(`{"event_id":%q,"event_type":%q,"causation_id":%q,"timestamp":"2026-01-01T00:00:%02dZ"}`+"\n", id, typ, cause, second)
}

func TestGraph(t *testing.T) {
	lines := envelope("a", "placed", "", 0) + envelope("b", "paid", "a", 2) + envelope("c", "paid", "a", 4) +
		envelope("d", "process.called", "b", 5) + envelope("e", `<"odd">`, "d", 9) + envelope("f", "paid", "older", 9)
	g := newCauseGraph()
	if _, err := io.Copy(g, iotest.OneByteReader(strings.NewReader(lines))); err != nil {
		t.Fatal(err)
	}
	want := `flowchart LR
    %% 6 events; 1 has a cause that is not among them
    t1["paid"] -->|"1, after 7s"| t2["#60;#34;odd#34;#62;"]
    t3["placed"] -->|"2, after 3s"| t1["paid"]
`
	if got := g.Mermaid(); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestTooManyEdges(t *testing.T) {
	g := newCauseGraph()
	for i := range maxEdges + 2 {
		_, err := io.WriteString(g, envelope(fmt.Sprint(i), fmt.Sprint("type", i), "0", 0))
		if (err != nil) != (i > maxEdges) {
			t.Fatalf("edge %d: %v", i, err)
		}
	}
}

func TestOldCausesAreForgotten(t *testing.T) {
	testplan.Subject(t, "faults/limits")
	g := newCauseGraph()
	io.WriteString(g, envelope("first", "cause", "", 0))
	for unknown := range 2 {
		for i := range 500_000 {
			fmt.Fprintf(g, `{"event_id":"%d-%d"}`+"\n", unknown, i)
		}
		if _, err := io.WriteString(g, envelope("last", "effect", "first", 0)); err != nil || g.unknown != unknown {
			t.Errorf("%d causes are unknown after %d events: %v", g.unknown, g.events, err)
		}
	}
}
