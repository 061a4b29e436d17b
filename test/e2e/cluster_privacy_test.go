package e2e

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/store/privacy/keys"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/testplan"
)

const (
	peopleSchema = `
CREATE TABLE towns (id int PRIMARY KEY, name text NOT NULL, size text NOT NULL);
CREATE TABLE people (id int PRIMARY KEY, town_id int NOT NULL, name text NOT NULL, age text NOT NULL);
INSERT INTO towns VALUES (1, 'Town', '30');
INSERT INTO people VALUES (0, 1, 'Loaded', '30');
`
	// A size or an age that is no valid pattern makes a dead letter whose reason repeats it.
	townView   = "view: town\nfrom: public.towns\nfields: {id: , size: {cel: \"size(regex.replace('x', row.size, ''))\"}}\ncache: {}\npostgres:\n"
	personView = `view: person
from: public.people
fields:
  id:
  name:
  age: {cel: "size(regex.replace('x', row.age, ''))"}
  town: {one: public.towns, on: {id: town_id}, fields: {name: }}
cache: {}
postgres:
`
	peopleRules = `privacy:
  keys: {key: "${MASTER_KEY}"}
  subjects: {person: {public.people: {id: id, columns: [name, age]}}}
`
)

var peopleMaster = bytes.Repeat([]byte{7}, keys.MasterBytes)

func peopleTruth(view string) string {
	if view == "town" {
		return `SELECT id::text, jsonb_build_object('id', id, 'size', 1) FROM towns`
	}
	return `SELECT p.id::text, jsonb_build_object('id', p.id, 'name', p.name, 'age', 1, 'town', jsonb_build_object('name', t.name))
		FROM people p JOIN towns t ON t.id = p.town_id`
}

// peopleCluster has two nodes and personal data. The view person prefers node b.
type peopleCluster struct{ *testCluster }

func installPeople(t *testing.T, backend string) peopleCluster {
	t.Helper()
	c := installCluster(t, clusterOptions{
		backend: backend, tables: []string{"public.towns", "public.people"}, more: peopleRules, section: "views: {person: b}",
		environment: []string{fmt.Sprintf("MASTER_KEY=%x", peopleMaster)},
		views:       map[string][]byte{"town": []byte(townView), "person": []byte(personView)},
	})
	c.database.Exec(peopleSchema)
	return peopleCluster{c}
}

// add inserts a person, and returns the name, which compression leaves as it is.
func (c peopleCluster) add(id int) (name string) {
	name = rand.Text()
	c.database.Exec(fmt.Sprintf("INSERT INTO people VALUES (%d, 1, '%s', '30')", id, name))
	return name
}

// erase erases a person through a node, and returns the command's output.
func (c peopleCluster) erase(at *node, id, exitCode int) (output string) {
	c.t.Helper()
	devstack.Eventually(c.t, readyWithin, func() error { // on a loaded machine, the leader can change meanwhile
		code, stdout, stderr := at.run("erase", "person", fmt.Sprint(id))
		if output = stdout; code != exitCode || stdout == "" {
			return fmt.Errorf("erase exited with %d: %s%s", code, stdout, stderr)
		}
		return nil
	})
	return output
}

// filesWith returns the files of a node that have a text.
func (n *node) filesWith(text string) (files []string) {
	n.t.Helper()
	check(n.t, filepath.WalkDir(n.dir, func(path string, d fs.DirEntry, err error) error {
		var data []byte
		if err == nil && !d.IsDir() {
			data, err = os.ReadFile(path)
		}
		if bytes.Contains(data, []byte(text[4:20])) { // a block of a file may end within the text
			files = append(files, path)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil // the daemon has removed it
		}
		return err
	}))
	return files
}

// tablesWith returns the tables of the state and of the views that have a text.
func (c peopleCluster) tablesWith(text string) (found []string) {
	c.t.Helper()
	ctx := c.t.Context()
	conn := c.database.Conn(ctx)
	defer conn.Close(ctx)
	rows, err := conn.Query(ctx, `SELECT format('%I.%I', schemaname, tablename) FROM pg_tables WHERE schemaname IN ('lanternist_state', 'lanternist_views')`)
	check(c.t, err)
	tables, err := pgx.CollectRows(rows, pgx.RowTo[string])
	check(c.t, err)
	for _, table := range tables {
		var has bool
		check(c.t, conn.QueryRow(ctx, "SELECT EXISTS (SELECT FROM "+table+" t WHERE strpos(t::text, $1) + strpos(t::text, $2) > 0)", text, fmt.Sprintf("%x", text)).Scan(&has))
		if has {
			found = append(found, table)
		}
	}
	return found
}

// events returns the answer of a node to a request for all events.
func (c peopleCluster) events(at *node) (text string) {
	c.t.Helper()
	devstack.Eventually(c.t, readyWithin, func() error {
		var page json.RawMessage
		err := at.get("/v1/events?limit=1000", &page)
		text = string(page)
		return err
	})
	return text
}

// gone fails the test if a running node, its files, the state or a sink has a text.
func (c peopleCluster) gone(text string) {
	c.t.Helper()
	c.reach()
	places := c.tablesWith(text)
	for _, n := range c.running() {
		if places = append(places, n.filesWith(text)...); strings.Contains(c.events(n), text) {
			places = append(places, "the events at node "+n.name)
		}
	}
	for id, document := range c.cacheDocuments("person") {
		if bytes.Contains(document, []byte(text)) {
			places = append(places, "document "+id+" in Redis")
		}
	}
	if len(places) > 0 {
		c.t.Errorf("%s is still in %v", text, places)
	}
}

// eraseWhileStopped erases a person while node b is stopped. The name that replaces the erased one is sealed with the
// same key, so b can get it only by loading the table again. b then takes over.
func (c peopleCluster) eraseWhileStopped(erased, kept string) {
	t, a, b := c.t, c.nodes[0], c.nodes[1]
	t.Helper()
	c.reach()
	devstack.Eventually(t, readyWithin, func() error {
		if len(b.filesWith(erased)) == 0 {
			return errors.New("the value is not found in the mirror of node b before the erasure")
		}
		return nil
	})
	b.stop()
	c.database.Exec("UPDATE people SET name = 'Anonymous' WHERE id = 1")
	if report := c.erase(a, 1, 1); !strings.Contains(report, "node b is down") || strings.Contains(report, "node a") {
		t.Errorf("the report must list only node b:\n%s", report)
	}
	b.start()
	c.steady()
	c.gone(erased)

	a.kill()
	c.leader().last.ready()
	c.database.Exec("UPDATE towns SET name = 'Renamed'") // node b composes all documents from its mirror
	c.gone(erased)
	c.compare(peopleTruth)
	if !strings.Contains(c.events(b), kept) {
		t.Error("a sealed event cannot be read after the take-over")
	}
	a.start()
	c.steady()
}

// eraseInterrupted kills the leader at a place within an erasure. The other node must complete it.
func (c peopleCluster) eraseInterrupted(id int, place string) {
	c.t.Helper()
	name := c.add(id)
	c.reach()
	c.database.Exec(fmt.Sprintf("DELETE FROM people WHERE id = %d", id))
	killed := c.holdLeader(place, func(n *node) {
		devstack.Eventually(c.t, readyWithin, func() error {
			a, err := n.ask(http.MethodPost, "/v1/erasures", url.Values{"kind": {"person"}, "id": {fmt.Sprint(id)}})
			if err == nil && a.status != http.StatusAccepted {
				err = fmt.Errorf("status %d: %s", a.status, a.body)
			}
			return err
		})
	})
	successor := c.running(killed)[0]
	const done = "subject erased"
	before := strings.Count(successor.last.Log(), done)
	killed.kill()
	killed.unhold(place)
	devstack.Eventually(c.t, readyWithin, func() error {
		if strings.Count(successor.last.Log(), done) == before {
			return fmt.Errorf("node %s has not completed the erasure", successor.name)
		}
		return nil
	})
	c.gone(name)
	killed.start()
	c.steady()
	c.gone(name)
}

// eraseWithLetters erases a person while both nodes run. The follower holds the view that has the person's dead letter.
func (c peopleCluster) eraseWithLetters(id int) {
	t, a := c.t, c.nodes[0]
	t.Helper()
	c.stepDownTo(a)
	c.steady()
	c.holder("view/person", a)
	age, size := rand.Text(), rand.Text()
	c.database.Exec(fmt.Sprintf("INSERT INTO people VALUES (%d, 1, 'Refused', '(%s')", id, age), fmt.Sprintf("INSERT INTO towns VALUES (2, 'Refused', '(%s')", size))
	letters := func() string {
		_, stdout, _ := a.run("deadletters", "list", "--json")
		return stdout
	}
	devstack.Eventually(t, readyWithin, func() error {
		if text := letters(); strings.Count(text, age) < 2 || strings.Count(text, size) < 2 {
			return fmt.Errorf("want a dead letter of each view in each sink: %s", text)
		}
		return nil
	})
	if report := c.erase(c.nodes[1], id, 0); !strings.Contains(report, "2 mirrors") || strings.Contains(report, "nodes:") {
		t.Errorf("both nodes must confirm:\n%s", report)
	}
	if text := letters(); strings.Contains(text, age) || !strings.Contains(text, size) || !strings.Contains(text, "person.postgres") {
		t.Errorf("only the letters of the view person must lose their values: %s", text)
	}
	c.database.Exec(fmt.Sprintf("DELETE FROM people WHERE id = %d", id), "DELETE FROM towns WHERE id = 2")
	c.erase(a, id, 0)
	c.gone(age)
}

func TestClusterErasure(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	t.Parallel()
	c := installPeople(t, inPostgres)
	c.start()
	c.eraseWhileStopped(c.add(1), c.add(2))
}

// The deployment begins as a single daemon. On JetStream, its keys are then in a folder.
func TestFaultClusterErasure(t *testing.T) {
	testplan.Subject(t, "cluster/changes")
	t.Parallel()
	for _, backend := range []string{inPostgres, onJetStream} {
		t.Run(backend, func(t *testing.T) {
			faults.Cause(t, faults.Fault{
				ID: "cluster-" + backend + "-erasure", Area: "Process",
				Fault:   "a subject is erased while a node is stopped, and the leader is killed within erasures; the state is in " + backend,
				Promise: "the report lists the stopped node; the next leader completes an erasure; afterwards no node and no sink has the values",
				Answer:  "nothing: a node repeats the erasures that it has missed",
			})
			c := installPeople(t, backend)
			erased, kept := c.beginAlone()
			folder := filepath.Join(c.nodes[0].dir, "data", "keys")
			if keys.Exist(folder) != (backend == onJetStream) {
				t.Errorf("the single daemon has a folder of keys: %t", keys.Exist(folder))
			}
			c.start()
			c.eraseWhileStopped(erased, kept)
			c.eraseInterrupted(3, "erasure/recorded")
			c.eraseInterrupted(4, "erasure/destroyed")
			c.eraseWithLetters(5)
			c.compare(peopleTruth)
			if backend == onJetStream {
				c.folderHasOnly(folder, 2)
			}
		})
	}
}

// beginAlone runs node a without the section cluster, and adds two people.
func (c peopleCluster) beginAlone() (first, second string) {
	c.t.Helper()
	c.options.alone = true
	c.writeFiles()
	c.nodes[0].start().ready()
	first, second = c.add(1), c.add(2)
	c.reach()
	c.nodes[0].stop()
	c.options.alone = false
	c.writeFiles()
	return first, second
}

// folderHasOnly checks that erasures have reached the folder from which the keys of the people 1 and 2 were copied.
func (c peopleCluster) folderHasOnly(dir string, kept int) {
	c.t.Helper()
	folder, err := keys.Open(keys.Config{Dir: dir, Master: peopleMaster})
	check(c.t, err)
	defer folder.Close()
	for _, id := range []int{1, 2} {
		if _, found, err := folder.Find(fmt.Sprintf("person\x00%d", id)); err != nil || found != (id == kept) {
			c.t.Errorf("the old folder has the key of person %d: %t, %v", id, found, err)
		}
	}
}
