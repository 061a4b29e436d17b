package e2e

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/base/jsondiff"
	"github.com/lanternist/lanternist/internal/testing/devstack"
)

// shapedViews are a union, a view with key forms and one with ancestors. Each shows the personal name of person 1 in
// the document id, and has a lookup by the field name.
var shapedViews = map[string]struct{ definition, truth, id string }{
	"named": {
		`union: {person: {from: people, fields: [name]}, topic: {from: topics, fields: {name: {column: title}}}}`,
		`SELECT 'person:' || id, jsonb_build_object('name', name) FROM people
			UNION ALL SELECT 'topic:' || id, jsonb_build_object('name', title) FROM topics`,
		"person:1",
	},
	"formed": {
		`from: posts
fields:
  name: {one: people, on: {"lower(email)": "lower(contact)"}, value: name}
  topics: {many: topics, on: {id: "each(topic_ids)"}, order_by: id, value: title}`,
		`SELECT id::text, jsonb_build_object('name', (SELECT name FROM people WHERE lower(email) = lower(contact)),
			'topics', array(SELECT title FROM topics WHERE id = ANY(topic_ids) ORDER BY id)) FROM posts`,
		"1",
	},
	"chain": {
		`from: people
fields:
  name: {one: people, on: {id: boss_id}, value: name}
  above: {ancestors: people, on: {id: boss_id}, parent: boss_id, value: name}`,
		`SELECT id::text, jsonb_build_object('name', (SELECT name FROM people WHERE id = p.boss_id), 'above', array(
			WITH RECURSIVE up AS (SELECT *, 0 AS level FROM people WHERE id = p.boss_id
				UNION ALL SELECT b.*, level + 1 FROM people b JOIN up ON b.id = up.boss_id)
			SELECT name FROM up ORDER BY level DESC)) FROM people p`,
		"2",
	},
}

// TestShapesOfViews uses shapedViews with lookups, history, as_of, rebuild, verify and an erasure.
func TestShapesOfViews(t *testing.T) {
	t.Parallel()
	database := devstack.Postgres(t)
	database.Exec(`CREATE TABLE people (id int PRIMARY KEY, boss_id int, name text, email text);
		CREATE TABLE topics (id int PRIMARY KEY, title text);
		CREATE TABLE posts (id int PRIMARY KEY, contact text, topic_ids int[]);
		INSERT INTO people VALUES (1, NULL, 'Ada', 'ada@a.example'), (2, 1, 'Ben', 'Ben@b.example'), (3, 2, 'Cy', NULL);
		INSERT INTO topics VALUES (1, 'Maps'), (2, 'Ben');
		INSERT INTO posts VALUES (1, 'ADA@a.example', '{2,1}'), (2, 'ben@B.example', '{3}'), (3, NULL, NULL)`)
	definitions := map[string][]byte{}
	for name, v := range shapedViews {
		definitions[name] = []byte("view: " + name + "\n" + v.definition + "\nsearch:\ncache: {lookups: [name]}\n")
	}
	in := install(t, options{
		database: database, tables: []string{"public.people", "public.topics", "public.posts"}, views: definitions,
		more: `privacy: {keys: {dir: data/keys, key: "${MASTER_KEY}"}, subjects: {person: {public.people: {id: id, columns: [name]}}}}` + "\n",
	})
	in.environment = append(in.environment, "MASTER_KEY="+base64.StdEncoding.EncodeToString([]byte("a key that is only for this test")))
	d := in.start()
	d.ready()
	equal := func(changes ...string) {
		t.Helper()
		for _, change := range changes {
			database.Exec(change)
		}
		d.reach()
		in.compare(func(view string) string { return shapedViews[view].truth })
	}
	finds := func(view, name string, want ...string) {
		t.Helper()
		a, err := in.readAfter("/v1/views/"+view, in.position(), url.Values{"name": {name}})
		var page struct{ Documents []struct{ ID string } }
		if err != nil || a.status != http.StatusOK || json.Unmarshal(a.body, &page) != nil {
			t.Fatalf("%s by name %s: %d %s %v", view, name, a.status, a.body, err)
		}
		var ids []string
		for _, document := range page.Documents {
			ids = append(ids, document.ID)
		}
		if slices.Sort(ids); !slices.Equal(ids, want) {
			t.Errorf("%s by name %s: %q, want %q", view, name, ids, want)
		}
	}
	equal()
	finds("named", "Ben", "person:2", "topic:2")

	equal("UPDATE people SET name = 'Adele' WHERE id = 1")
	before, was := in.position(), map[string]documents{}
	for name := range shapedViews {
		was[name] = in.cacheDocuments(name)
	}
	equal("UPDATE people SET name = 'Adeline' WHERE id = 1", "UPDATE people SET boss_id = 1 WHERE id = 3",
		"UPDATE people SET email = NULL WHERE id = 2", "INSERT INTO topics VALUES (3, 'Tides')", "DELETE FROM topics WHERE id = 2")
	for name, v := range shapedViews {
		for id, want := range was[name] {
			a, err := in.ask(http.MethodGet, "/v1/views/"+name+"/"+id, url.Values{"as_of": {before}})
			if err != nil || !jsondiff.Same(a.body, want) {
				t.Errorf("%s/%s as of %s: %d %s %v, want %s", name, id, before, a.status, a.body, err, want)
			}
		}
		in.want(t, 0, `"Adele" → "Adeline"`, "history", name, v.id)
		in.want(t, 0, "", "rebuild", name)
		finds(name, "Adele")
	}
	equal()
	finds("named", "Adeline", "person:1")
	finds("formed", "Adeline", "1")
	finds("chain", "Adeline", "2", "3")

	database.Exec("UPDATE people SET name = 'nobody', email = NULL WHERE id = 1")
	in.want(t, 0, "journal", "erase", "person", "1")
	equal()
	for name, v := range shapedViews {
		finds(name, "Adeline")
		path := "/v1/views/" + name + "/" + v.id
		for path, query := range map[string]url.Values{path: {"as_of": {before}}, path + "/history": nil} {
			if a, err := in.ask(http.MethodGet, path, query); err != nil || a.status != http.StatusOK || strings.Contains(string(a.body), "Ad") {
				t.Errorf("%s%v after the erasure: %d %s %v", path, query, a.status, a.body, err)
			}
		}
		in.want(t, 0, "", "verify", name)
		in.want(t, 0, "", "verify", name, "--against", "source")
	}
	d.nothingParked()
	d.stop()
}
