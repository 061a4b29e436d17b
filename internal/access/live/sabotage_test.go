package live

import (
	"testing"

	"github.com/lanternist/lanternist/internal/testing/faults"
	"github.com/lanternist/lanternist/internal/testing/sabotage"
	"github.com/lanternist/lanternist/internal/testing/testplan"
)

// TestSabotageOfLiveResults checks for each safeguard of this package that tests fail without it.
func TestSabotageOfLiveResults(t *testing.T) {
	testplan.Subject(t, "sabotage-packages")
	t.Setenv("LANTERNIST_SEED", "0") // these schedules of TestModel need both safeguards
	faults.WantFailures(t,
		faults.Sabotage{Off: sabotage.LiveWait, Test: "TestFirstReadWaitsForTheRunningRound"},
		faults.Sabotage{Off: sabotage.LiveWait, Test: "TestModel"},
		faults.Sabotage{Off: sabotage.LiveMembers, Test: "TestModel"},
		faults.Sabotage{Off: sabotage.LiveVisible, Test: "TestHiddenChangesWakeNobody"},
		faults.Sabotage{Off: sabotage.LiveBacklog, Test: "TestSlowClientIsDisconnected"},
	)
}
