package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// pullUntilCreated acknowledges the messages of a queue until a row is created, and describes those before.
func pullUntilCreated(t *testing.T, q *lanternist.Queue) (got []string) {
	t.Helper()
	devstack.Eventually(t, readyWithin, func() error {
		messages, err := q.Pull(t.Context(), lanternist.PullOptions{Limit: 1, Wait: time.Second})
		check(t, err)
		for _, m := range messages {
			check(t, q.Ack(t.Context(), m))
			if strings.HasSuffix(m.Event.Type, ".created") {
				return nil
			}
			var data struct {
				Table         string
				Before, After json.RawMessage
			}
			check(t, json.Unmarshal(m.Event.Data, &data))
			got = append(got, fmt.Sprintf("%s %t %s%s%s", m.Event.Type, m.Event.Recovered, data.Table, string(data.Before), string(data.After)))
		}
		return fmt.Errorf("got only %q", got)
	})
	return got
}

func TestWhoGetsTheDifferencesOfAMigration(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	in, c := installQueue(t, "{queue: {}}", "")
	in.write("lanternist.yaml", in.onlyConsumers("*",
		"{copy: {queue: {}, recovered: true, types: [jobs.*]}, whole: {queue: {}, from: existing, types: [jobs.*]}, "+
			"unwilling: {queue: {}, from: existing, recovered: false, types: [jobs.*]}, plain: {queue: {}, types: [jobs.*]}, other: {queue: {}, types: [tags.*]}}", ""))
	in.database.Exec(`CREATE TABLE tags (id int PRIMARY KEY); INSERT INTO jobs VALUES (1, 1, 'not "JSON')`)
	d := in.start()
	d.ready()
	if !d.AwaitLog(readyWithin, `"table loaded" table=public.jobs`) {
		t.Fatal("the table is not loaded")
	}
	for _, name := range []string{"whole", "unwilling"} {
		awaitLog(t, d, `"existing rows sent" projector=queue.`+name)
	}
	in.database.Exec("ALTER TABLE jobs ALTER note TYPE jsonb USING to_jsonb(note)")
	if !d.AwaitLog(readyWithin, `"table compared"`) {
		t.Fatal("the table is not compared")
	}
	in.database.Exec("INSERT INTO jobs VALUES (3); INSERT INTO tags VALUES (1)")

	const gap, job = "gap false public.jobs", `{"id":1,"owner":1,"note":"not \"JSON"}`
	const existing, updated = "jobs.existing false null" + job, "jobs.updated true " + job + job
	for name, want := range map[string][]string{
		"copy": {gap, updated}, "whole": {existing, gap, updated}, "unwilling": {existing, gap}, "plain": {gap}, "other": nil,
	} {
		if got := pullUntilCreated(t, c.Queue(name)); !slices.Equal(got, want) {
			t.Errorf("%s got %q, want %q", name, got, want)
		}
	}
}
