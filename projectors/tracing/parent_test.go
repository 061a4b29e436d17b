package tracing

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
)

const (
	testTrace = "0af7651916cd43dd8448eb211c80319c"
	testSpan  = "b7ad6b7169203331"
	testIDs   = testTrace + "-" + testSpan
)

func transaction(traceparent string) *event.Transaction {
	return &event.Transaction{XID: 731, CommitLSN: 0x16B3748, Context: []byte(`{"traceparent": "` + traceparent + `"}`)}
}

func TestParentOf(t *testing.T) {
	for _, header := range []string{"00-" + testIDs + "-01", "00-" + testIDs + "-03", "01-" + testIDs + "-01-later"} {
		if got, traced := ParentOf(transaction(header)); !traced || got != (Parent{testTrace, testSpan}) {
			t.Errorf("%s: %v, %t", header, got, traced)
		}
	}
	for _, header := range []string{
		"", `"`, "00-" + testIDs, "00-" + testIDs + "-00", "00-" + testIDs + "-02", "ff-" + testIDs + "-01",
		"00-" + testIDs + "-01-later", "00-" + strings.ToUpper(testIDs) + "-01", "00-" + testIDs[1:] + "-01",
		"00-" + strings.Repeat("0", 32) + "-" + testSpan + "-01", "00-" + testTrace + "-0000000000000000-01",
	} {
		if _, traced := ParentOf(transaction(header)); traced {
			t.Errorf("%s is traced", header)
		}
	}
}

func TestUntracedTransactionAllocatesNothing(t *testing.T) {
	tracer, tx := New(Config{}, nil), &event.Transaction{Context: []byte(`{"user_id": 7}`)}
	if n := testing.AllocsPerRun(1000, func() { tracer.Journaled(tx, 1) }); n != 0 || len(tracer.queue) != 0 {
		t.Errorf("%v allocations, %d spans", n, len(tracer.queue))
	}
}
