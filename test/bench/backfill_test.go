package main

import (
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

// TestBackfill runs the workload with small numbers. It checks that each read has the own write.
func TestBackfill(t *testing.T) {
	testplan.Subject(t, "tools/bench")
	wantOnRedis(t, "-only backfill -transaction-rows 500",
		"update, receive, wait, receive of update, update, receive streamed, wait, receive streamed of update, "+
			"update, daemon, wait, daemon of update, update, spool, wait, spool of update")
}
