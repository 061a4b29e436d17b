package e2e

import (
	"log/slog"
	"path/filepath"
	"testing"

	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestDaemonWaitsForTheLockOfACommand(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	t.Parallel()
	f := startFollowing(t, "follow", "CREATE TABLE u (id int PRIMARY KEY)", "view: v\nfrom: u\nfields: {id: }\nsearch: {}\n", "public.u")
	f.d.stop()
	store, err := control.OpenPebble(filepath.Join(f.dir, "data", "control"), slog.New(slog.DiscardHandler))
	check(t, err)
	f.refuseSecond() // the port is free, so only the lock refuses it
	d := f.start()
	awaitLog(t, d, "waiting for a folder")
	check(t, store.Close())
	d.ready()
}
