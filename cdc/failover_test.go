package cdc_test

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestSlotIsKeptOnStandbys checks that from Postgres 17 on a slot is created so that standbys keep it, and that an
// existing one is altered. Before version 17, a note reports that standbys do not keep it.
func TestSlotIsKeptOnStandbys(t *testing.T) {
	testplan.Subject(t, "source/capture")
	s := newSource(t, devstack.Postgres(t, devstack.Version("17")), plainTable)
	s.setup()
	if !s.slot().Failover {
		t.Error("the slot is not kept on standbys")
	}
	s.Exec(`SELECT pg_drop_replication_slot('`+s.cfg.Slot+`')`, `SELECT pg_create_logical_replication_slot('`+s.cfg.Slot+`', 'pgoutput')`)
	if note := noteOf(preflight(t, s.cfg), "failover"); !strings.Contains(note.What, "is not kept on standbys") {
		t.Errorf("note %+v", note)
	}
	if s.setup(); !s.slot().Failover {
		t.Error("the slot was not altered")
	}
	if note := noteOf(preflight(t, s.cfg), "failover"); note.What != "" {
		t.Errorf("note %+v", note)
	}
	if err := cdc.DropSlot(t.Context(), s.cfg); err != nil {
		t.Error(err)
	}
	if err := cdc.DropSlot(t.Context(), s.cfg); err != nil {
		t.Errorf("drop what is not there: %v", err)
	}
	older := newSource(t, devstack.Postgres(t, devstack.Version("16")), plainTable)
	if note := noteOf(preflight(t, older.cfg), "failover"); !strings.Contains(note.Fix, "lanternist source accept-gap") {
		t.Errorf("note on 16: %+v", note)
	}
}
