package e2e

import (
	"fmt"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/process/processtest"
	"github.com/lanternist/lanternist/internal/testing/devstack"
	"github.com/lanternist/lanternist/internal/testing/faultpoint"
	"github.com/lanternist/lanternist/internal/testing/harness"
	"github.com/lanternist/lanternist/internal/testing/sabotage"
	"github.com/lanternist/lanternist/internal/testing/testplan"
)

// crashing starts a daemon that kills itself at a fault point of processes. It lacks at most one safeguard.
func (s *sagas) crashing(place string, off []sabotage.Safeguard) *daemon {
	s.t.Helper()
	binary := harness.Binary(s.t)
	environment := []string{faultpoint.Variable + "=process/" + place}
	for _, safeguard := range off {
		environment = append(environment, sabotage.Variable+"="+string(safeguard))
	}
	s.EndLeases()
	return s.startBinary(binary, environment...)
}

// drive plays the outside world until the paths are verified, the daemon is killed, or the time is over.
func (s *sagas) drive(d *daemon, paths []processtest.Path, within time.Duration) (killed bool, err error) {
	for limit := time.After(within); ; {
		s.React()
		if err = s.Verify(1, paths); err == nil {
			return false, nil
		}
		select {
		case <-d.Ended():
			return d.State().ExitCode() == -1, err
		case <-limit:
			return false, err
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// The daemon is killed before and after it stores decisions, and before and after it sends requests, again and again,
// until all paths of both examples have ended. executor.TestEveryCrashPoint enumerates single crashes.
func TestSagasSurviveKills(t *testing.T) {
	testplan.Subject(t, "processes")
	t.Parallel()
	s, random := installSagas(t, devstack.Postgres(t)), randomSource(t)
	places := []string{"decided", "advanced", "leased", "called"}
	d := s.crashing("decided", nil)
	d.ready()
	s.Start(1, processtest.Paths)
	for kills := 0; ; {
		killed, err := s.drive(d, processtest.Paths, 2*readyWithin)
		if err == nil {
			t.Logf("the books balance after %d kills", kills)
			return
		}
		if kills++; !killed {
			t.Fatal(err)
		}
		d = s.crashing(fmt.Sprintf("%s#%d", places[kills%len(places)], 1+random.IntN(kills)), nil)
	}
}

// sagaKilledAt kills the daemon at a fault point of the first saga. It removes the bookmarks of the two processes,
// because they are a second safeguard: the next daemon would repeat all inputs after them.
func sagaKilledAt(place string) func(*testing.T, []sabotage.Safeguard) []string {
	return func(t *testing.T, off []sabotage.Safeguard) []string {
		s, paths := installSagas(t, devstack.Postgres(t)), processtest.Paths[:1]
		d := s.crashing(place, off)
		d.ready()
		const bookmarks = "FROM lanternist.snapshots WHERE form LIKE 'process bookmark%'"
		s.returns(d, "2", "SELECT count(*) "+bookmarks)
		s.Start(1, paths)
		d.exit(readyWithin)
		s.Exec("DELETE " + bookmarks)
		d = s.crashing("nowhere", off)
		s.Start(2, paths) // its end shows that the daemon has read the first start
		devstack.Eventually(t, readyWithin, func() error {
			d.alive()
			if s.React(); s.Text("SELECT 1 FROM lanternist.events WHERE stream = 'order_fulfilment-2' AND type = 'process.ended'") == "" {
				return fmt.Errorf("states: %s", s.Text(sagaStates))
			}
			return nil
		})
		patience := readyWithin
		if len(off) > 0 {
			patience = 2 * time.Second
		}
		if _, err := s.drive(d, paths, patience); err != nil {
			return []string{err.Error()}
		}
		return nil
	}
}

// ignoredBeforeCrash kills the daemon when an instance has ignored an approval and has then been paid. Both events are
// delivered again, and the approval must not count now.
func ignoredBeforeCrash(t *testing.T, off []sabotage.Safeguard) []string {
	s := installSagas(t, devstack.Postgres(t))
	s.write("processes/approval.yaml", []byte(`{process: approval, start: opened, key: data.order_id, columns: {paid: boolean}, states: {open: {on: {
  approved: {when: state.paid == true, to: completed}, paid: {set: {paid: "true"}, to: open}, closed: {to: undo}}}}}`))
	d := s.crashing("advanced", off)
	d.ready()
	s.Send(1, "opened", "approved", "paid")
	d.exit(readyWithin)
	s.Send(1, "closed")
	s.returns(s.crashing("nowhere", off), "", sagaStates)
	if status := s.Text("SELECT data ->> 'status' FROM lanternist.events WHERE type = 'process.ended'"); status != "undone" {
		return []string{"the instance is " + status + ", and without the crash it would be undone"}
	}
	return nil
}
