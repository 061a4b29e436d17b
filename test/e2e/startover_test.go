package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// A second daemon with its own folders must not be advised to take the slot of the first.
func TestSecondDaemonOnTheSameSlot(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	w := newWard(t, options{})
	w.begin()
	second := w.elsewhere()
	d := second.start()
	if exit := d.exit(readyWithin); exit != 2 {
		t.Errorf("the second daemon exits with %d, want 2", exit)
	}
	exit, stdout, stderr := second.run("source", "accept-gap")
	if exit != 2 {
		t.Errorf("accept-gap exits with %d, want 2", exit)
	}
	for _, text := range []string{d.Log(), stdout + stderr} {
		w.says("the second daemon", text, "slot-in-use", "another daemon is reading this slot")
		for _, advice := range []string{acceptGap, "gap accepted", "pg_terminate_backend"} {
			if strings.Contains(text, advice) {
				t.Errorf("it says %q:\n%s", advice, text)
			}
		}
	}
	w.meanwhile()
	w.right()
}

// After the folders are removed, events and relays report a gap, and continue with what the slot still has.
func TestStartingOverRecordsAGap(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	var mu sync.Mutex
	var received strings.Builder
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		if _, err := io.Copy(&received, r.Body); err != nil {
			t.Log(err) // the daemon was stopped
		}
	}))
	defer receiver.Close()
	w := newWard(t, options{more: fmt.Sprintf("events:\n  consumers:\n    hook: {to: {webhook: %q}}\n", receiver.URL)})
	w.begin()
	w.d.stop()
	if _, events, _ := w.run("journal", "dump", "--events", "--json"); strings.Contains(events, `"gap"`) {
		t.Errorf("a first start has a gap:\n%s", events)
	}
	for _, name := range []string{"journal", "mirror", "control"} {
		w.replace(name, "")
	}
	w.meanwhile()
	w.d = w.start()
	w.d.ready()
	w.right()
	devstack.Eventually(t, readyWithin, func() error {
		mu.Lock()
		defer mu.Unlock()
		if _, after, _ := strings.Cut(received.String(), "started-over"); !strings.Contains(after, `"lost"`) {
			return fmt.Errorf("the relay has not sent the gap and the change after it: %s", after)
		}
		return nil
	})
	w.d.stop()
	w.gapTold("started-over")
}
