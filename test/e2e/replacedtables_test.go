package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// replacement is a change after which a name belongs to another table, column or type. In SQL, %[1]s is the table's
// name.
type replacement struct {
	name   string
	table  string   // its columns; default: id int primary key, v text
	rows   string   // a query for its rows; default: 1 to 5, 'old'
	change []string // statements, each sent separately
	// paused is part of the reason why the view is paused, or "" if it continues without help.
	paused string
	act    []string // the command that ends the pause
	same   bool     // no generation is built
	after  string   // SQL after the view has continued; default: an update and an insert
	halt   bool     // the table is one of source.schema_change_except
	search bool     // the view is in Elasticsearch, too
}

var replacements = []replacement{
	{
		name: "tables_swap_names", search: true,
		change: []string{`CREATE TABLE %[1]s_new (LIKE %[1]s INCLUDING ALL); INSERT INTO %[1]s_new SELECT id, 'new' FROM %[1]s WHERE id < 4`,
			`BEGIN; ALTER TABLE %[1]s RENAME TO %[1]s_old; ALTER TABLE %[1]s_new RENAME TO %[1]s; COMMIT`},
		paused: "lanternist apply", act: []string{"apply", "--wait"},
	},
	{name: "table_is_made_again", change: []string{`BEGIN; DROP TABLE %[1]s; CREATE TABLE %[1]s (id int PRIMARY KEY, v text); INSERT INTO %[1]s VALUES (1, 'new'); COMMIT`}},
	{name: "column_is_added_again", search: true, change: []string{`ALTER TABLE %[1]s DROP COLUMN v`, `ALTER TABLE %[1]s ADD COLUMN v text`}},
	{
		name: "columns_swap_names",
		change: []string{`ALTER TABLE %[1]s ADD v_new text`, `UPDATE %[1]s SET v_new = id * 10`,
			`BEGIN; ALTER TABLE %[1]s RENAME v TO v_old; ALTER TABLE %[1]s RENAME v_new TO v; COMMIT`},
		paused: "lanternist schemas ack", act: []string{"schemas", "ack", "columns_swap_names"},
	},
	{
		name:  "enum_loses_a_label",
		table: `id int PRIMARY KEY, v st`, rows: `SELECT i, 'new'::st FROM generate_series(1, 5) i`,
		change: []string{`BEGIN; CREATE TYPE st_new AS ENUM ('new', 'paid'); ALTER TABLE %[1]s ALTER v TYPE st_new USING v::text::st_new;
			ALTER TYPE st RENAME TO st_old; ALTER TYPE st_new RENAME TO st; DROP TYPE st_old; COMMIT`},
		after: `UPDATE %[1]s SET v = 'paid' WHERE id = 1`,
	},
	{
		name: "integer_becomes_bigint", search: true, change: []string{`ALTER TABLE %[1]s ALTER COLUMN id TYPE bigint`},
		after: `INSERT INTO %[1]s VALUES (3000000000, 'far')`,
	},
	{
		name: "varchar_becomes_longer", search: true, table: `id int PRIMARY KEY, v varchar(3)`, same: true,
		change: []string{`ALTER TABLE %[1]s ALTER COLUMN v TYPE varchar(50)`}, after: `UPDATE %[1]s SET v = 'longer than three' WHERE id = 1`,
	},
	{
		name: "varchar_becomes_text", table: `id int PRIMARY KEY, v varchar(3)`, same: true,
		change: []string{`ALTER TABLE %[1]s ALTER COLUMN v TYPE text`}, after: `UPDATE %[1]s SET v = 'longer than three' WHERE id = 1`,
	},
	{
		name: "numeric_becomes_wider", table: `id int PRIMARY KEY, v numeric(5,2)`, rows: `SELECT i, i + 0.25 FROM generate_series(1, 5) i`, same: true,
		change: []string{`ALTER TABLE %[1]s ALTER COLUMN v TYPE numeric(9,2)`}, after: `UPDATE %[1]s SET v = 1234567.25 WHERE id = 1`,
	},
	{
		name: "timestamp_becomes_finer", table: `id int PRIMARY KEY, v timestamp(0)`, rows: `SELECT i, '2026-01-31 12:00:00'::timestamp FROM generate_series(1, 5) i`,
		same: true, change: []string{`ALTER TABLE %[1]s ALTER COLUMN v TYPE timestamp`}, after: `UPDATE %[1]s SET v = '2026-01-31 12:00:00.5' WHERE id = 1`,
	},
	{
		name: "made_again_and_halted", halt: true, paused: "schemas ack", act: []string{"schemas", "ack", "made_again_and_halted"},
		change: []string{`BEGIN; DROP TABLE %[1]s; CREATE TABLE %[1]s (id int PRIMARY KEY, v text); INSERT INTO %[1]s VALUES (1, 'new'); COMMIT`},
	},
	{
		name: "wider_and_halted", halt: true, table: `id int PRIMARY KEY, v varchar(3)`, same: true, paused: "schemas ack",
		change: []string{`ALTER TABLE %[1]s ALTER COLUMN v TYPE varchar(50)`}, act: []string{"schemas", "ack", "wider_and_halted"},
	},
	{
		name: "added_again_and_halted", halt: true, paused: "schemas ack", act: []string{"schemas", "ack", "added_again_and_halted"},
		change: []string{`ALTER TABLE %[1]s DROP COLUMN v; ALTER TABLE %[1]s ADD COLUMN v text`},
	},
}

// TestNamesOfTablesMeanOthers gives the names that views use to other tables, columns and types. It reads the views in
// every way.
func TestNamesOfTablesMeanOthers(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	o := options{tables: []string{"public.*"}, views: map[string][]byte{}}
	var halted []string
	for i := range replacements {
		r := &replacements[i]
		if r.table == "" {
			r.table = "id int PRIMARY KEY, v text"
		}
		if r.rows == "" {
			r.rows = "SELECT i, 'old' FROM generate_series(1, 5) i"
		}
		if r.after == "" {
			r.after = "UPDATE %[1]s SET v = v || '!' WHERE id = 1; INSERT INTO %[1]s (id, v) VALUES (7, 'old')"
		}
		if r.halt {
			halted = append(halted, "public."+r.name)
		}
		o.views[r.name] = fmt.Appendf(nil, "view: %[1]s\nfrom: %[1]s\nfields: {id: , v: }\ncache: {ttl: 1s, lookups: [v]}\n", r.name)
		if r.search {
			o.views[r.name] = append(o.views[r.name], "search:\n"...)
		}
	}
	// In the shared server, the open transactions of other tests would delay each load.
	o.database = devstack.PostgresServer(t, servers.PostgresOptions{}).Database()
	in := install(t, o)
	in.setInSource(evolve, "schema_check: 300ms", "schema_change_except: ["+strings.Join(halted, ", ")+"]")
	in.database.Exec("CREATE TYPE st AS ENUM ('new', 'paid', 'void')")
	for _, r := range replacements {
		in.database.Exec(fmt.Sprintf("CREATE TABLE %s (%s)", r.name, r.table), fmt.Sprintf("INSERT INTO %s %s", r.name, r.rows))
	}
	d := in.start()
	d.ready()
	for _, r := range replacements {
		t.Run(r.name, func(t *testing.T) { r.run(in.of(t)) })
	}
	if code, stdout, stderr := in.run("apply"); code != 0 {
		t.Errorf("apply exited with %d:\n%s%s", code, stdout, stderr)
	}
	d.stop()
	d = in.start()
	d.ready()
	for _, r := range replacements {
		r.reads(in)
	}

	t.Run("schema is made again", func(t *testing.T) {
		in := in.of(t)
		in.database.Exec("DROP SCHEMA public CASCADE", "CREATE SCHEMA public", "CREATE TYPE st AS ENUM ('new', 'paid')")
		for _, r := range replacements {
			in.database.Exec(fmt.Sprintf("CREATE TABLE %s (%s)", r.name, r.table))
		}
		for _, r := range replacements {
			in.database.Exec(fmt.Sprintf("INSERT INTO %s %s LIMIT 2", r.name, r.rows))
			if r.halt {
				in.awaitState(r.name, "paused", "schemas ack")
				in.acts("schemas", "ack", r.name)
			}
		}
		for _, r := range replacements {
			r.reads(in)
		}
		in.acts("apply")
	})
	d.stop()
}

func (r *replacement) run(in *installation) {
	r.reads(in)
	before := in.status().generations()
	for _, sql := range r.change {
		in.database.Exec(strings.ReplaceAll(sql, "%[1]s", r.name))
	}
	if r.paused != "" {
		in.awaitState(r.name, "paused", r.paused)
		in.acts(r.act...)
	}
	r.reads(in)
	for sql := range strings.SplitSeq(r.after, ";") {
		in.database.Exec(strings.ReplaceAll(sql, "%[1]s", r.name))
	}
	r.reads(in)
	if now := in.status().generations(); r.same && (now[r.name+".cache"] != before[r.name+".cache"] || now[r.name+".search"] != before[r.name+".search"]) {
		in.t.Errorf("built without need: generations %v, were %v", now, before)
	}
}

// acts runs a command, which must succeed.
func (in *installation) acts(args ...string) {
	in.t.Helper()
	if code, stdout, stderr := in.run(args...); code != 0 {
		in.t.Fatalf("%v exited with %d:\n%s%s", args, code, stdout, stderr)
	}
}

// reads blocks until every way to read the view shows the rows of its table.
func (r *replacement) reads(in *installation) {
	in.t.Helper()
	view := r.name
	want := map[string]any{}
	conn := in.database.Conn(in.t.Context())
	defer conn.Close(in.t.Context())
	var text string
	if err := conn.QueryRow(in.t.Context(), "SELECT coalesce(jsonb_object_agg(id, jsonb_build_object('id', id, 'v', v)), '{}')::text FROM "+view).Scan(&text); err != nil {
		in.t.Fatal(err)
	}
	if err := json.Unmarshal([]byte(text), &want); err != nil {
		in.t.Fatal(err)
	}
	token := in.position()
	devstack.Eventually(in.t, schemaWithin, func() error {
		err := errors.Join(in.readsByID(view, token, want), in.readsByLookup(view, token, want))
		if r.search {
			err = errors.Join(err, in.readsBySearch(view, token, want))
		}
		return err
	})
}

func (in *installation) readsByID(view, token string, want map[string]any) error {
	for _, id := range []string{"1", "2", "3", "4", "5", "6", "7", "3000000000"} {
		a, err := in.askSink("/v1/views/"+view+"/"+id, token, "1s")
		if err != nil {
			return err
		}
		if want[id] == nil {
			if a.status != http.StatusNotFound {
				return fmt.Errorf("%s/%s answers %d %s, want 404", view, id, a.status, a.body)
			}
			continue
		}
		var got any
		if err := json.Unmarshal(a.body, &got); err != nil || !reflect.DeepEqual(got, want[id]) {
			return fmt.Errorf("%s/%s answers %d %s, want %v", view, id, a.status, a.body, want[id])
		}
	}
	return nil
}

func (in *installation) readsByLookup(view, token string, want map[string]any) error {
	counts := map[string]int{}
	for _, doc := range want {
		if v, ok := doc.(map[string]any)["v"].(string); ok {
			counts[v]++
		}
	}
	for _, v := range []string{"old", "new"} {
		a, err := in.ask(http.MethodGet, "/v1/views/"+view, url.Values{"after": {token}, "wait": {"1s"}, "v": {v}})
		if err != nil {
			return err
		}
		if a.status == http.StatusUnprocessableEntity && counts[v] == 0 {
			continue // the column's type has no such value
		}
		var page struct {
			Documents []json.RawMessage `json:"documents"`
		}
		if err := json.Unmarshal(a.body, &page); err != nil || a.status != http.StatusOK || len(page.Documents) != counts[v] {
			return fmt.Errorf("%s?v=%s answers %d %s, want %d documents", view, v, a.status, a.body, counts[v])
		}
	}
	return nil
}

func (in *installation) readsBySearch(view, token string, want map[string]any) error {
	a, err := in.ask(http.MethodGet, "/v1/views/"+view+"/search", url.Values{"after": {token}, "wait": {"1s"}, "size": {"20"}})
	if err != nil {
		return err
	}
	var found struct {
		Documents []struct {
			ID       string `json:"id"`
			Document any    `json:"document"`
		} `json:"documents"`
	}
	if err := json.Unmarshal(a.body, &found); err != nil || a.status != http.StatusOK {
		return fmt.Errorf("search of %s answers %d %s", view, a.status, a.body)
	}
	got := map[string]any{}
	for _, hit := range found.Documents {
		got[hit.ID] = hit.Document
	}
	if !reflect.DeepEqual(got, want) {
		return fmt.Errorf("search of %s finds %v, want %v", view, got, want)
	}
	return nil
}
