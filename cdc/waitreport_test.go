package cdc_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestWaitReportNamesOpenTransactions(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), plainTable)
	holder := s.Conn(t.Context())
	if _, err := holder.Exec(t.Context(), `BEGIN; INSERT INTO t VALUES (1, 'open')`); err != nil {
		t.Fatal(err)
	}
	reports := make(chan string, 10)
	done := make(chan error, 1)
	go func() {
		_, err := cdc.Setup(cdc.WithWaitReport(t.Context(), func(reason string) { reports <- reason }), s.cfg)
		done <- err
	}()
	if reason, want := <-reports, fmt.Sprintf("pid %d", holder.PgConn().PID()); !strings.Contains(reason, want) {
		t.Errorf("reported %q, want it to name %s", reason, want)
	}
	if _, err := holder.Exec(t.Context(), `COMMIT`); err != nil {
		t.Fatal(err)
	}
	if err := <-done; err != nil {
		t.Error(err)
	}
	close(reports)
	last := "none"
	for last = range reports {
	}
	if last != "" {
		t.Errorf("the last report is %q, want that the wait is over", last)
	}
}
