package cdc_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestReaderGathersTransactions(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), plainTable)
	s.cfg.Gather = 100 * time.Millisecond
	s.setup()
	began, st := time.Now(), s.follow(cdc.Start{})
	const count = 50
	for i := range count {
		s.Exec(fmt.Sprintf(`INSERT INTO t VALUES (%d, '')`, i))
		if i == 0 { // the others are no backlog
			st.transactions(1)
		}
	}
	if all := st.transactions(count); len(all) != count {
		t.Errorf("delivered %s", describeAll(all))
	}
	_ = st.stop()
	deliveries := 0
	for _, d := range st.deliveries {
		deliveries += min(1, len(d.Transactions))
	}
	if most := 1 + int(time.Since(began)/s.cfg.Gather); deliveries > most {
		t.Errorf("%d deliveries, want at most %d", deliveries, most)
	}
}
