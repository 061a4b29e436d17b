package cdc_test

import (
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

// The position of a message outside of a transaction is the end of its record, and a commit may begin there. The server
// does not send the message again to a reader that continues after it.
func TestReaderContinuesBetweenAMessageAndACommit(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), plainTable)
	s.setup()
	s.Exec(`BEGIN; INSERT INTO t VALUES (1, 'a'); SELECT pg_logical_emit_message(false, 'p', 'c'); COMMIT`)
	st := s.follow(cdc.Start{})
	all := st.transactions(2)
	st.stop()
	expect(t, all, "[M p:c]", "[I t {1,a}]")
	message := all[0]
	if message.CommitLSN >= message.EndLSN || message.EndLSN > all[1].CommitLSN {
		t.Errorf("the message is at %s to %s, the commit at %s", message.CommitLSN, message.EndLSN, all[1].CommitLSN)
	}
	st = s.follow(cdc.Start{CommitLSN: message.CommitLSN, Complete: true, EndLSN: message.EndLSN, CommitTime: message.CommitTime})
	expect(t, st.transactions(1), "[I t {1,a}]")
}
