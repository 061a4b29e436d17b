package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// onlyConsumers returns a configuration that captures one table, and has no views.
func (in *installation) onlyConsumers(table, consumers, more string) []byte {
	return fmt.Appendf(nil, `source: {url: "${DATABASE_URL}", slot: %[1]s, publication: %[1]s, tables: [public.%[2]s]}
http: {listen: %[3]q}
events: {consumers: %[4]s}
%[5]s`, in.slot, table, strings.TrimPrefix(in.base, "http://"), consumers, more)
}

// TestDaemonAppliesItsOwnFile covers what depends on the daemon's file and environment, not on those of the command.
func TestDaemonAppliesItsOwnFile(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	t.Parallel()
	in, _ := installQueue(t, "{queue: {}}", "")
	own, other := in.file, filepath.Join(in.dir, "other.yaml")
	configure := func(consumers, more string) { in.write("lanternist.yaml", in.onlyConsumers("jobs", consumers, more)) }
	hasQueue := func() error { return in.shows("/v1/queues", "work") }

	// The daemon reads its first configuration from a pipe, so the signal arrives before it has done anything else.
	check(t, os.Remove(own))
	check(t, syscall.Mkfifo(own, 0o600))
	d := in.start()
	var pipe *os.File
	devstack.Eventually(t, readyWithin, func() (err error) {
		pipe, err = os.OpenFile(own, os.O_WRONLY|syscall.O_NONBLOCK, 0)
		return err
	})
	check(t, os.Remove(own))
	configure("{work: {queue: {}}}", "mirror: {cache: 40MiB}")
	d.signal(syscall.SIGHUP)
	_, err := pipe.Write(in.onlyConsumers("jobs", "{}", ""))
	check(t, err)
	check(t, pipe.Close())
	d.ready()
	devstack.Eventually(t, readyWithin, hasQueue)
	if !d.AwaitLog(readyWithin, `needs a restart" setting=mirror.cache`) {
		t.Error("the log does not name the setting that needs a restart")
	}

	configure(`{hook: {to: {url: "https://partner.example", secret: "${NOT_SET}"}}}`, "")
	in.want(t, 2, "the environment has no NOT_SET; this is the daemon's environment", "apply")
	configure("{}", "projectors: {overrides: {queue.work: {backoff_max: 1s}}}")
	in.want(t, 2, "has 1 problem\n", "apply")
	in.want(t, 2, `no projector "queue.work" (if it was removed, remove this entry too)`, "apply")

	configure("{}", "")
	if _, _, errs := in.run("apply", "--dry-run"); errs != "" {
		t.Errorf("apply with the daemon's file warns: %s", errs)
	}
	in.file = other
	in.write("other.yaml", in.onlyConsumers("jobs", "{work: {queue: {}}}", ""))
	in.want(t, 2, own+", which would remove queue.work; "+other+" still has queue.work", "apply", "--wait")
	check(t, hasQueue())
	in.write("other.yaml", fmt.Appendf(nil, "http: {listen: %q}", strings.TrimPrefix(in.base, "http://")))
	in.want(t, 0, "warning: the daemon applies its own file, "+own, "apply", "--dry-run")
	in.file = own

	d.signal(syscall.SIGHUP)
	if !d.AwaitLog(readyWithin, "queue work is not configured any more") {
		t.Error("the log lacks the warning of the plan")
	}
	in.want(t, 0, "Done", "apply", "--wait")
	if hasQueue() == nil {
		t.Error("the last consumer was not removed")
	}
}

// TestAppliedQueueOutlastsFailover adds a queue to a daemon, which then opens everything again for a new primary.
func TestAppliedQueueOutlastsFailover(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	t.Parallel()
	primary := devstack.PostgresServer(t, servers.PostgresOptions{Version: "17"})
	w := &smallInstallation{installation: install(t, options{search: "unused", cache: "unused", database: primary.Database()})}
	w.database.Exec("CREATE TABLE parcels (id int PRIMARY KEY, state text)", "CREATE TABLE jobs (id int PRIMARY KEY)")
	standby := primary.Standby(t)
	promoted := w.database.Same(standby)
	w.sourceURL(w.database, hosts(t, w.database, promoted))
	w.write("lanternist.yaml", w.onlyConsumers("parcels", "{}", ""))
	d := w.start()
	d.ready()
	w.write("lanternist.yaml", w.onlyConsumers("*", "{work: {types: {jobs.*: }, queue: {}}}", ""))
	w.want(t, 0, "Done", "apply", "--wait")
	w.slotSynced(promoted)

	check(t, primary.Kill())
	standby.Promote()
	if !d.AwaitLog(readyWithin, "starting again") {
		t.Fatal("the daemon has not noticed the promotion")
	}
	promoted.Exec("INSERT INTO jobs VALUES (1)")
	devstack.Eventually(t, readyWithin, func() error {
		d.alive()
		return w.shows("/v1/queues", `"waiting":1`)
	})
}
