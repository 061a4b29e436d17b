package cdc_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestOriginDoesNotDateATransaction(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), plainTable)
	s.cfg.SpoolBytes, s.cfg.SpoolDir = 64<<20, t.TempDir()
	s.Exec(`ALTER DATABASE ` + s.Name() + ` SET logical_decoding_work_mem = '64kB'`)
	s.setup()
	exec := func(sql string) {
		t.Helper()
		if _, err := s.conn.Exec(t.Context(), sql); err != nil {
			t.Fatal(err)
		}
	}
	exec(`SELECT pg_replication_origin_create(current_database())`)
	exec(`SELECT pg_replication_origin_session_setup(current_database())`)
	defer exec(`SELECT pg_replication_origin_session_reset(), pg_replication_origin_drop(current_database())`)
	var from cdc.Start
	const dated = `SELECT pg_replication_origin_xact_setup('0/1', '%s')`
	for i, c := range []struct {
		setup string
		rows  int // 2000 are streamed
	}{{"", 1}, {"", 1}, {fmt.Sprintf(dated, "2100-01-01"), 1}, {fmt.Sprintf(dated, "2010-01-01"), 2000}, {"", 1}} {
		st := s.follow(from) // it must recognize the last transaction
		st.caughtUp(s.flushLSN())
		before := time.Now().Truncate(time.Microsecond)
		exec(fmt.Sprintf(`%s; INSERT INTO t SELECT %d + i, 'a' FROM generate_series(1, %d) i`, c.setup, i*10000, c.rows))
		tx := st.transactions(1)[0]
		if tx.CommitTime.Before(before) || tx.CommitTime.After(time.Now()) {
			t.Errorf("transaction %d began at %s, and is dated %s", i, before, tx.CommitTime)
		}
		st.stop()
		from = cdc.Start{CommitLSN: tx.CommitLSN, EndLSN: tx.EndLSN, Complete: true, XID: tx.XID, CommitTime: tx.CommitTime}
	}
}
