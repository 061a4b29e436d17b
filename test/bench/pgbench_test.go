package main

import (
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

// TestSmallTransactions runs the workloads of small transactions with small numbers. They check their documents.
func TestSmallTransactions(t *testing.T) {
	testplan.Subject(t, "tools/bench")
	wantOnRedis(t, "-only pgbench,other-views -views 2",
		"pgbench subscription, pgbench of subscription, pgbench, sessions of subscription, pgbench gathered of subscription, "+
			"pgbench gathered, sessions of subscription, one view of 1, one view of 2 of few views")
}

func TestWorkloadSent(t *testing.T) {
	testplan.Subject(t, "tools/bench")
	wantOnRedis(t, "-only sent", "delay of sink, delay of webhook of sink, backlog of sink, backlog of queue of sink")
}
