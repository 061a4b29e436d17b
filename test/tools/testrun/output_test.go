package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestExcerptPutsMessagesBeforeTheLog(t *testing.T) {
	got := parseOutput(`=== RUN   TestA
    time=1 level=INFO msg=started
    log_test.go:9: level=WARN msg=slow
    a_test.go:20: documents differ:
        b_test.go:1: part of the message
    daemon_test.go:50: the daemon's log:
        {"time":"2","level":"ERROR","msg":"parked"}
        exit status 1
printed directly
--- FAIL: TestA (1.00s)
`).excerpt()
	want := `    a_test.go:20: documents differ:
        b_test.go:1: part of the message
    daemon_test.go:50: the daemon's log:
        exit status 1
    time=1 level=INFO msg=started
    log_test.go:9: level=WARN msg=slow
        {"time":"2","level":"ERROR","msg":"parked"}
printed directly
`
	if got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

func TestExcerptIsLimited(t *testing.T) {
	var b strings.Builder
	for i := range 100 {
		fmt.Fprintf(&b, "    a_test.go:1: message %d\n", i)
	}
	for i := range 100 {
		fmt.Fprintf(&b, "        line %d\n", i)
	}
	b.WriteString("panic: " + strings.Repeat("é", 5000) + "\n" + strings.Repeat("main.f()\n", 1000))
	got := parseOutput(b.String()).excerpt()
	inOrder(t, got, "message 14\n    [70 messages are only in the record]\n    a_test.go:1: message 85\n",
		"line 13\n    [71 lines are only in the record]\n        line 85\n", "line 99\npanic: é", "é…\n", "[941 lines of stacks")
	if len(got) > 4000 {
		t.Errorf("%d bytes", len(got))
	}
}

func TestSkipWithoutReason(t *testing.T) {
	for _, text := range []string{"", "    a_test.go:5: \n--- SKIP: TestA (0.00s)\n"} {
		if got := parseOutput(text).skipReason(); got != "no reason given" {
			t.Errorf("%q: %q", text, got)
		}
	}
}
