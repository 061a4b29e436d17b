package e2e

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/testplan"
)

const (
	kills          = 20            // the number of times that the daemon is killed
	firstReadyKill = kills * 3 / 4 // this kill and the later ones wait until the daemon is ready
)

// TestFaultKilledAtRandomMoments kills the daemon at random moments under traffic: while it loads, while it
// builds views, while it starts and while it follows.
func TestFaultKilledAtRandomMoments(t *testing.T) {
	testplan.Subject(t, "faults/kills")
	t.Parallel()
	result := faults.Cause(t, faults.Fault{
		ID: "daemon-killed-twenty-times", Area: "Process", Fault: "The daemon is killed twenty times under traffic: while it starts, loads, builds and follows",
		Promise: "Every view is right afterwards, and the journal has each transaction once, in the order of the commits, also those that are larger than a batch.",
		Answer:  "nothing: the service manager starts it again",
	})
	// With small batches, many transactions have several, and some kills hit the daemon within a transaction.
	in := installShop(t, options{batch: "16KiB"}, shop.Size{Customers: 1000, Products: 300, Orders: 3000})
	random := randomSource(t)
	audit := in.startAudit(shop.Tables())
	tr := in.startTraffic(random.Uint64(), busyRate())

	moments := map[string]int{}
	loaded := false
	for i := range kills {
		d := in.start()
		d.killAtRandom(random, i, loaded)
		text := d.Log()
		// A kill can come after the last table is stored, and before that is logged.
		loaded = loaded || i >= firstReadyKill || strings.Contains(text, `msg="load finished"`)
		moments[moment(text, loaded)]++
	}
	t.Logf("killed while: %v", moments)
	for _, m := range []string{"loading", "building", "following"} {
		if moments[m] == 0 {
			t.Errorf("no kill hit the daemon while %s", m)
		}
	}

	began := time.Now()
	d := in.start()
	d.ready()
	d.reach()
	result.Recovered(time.Since(began))
	tr.stop()
	d.reach()
	n := in.compare(shop.Truth)
	d.nothingParked()
	result.Parked(0)
	d.stop()
	audit.compare()
	result.Notef("%d kills, %d documents and %d transactions compared", kills, n, audit.compared)
}

// killAtRandom kills the daemon at a random moment. Of four kills, one hits it while it loads, one while it builds or
// opens generations, and one while it follows. The fourth comes at any time after its start.
func (d *daemon) killAtRandom(random *rand.Rand, kill int, loaded bool) {
	d.in.t.Helper()
	further := 2500 * time.Millisecond
	switch {
	case kill < kills/4 && !loaded:
		d.AwaitLog(readyWithin, `msg="snapshot opened"`)
		further = 60 * time.Millisecond
	case kill < kills/2:
		d.AwaitLog(readyWithin, `msg="generation created"`, `msg="generation opened"`)
		further = 200 * time.Millisecond
	case kill >= firstReadyKill:
		d.ready()
		further = 1500 * time.Millisecond
	}
	timer := time.NewTimer(time.Duration(random.Int64N(int64(further))))
	defer timer.Stop()
	select {
	case <-timer.C: // the random moment
	case <-d.Ended():
	}
	d.alive()
	d.Kill()
}

// moment returns what the daemon was doing when it was killed, according to its log. A view is built as soon as its own
// tables are loaded, so others may still be loading.
func moment(log string, loaded bool) string {
	created, promoted := strings.Count(log, `msg="generation created"`), strings.Count(log, `msg="generation promoted"`)
	switch {
	case !strings.Contains(log, `msg="stream started"`):
		return "starting"
	case created > promoted:
		return "building"
	case !loaded:
		return "loading"
	default:
		return "following"
	}
}

// TestMoment tests moment.
func TestMoment(t *testing.T) {
	for want, log := range map[string]string{
		"starting":  ``,
		"loading":   `msg="stream started"`,
		"building":  `msg="stream started" msg="generation created" msg="generation created" msg="generation promoted"`,
		"following": `msg="stream started" msg="generation created" msg="generation promoted"`,
	} {
		if got := moment(log, want != "loading"); got != want {
			t.Errorf("moment(%q) = %s, want %s", log, got, want)
		}
	}
}
