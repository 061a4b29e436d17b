package e2e

import (
	"syscall"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestOnlyAFlagDeletesMessages(t *testing.T) {
	testplan.Subject(t, "events/relays")
	t.Parallel()
	in, c := installQueue(t, "{}", "")
	configure := func(consumers string) { in.write("lanternist.yaml", in.onlyConsumers("jobs", consumers, "")) }
	const with, without = "{work: {queue: {}}}", "{reader: {}}"
	configure(with)
	d := in.start()
	d.ready()
	in.database.Exec("INSERT INTO jobs VALUES (1, 1, ''), (2, 1, '')")
	devstack.Eventually(t, readyWithin, func() error { return in.shows("/v1/queues", `"waiting":2`) })
	in.want(t, 2, "remove it from the configuration first", "apply", "--delete-backlog", "queue.work")

	configure(without)
	d.signal(syscall.SIGHUP)
	devstack.Eventually(t, readyWithin, func() error { return in.shows("/v1/status", `"messages":2`) })
	in.want(t, 0, "queue.work is not configured; kept: its position", "status")
	in.want(t, 0, "", "status", "--check")
	configure(with)
	in.want(t, 0, "continues with the data that was kept", "apply", "--wait")
	check(t, c.Queue("work").Ack(t.Context(), pullJob(t, c.Queue("work"), 1)))

	configure(without)
	in.want(t, 0, "its data is kept", "apply", "--wait")
	in.want(t, 0, "deleted: 1 unacknowledged message", "apply", "--wait", "--delete-backlog", "queue.work")
	configure(with)
	in.want(t, 0, "added\n", "apply", "--wait")
	check(t, in.shows("/v1/queues", `"waiting":0`))
}
