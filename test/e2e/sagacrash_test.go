package e2e

import (
	"fmt"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/processtest"
	"github.com/lanternist/lanternist/test/testplan"
)

// crashing starts a daemon that kills itself at a fault point of processes.
func (s *sagas) crashing(place string) *daemon {
	s.t.Helper()
	binary := harness.Binary(s.t)
	s.EndLeases()
	return s.startBinary(binary, faultpoint.Variable+"=process/"+place)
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
	testplan.Subject(t, "events/processes")
	t.Parallel()
	s, random := installSagas(t, devstack.Postgres(t)), randomSource(t)
	places := []string{"decided", "advanced", "leased", "called"}
	d := s.crashing("decided")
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
		d = s.crashing(fmt.Sprintf("%s#%d", places[kills%len(places)], 1+random.IntN(kills)))
	}
}

// TestSagaKilledOnce kills the daemon at a fault point of the first saga. It removes the bookmarks of the two
// processes, because the next daemon would repeat all inputs after them, and so hide a fault.
func TestSagaKilledOnce(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	for _, place := range []string{"decided", "advanced", "leased"} {
		t.Run(place, func(t *testing.T) {
			t.Parallel()
			s, paths := installSagas(t, devstack.Postgres(t)), processtest.Paths[:1]
			d := s.crashing(place)
			d.ready()
			const bookmarks = "FROM lanternist.snapshots WHERE form LIKE 'process bookmark%'"
			s.returns(d, "2", "SELECT count(*) "+bookmarks)
			s.Start(1, paths)
			d.exit(readyWithin)
			s.Exec("DELETE " + bookmarks)
			d = s.crashing("nowhere")
			s.Start(2, paths) // its end shows that the daemon has read the first start
			devstack.Eventually(t, readyWithin, func() error {
				d.alive()
				if s.React(); s.Text("SELECT 1 FROM lanternist.events WHERE stream = 'order_fulfilment-2' AND type = 'process.ended'") == "" {
					return fmt.Errorf("states: %s", s.Text(sagaStates))
				}
				return nil
			})
			if _, err := s.drive(d, paths, readyWithin); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// TestIgnoredEventStaysIgnoredAfterCrash kills the daemon when an instance has ignored an approval and has then been
// paid. Both events are delivered again, and the approval must not count now.
func TestIgnoredEventStaysIgnoredAfterCrash(t *testing.T) {
	testplan.Subject(t, "events/processes")
	t.Parallel()
	s := installSagas(t, devstack.Postgres(t))
	s.write("processes/approval.yaml", []byte(`{process: approval, start: opened, key: data.order_id, columns: {paid: boolean}, states: {open: {on: {
  approved: {when: state.paid == true, to: completed}, paid: {set: {paid: "true"}, to: open}, closed: {to: undo}}}}}`))
	d := s.crashing("advanced")
	d.ready()
	s.Send(1, "opened", "approved", "paid")
	d.exit(readyWithin)
	s.Send(1, "closed")
	s.returns(s.crashing("nowhere"), "", sagaStates)
	if status := s.Text("SELECT data ->> 'status' FROM lanternist.events WHERE type = 'process.ended'"); status != "undone" {
		t.Error("the instance is " + status + ", and without the crash it would be undone")
	}
}
