package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestDeploymentWithoutViews runs a queue and a relay without a view or a sink, and then renames both.
func TestDeploymentWithoutViews(t *testing.T) {
	testplan.Subject(t, "events/relays")
	t.Parallel()
	in, c := installQueue(t, "{queue: {}}", "")
	away := harness.Address(t)
	configure := func(queue, relay, types string) {
		in.write("lanternist.yaml", fmt.Appendf(nil, `source: {url: "${DATABASE_URL}", slot: %[1]s, publication: %[1]s, tables: [public.jobs]}
http: {listen: %[2]q}
events:
  consumers:
    %[3]s: {types: {%[5]s: }, queue: {}}
    %[4]s: {to: "redis://%[6]s?stream=jobs"}
`, in.slot, strings.TrimPrefix(in.base, "http://"), queue, relay, types, away))
	}
	configure("work", "copy", "jobs.*")
	d := in.start()
	d.ready()
	in.database.Exec("INSERT INTO jobs VALUES (1, 1, ''), (2, 1, ''), (3, 1, '')")
	if err := c.Queue("work").Ack(t.Context(), pullJob(t, c.Queue("work"), 1)); err != nil {
		t.Fatal(err)
	}
	devstack.Eventually(t, readyWithin, func() error { return in.shows("/v1/queues", `"waiting":2`) })
	in.want(t, 0, "queue.work", "status")
	in.want(t, 0, "Nothing to do", "apply", "--wait")
	in.want(t, 0, "", "replay", "queue.work", "--from", "beginning", "--dry-run")

	configure("tasks", "mirror", "public.jobs.*")
	lost := []string{
		"queue work is not configured any more, so it stops: its unacknowledged messages (2) and its position are kept",
		"relay copy is not configured any more", "relay.mirror does not continue its work",
	}
	wantAll := func(texts []string, args ...string) {
		t.Helper()
		_, out, errs := in.run(args...)
		for _, text := range texts {
			if !strings.Contains(out, text) {
				t.Errorf("%v does not print %q:\n%s%s", args, text, out, errs)
			}
		}
	}
	wantAll(append(lost, "- queue.work", "+ relay.mirror", "its data is kept"), "apply", "--dry-run")
	wantAll([]string{"deleted: 2 unacknowledged messages"}, "apply", "--dry-run", "--delete-backlog", "queue.work")
	d.stop()
	// check makes no plan while a target cannot be reached.
	in.write("lanternist.yaml", fmt.Appendf(nil, `source: {url: "${DATABASE_URL}", slot: %[1]s, publication: %[1]s, tables: [public.jobs]}
http: {listen: %[2]q}
events: {consumers: {tasks: {types: {public.jobs.*: }, queue: {}}}}
`, in.slot, strings.TrimPrefix(in.base, "http://")))
	wantAll([]string{lost[0], lost[1], "queue.tasks does not continue", "did you mean jobs.*?", "Found no problem, but"}, "check")
	d = in.start()
	for _, text := range []string{lost[0], lost[1], "did you mean jobs.*?"} {
		if !d.AwaitLog(readyWithin, text) {
			t.Errorf("the log lacks %q:\n%s", text, d.Log())
		}
	}
}
