package e2e

import (
	"encoding/base64"
	"maps"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/test/devstack"
)

// TestSynonymsAndErasure changes the synonyms of a view in Postgres and of one in Elasticsearch, and then erases a name.
func TestSynonymsAndErasure(t *testing.T) {
	t.Parallel()
	database := devstack.Postgres(t)
	// One changed row is less than a tenth of the documents, so it does not make the dictionary due.
	database.Exec(`CREATE TABLE people (id int PRIMARY KEY, name text, trade text);
		INSERT INTO people VALUES (1, 'Zebulon Quarrington', 'lawyer'), (2, 'Ada Marsh', 'doctor');
		INSERT INTO people SELECT n, 'Ben Miller', 'baker' FROM generate_series(3, 2000) n`)
	sinks := map[string]string{"in_postgres": "postgres: {}", "in_search": "search: {}"}
	definitions := func(synonyms string) map[string][]byte {
		files := map[string][]byte{}
		for name, sink := range sinks {
			files[name] = []byte("view: " + name + "\nfrom: people\nfields: [name, trade]\n" + sink +
				"\ntext: {language: english, fields: {name: 2, trade: 1}, synonyms: [" + synonyms + "]}\n")
		}
		return files
	}
	in := install(t, options{
		database: database, tables: []string{"public.people"}, views: definitions("[lawyer, attorney]"),
		more: `postgres: {url: "${DATABASE_URL}"}
privacy: {keys: {dir: data/keys, key: "${MASTER_KEY}"}, subjects: {person: {public.people: {id: id, columns: [name]}}}}
`,
	})
	in.environment = append(in.environment, "MASTER_KEY="+base64.StdEncoding.EncodeToString([]byte("a key that is only for this test")))
	d := in.start()
	d.ready()
	finds := func(text string, want ...string) {
		t.Helper()
		for view := range sinks {
			got, err := in.searchPages(view, in.position(), url.Values{"text": {text}})
			check(t, err)
			if !slices.Equal(got.ids(), want) {
				t.Errorf("%s: text=%s finds %v, want %v", view, text, got.ids(), want)
			}
		}
	}
	finds("attorneys", "1")
	finds("physician")

	before := in.status().generations()
	for name, text := range definitions("[doctor, physician]") {
		in.write("views/"+name+".yaml", text)
	}
	in.want(t, 0, "synonyms", "apply", "--wait")
	finds("attorneys")
	finds("physician", "2")
	if after := in.status().generations(); !maps.Equal(after, before) || len(in.dictionaries()) != 1 {
		t.Errorf("the synonyms have changed the generations from %v to %v, with %d dictionaries", before, after, len(in.dictionaries()))
	}

	finds("quarington", "1")
	for table, words := range in.dictionaries() {
		if !mentions(words, "zebulon", "quarrington") {
			t.Fatalf("%s lacks the name before the erasure: %s", table, words)
		}
	}
	database.Exec("UPDATE people SET name = 'nobody' WHERE id = 1")
	in.want(t, 0, "", "erase", "person", "1")
	for table, words := range in.dictionaries() {
		if strings.Contains(words, "zebulon") || strings.Contains(words, "quarr") || !strings.Contains(words, "marsh") {
			t.Errorf("%s after the erasure has %s", table, words)
		}
	}
	finds("quarington")
	d.nothingParked()
	d.stop()
}

// dictionaries returns the words of each dictionary in Postgres, by the name of its table.
func (in *installation) dictionaries() map[string]string {
	in.t.Helper()
	ctx := in.t.Context()
	conn := in.database.Conn(ctx)
	defer conn.Close(ctx)
	rows, err := conn.Query(ctx, `SELECT oid::regclass::text FROM pg_class WHERE relkind = 'r' AND relname ~ '^_.*_\d+_words$'`)
	check(in.t, err)
	tables, err := pgx.CollectRows(rows, pgx.RowTo[string])
	check(in.t, err)
	all := map[string]string{}
	for _, table := range tables {
		var words string
		check(in.t, conn.QueryRow(ctx, "SELECT coalesce(string_agg(word, ' '), '') FROM "+table).Scan(&words))
		all[table] = words
	}
	return all
}
