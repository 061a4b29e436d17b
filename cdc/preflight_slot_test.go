package cdc_test

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
)

// noteOf returns the note of a code; its parts are empty if the report has no such note.
func noteOf(report *cdc.Report, code string) (note cdc.Problem) {
	for _, n := range report.Notes {
		if n.Code == code {
			note = n
		}
	}
	return note
}

func TestPreflightRefusesAFirstSlotWithoutALimit(t *testing.T) {
	t.Parallel()
	server := devstack.PostgresServer(t, servers.PostgresOptions{Settings: map[string]string{"max_slot_wal_keep_size": "-1"}})
	s := newSource(t, server.Database(), plainTable)
	refusal := preflight(t, s.cfg)
	expectProblems(t, refusal, "first-slot-unlimited ALTER SYSTEM SET max_slot_wal_keep_size = '50GB'")
	if refusal.OK() {
		t.Error("the problem does not block")
	}
	temporary := s.cfg
	temporary.Temporary = &cdc.TemporarySlot{}
	expectProblems(t, preflight(t, temporary))

	for line := range strings.Lines(refusal.Problems[0].Fix) {
		if sql, ok := strings.CutPrefix(line, "--   "); ok {
			s.Exec(sql)
		}
	}
	report := preflight(t, s.cfg)
	expectProblems(t, report)
	if note := noteOf(report, "slot-unlimited"); !strings.Contains(note.Fix, "ALTER SYSTEM SET max_slot_wal_keep_size") {
		t.Errorf("note %+v", note)
	}
}

func TestPreflightNotesWhatBecomesOfAnUnusedSlot(t *testing.T) {
	limited := devstack.PostgresServer(t, servers.PostgresOptions{Version: "18", Settings: map[string]string{"max_slot_wal_keep_size": "10GB", "idle_replication_slot_timeout": "1d"}})
	s := newSource(t, limited.Database(), plainTable)
	s.setup()
	report := preflight(t, s.cfg)
	expectProblems(t, report)
	if note := noteOf(report, "slot-unlimited"); note.What != "" {
		t.Errorf("note %+v", note)
	}
	if note := noteOf(report, "slot-idle"); !strings.Contains(note.What, "idle_replication_slot_timeout is 24h0m0s") || !strings.Contains(note.Fix, "idle_replication_slot_timeout = 0") {
		t.Errorf("note %+v", note)
	}
}

// The slot of another deployment is never to be dropped.
func TestPreflightOfASlotOfAnotherDatabase(t *testing.T) {
	theirs := newSource(t, devstack.Postgres(t), plainTable)
	theirs.setup()
	s := newSource(t, devstack.Postgres(t), plainTable)
	s.cfg.Slot = theirs.cfg.Slot
	report := preflight(t, s.cfg)
	expectProblems(t, report, "slot-unusable choose another name for source.slot")
	if strings.Contains(report.Problems[0].Fix, "drop") {
		t.Errorf("fix: %s", report.Problems[0].Fix)
	}
}

func TestPreflightOfASlotThatSendsPreparedTransactions(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ prepared, want string }{{"0", ""}, {"10", "slot-unusable two_phase = true"}} {
		server := devstack.PostgresServer(t, servers.PostgresOptions{Settings: map[string]string{"max_prepared_transactions": test.prepared}})
		s := newSource(t, server.Database(), plainTable)
		s.Exec(`SELECT pg_create_logical_replication_slot('` + s.cfg.Slot + `', 'pgoutput', false, true)`)
		if test.want == "" { // no transaction can be prepared
			expectProblems(t, preflight(t, s.cfg))
			continue
		}
		expectProblems(t, preflight(t, s.cfg), test.want)
		if _, err := cdc.Setup(t.Context(), s.cfg); err == nil {
			t.Error("the slot was accepted")
		}
	}
}
