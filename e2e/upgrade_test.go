package e2e

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/lanternist/lanternist/internal/testing/devstack"
	"github.com/lanternist/lanternist/internal/testing/testplan"
)

// TestUpgradeFromRelease4 starts with unchanged files on the state of 0.4.0, the last release without editions.
func TestUpgradeFromRelease4(t *testing.T) {
	testplan.Subject(t, "upgrades")
	t.Parallel()
	binary := releaseBinary(t, "5555508")
	for name, run := range map[string]func(*testing.T, string){
		"meaning": upgradeKeepsMeaning, "rebuild": upgradeRebuildsSlowly, "order": upgradeKeepsOrder,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(t, binary)
		})
	}
}

// withoutEdition makes an installation run its configuration as it is written.
func (in *installation) withoutEdition() {
	in.writeVerbatim("lanternist.yaml", []byte(in.configuration()))
	in.verbatim = true
}

func upgradeKeepsMeaning(t *testing.T, binary string) {
	s := installBilling(t)
	s.withoutEdition()
	s.Exec("CREATE TYPE level AS ENUM ('low', 'high', 'critical'); CREATE TABLE alarms (id int PRIMARY KEY, level level)")
	s.replace("tables: [", "tables: [public.alarms, ")
	s.replace("events: {", "events: {rules: [rule.yaml], consumers: {work: {types: [alarm.raised], queue: {}}}, ")
	s.write("events/alarm.raised/v1.json", []byte(`{"$schema": "https://json-schema.org/draft/2020-12/schema", "title": "An alarm", "type": "object"}`))
	s.write("rule.yaml", []byte("event: alarm.raised\non: public.alarms\nwhen: after.level >= 'high'\ndata: {id: after.id}\n"))
	s.write("processes/billing.yaml", []byte(`process: billing
start: order.placed
key: "string(data.id) + (has(data.amount) ? '-second' : '-first')"
steps:
  - bill: {emit: {order.billed: {amount: "1", currency: "'USD'"}, to: "'bill-' + key"}, undo: none}
`))
	place := func(d *daemon, id int, want string) {
		t.Helper()
		s.Exec(fmt.Sprintf(`SELECT lanternist.append('orders', -1, '[{"type": "order.placed", "data": {"id": %d, "total": 10}, "metadata": {"origin": "crm"}}]')`, id))
		s.returns(d, want, fmt.Sprintf("SELECT concat_ws(':', split_part(stream, '-', 3), type_version, metadata ->> 'origin') FROM lanternist.events WHERE stream ~ '^bill-%d'", id))
	}
	s.Exec(`SELECT lanternist.append('early', -1, '[{"type": "order.billed", "data": {}}]')`) // the journal never has it
	d := s.startBinary(binary)
	d.ready()
	place(d, 1, "first:1")
	s.Exec("INSERT INTO alarms VALUES (1, 'low'), (2, 'critical')")
	check(t, s.get("/v1/views/weeks/search?after="+s.position(), nil))
	d.stop()

	s.replace("consumers: {", "consumers: {bills: {types: [order.billed], from: beginning, queue: {}}, ")
	for id := 2; id <= 3; id++ { // the second start no longer finds the state of the release
		d = s.start()
		d.ready()
		place(d, id, "first:1")
		s.Exec(fmt.Sprintf("INSERT INTO alarms VALUES (%d0, 'low'), (%d, 'critical')", id, id+1))
		pullJobAtLast(t, s.api().Queue("work"), id)
		if first := takeEvents(t, s.api().Queue("bills"), 1)[0]; first.Subject == "early" {
			t.Error("a new queue gets an event from before the journal")
		}
		d.stop()
	}
	s.write("lanternist.yaml", []byte("edition: 2027\n"+s.configuration()))
	d = s.start()
	d.ready()
	place(d, 4, "second:2:crm")
}

// The lower case of a citext has changed in the locale C, so all views are rebuilt. One has a dead letter, which keeps its
// new generation from being promoted.
func upgradeRebuildsSlowly(t *testing.T, binary string) {
	s := installSagas(t, devstack.Postgres(t))
	s.withoutEdition()
	s.Exec(`CREATE EXTENSION citext; CREATE TABLE people (mail citext PRIMARY KEY, name text);
		CREATE TABLE tasks (id int PRIMARY KEY, owner citext, parts int);
		INSERT INTO people VALUES ('Ann@example.com', 'Ann'); INSERT INTO tasks SELECT n, 'ann@example.com', n FROM generate_series(1, 5000) n`)
	s.replace("tables: [", "schema_change: follow, on_gap: recover, tables: [public.people, public.tasks, ")
	const view = "view: %s\nvalues: sql\nfrom: tasks\npostgres:\n%s\nfields: {share: {cel: '%s'}, person: {one: people, on: {mail: owner}, fields: [name]}}\n"
	s.put("slow", fmt.Sprintf(view, "slow", "", "row.parts"))
	s.Exec("CREATE DOMAIN address AS citext; ALTER TABLE tasks ADD sender address DEFAULT 'Bo@example.com'")
	s.put("sender", "view: sender\nfrom: tasks\ngroup_by: [sender]\npostgres:\nfields: {sender: , parts: {max: rows.parts}}\n")
	s.put("faulty", fmt.Sprintf(view, "faulty", "where: row.id < 4", "6 / row.parts"))
	d := s.startBinary(binary)
	d.ready()
	s.Exec("UPDATE tasks SET parts = 0 WHERE id = 1")
	s.wantDocument("faulty/1", http.StatusServiceUnavailable, "document_failed")
	d.stop()
	reader := s.database.Conn(t.Context()) // keeps the group's next generation from being promoted
	_, err := reader.Exec(t.Context(), "BEGIN; LOCK lanternist_views.sender IN ACCESS SHARE MODE")
	check(t, err)

	s.replace("projectors: {", "projectors: {overrides: {slow.postgres: {rebuild_rate: 1}}, ")
	for round := range 2 {
		d = s.start()
		d.ready()
		if !d.AwaitLog(readyWithin, "generation not promoted") {
			t.Fatalf("the view with the dead letter is not rebuilt:\n%s", d.Tail(20))
		}
		name := fmt.Sprint("Ann ", round)
		s.Exec("UPDATE people SET name = $1", name)
		s.wantDocument("slow/2", http.StatusOK, name)
		s.wantDocument("faulty/2", http.StatusOK, name)
		s.Exec("UPDATE tasks SET parts = $1 WHERE id = 9", 7000+round)
		s.wantDocument("sender/bo@example.com", http.StatusOK, fmt.Sprint(7000+round))
		check(t, s.get("/readyz", nil))
		check(t, s.shows("/v1/views/slow/generations", `"number":2`))
		if live := s.status().generations()["slow.postgres"]; live != 1 {
			t.Fatalf("generation %d is live, so the rebuild was not slow", live)
		}
		d.stop()
	}
	check(t, reader.Close(t.Context()))
	s.replace("rebuild_rate: 1", "rebuild_rate: 100000")
	d = s.start()
	devstack.Eventually(t, reachWithin, func() error {
		if d.alive(); s.get("/readyz", nil) != nil || s.status().generations()["slow.postgres"] == 1 {
			return fmt.Errorf("the view is not rebuilt:\n%s", d.Tail(10))
		}
		return nil
	})
}
