package httpapi

import (
	"testing"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/httpapi/wire"
)

func TestJobOfExistingRowsEndsWithItsLastCountAndGoesWithItsConsumer(t *testing.T) {
	w := &watch{seen: map[jobName]*watched{}}
	w.seeExisting([]consumers.RunStatus{{Projector: "relay.e", State: consumers.RunRunning, Rows: 2000, Total: 2500}})
	for range 2 {
		w.seeExisting([]consumers.RunStatus{{Projector: "relay.e", State: consumers.RunDone, Rows: 2500, Total: 2500}})
		if jobs := w.list(); len(jobs) != 1 || jobs[0].State != wire.JobDone || jobs[0].Done != 2500 {
			t.Errorf("after the end: %+v", jobs)
		}
	}
	if w.seeExisting(nil); len(w.list()) > 0 {
		t.Errorf("after the removal: %+v", w.list())
	}
}
