package preview_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cmd/lanternist/preview"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/test/viewgen"
)

// TestGenerated compares the documents of generated views with the results of their SQL.
func TestGenerated(t *testing.T) {
	testplan.Subject(t, "views/documents")
	db := database(t)
	db.Exec(viewgen.Types, "ALTER DATABASE "+db.Name()+" SET jit = off")
	conn, compared := db.Conn(t.Context()), 0
	first := testplan.Seed(t)
	for n := range uint64(testplan.Size(20, 200)) {
		seed := first + n
		c := viewgen.Generate(seed, viewgen.All...)
		db.Exec(c.Create() + c.Alter())
		for _, v := range c.Views {
			t.Run(fmt.Sprintf("seed %d %s", seed, v.Name), func(t *testing.T) { compared += compare(t, conn, request(db.URL(), v.YAML()), v.SQL()) })
		}
		db.Exec(c.Drop())
	}
	t.Logf("%d documents compared", compared)
	if compared == 0 {
		t.Error("no view has a document")
	}
}

// negativeZero matches a member that is -0, which numeric does not have.
var negativeZero = regexp.MustCompile(`:-0([,}])`)

func normalized(t *testing.T, body []byte) string {
	var compact bytes.Buffer
	if err := json.Compact(&compact, body); err != nil {
		t.Errorf("%q: %v", body, err)
	}
	return negativeZero.ReplaceAllString(compact.String(), ":0$1")
}

// compare checks the list of a request against a query of ids and documents, and its last document also by id. It
// returns the number of documents.
func compare(t *testing.T, conn *pgx.Conn, req preview.Request, sql string) int {
	t.Helper()
	want := map[string]string{}
	var id string
	var body []byte
	rows, _ := conn.Query(t.Context(), sql, pgx.QueryExecModeExec)
	if _, err := pgx.ForEachRow(rows, []any{&id, &body}, func() error { want[id] = normalized(t, body); return nil }); err != nil {
		t.Fatal(err)
	}
	result, err := preview.Run(t.Context(), req)
	if err != nil || len(result.Documents) != len(want) {
		t.Fatalf("%d documents, want %d: %v\n%s", len(result.Documents), len(want), err, sql)
	}
	for _, doc := range result.Documents {
		if normalized(t, doc.Body) != want[doc.ID] {
			t.Fatalf("document %q\n got: %s%s\nwant: %s\n%s", doc.ID, doc.Body, doc.Message, want[doc.ID], sql)
		}
		if delete(want, doc.ID); len(want) == 0 {
			expect(t, req, doc.ID, string(doc.Body))
		}
	}
	return len(result.Documents)
}

// TestJoins has the types and values that generated views lack. Each case joins the column v of table b to that of a.
func TestJoins(t *testing.T) {
	db := database(t)
	db.Exec(viewgen.Types, `CREATE DOMAIN feeling AS mood; CREATE DOMAIN positive AS int CHECK (VALUE > 0);
		CREATE COLLATION anycase (provider = icu, locale = 'und-u-ks-level2', deterministic = false)`)
	conn := db.Conn(t.Context())
	const (
		equal   = "b.v = a.v"
		inOrder = "b.id = a.id" // where SQL depends on the locale, or fails
		lower   = `'éi', 'οδοσ', 'ik', 'достопримечательность'`
		upper   = `'ÉI', 'ΟΔΟΣ', U&'\0130\212A', 'ДОСТОПРИМЕЧАТЕЛЬНОСТЬ'`
	)
	for _, c := range []struct{ typeA, a, typeB, b, form, sql string }{
		{"numeric", "1.0, 1.5, -1, 1e20", "positive", "1, 2", "v", equal},
		{"int", "1, 2", "numeric", "1.00, 1, 2.5", "v", equal},
		{"real", "'0.1', '-0', 'NaN'", "real", "'0.1', '0', 'NaN'", "v", equal},
		{"interval", "'1 day', '1 hour'", "interval", "'24:00', '1 day'", "v", equal},
		{"char(4)", "'ab', 'c'", "varchar", "'ab ', 'ab', 'a'", "v", equal},
		{"text", "'ab', 'ab ', ''", "char(4)", "'ab', 'a', ''", "v", equal},
		{"text", "'ab'", "varchar(2)", "'ab'", "v", equal},
		{"bit(3)", "'101'", "bit(3)", "'101', '100'", "v", equal},
		{"cidr", "'10.0.0.1', '10.0.0.0/9'", "cidr", "'10.0.0.1/32', '10.0.0.0/8'", "v", equal},
		{"money", "1234.5", "money", "1234.5, 1", "v", equal},
		{"bytea", `'\x00ff'`, "bytea", `'\x00ff', ''`, "v", equal},
		{"int4range", "'[1,2]'", "int4range", "'[1,3)', 'empty'", "v", equal},
		{"feeling", "'sad', 'a'", "feeling", "'sad', 'a'", "v", inOrder},
		{"text", "'Ab', 'É'", "text COLLATE anycase", "'aB', 'é', 'e'", "v", equal},
		{"text COLLATE anycase", "'Ab', 'É'", "text", "'aB', 'é', 'e'", "v", equal},
		{"text", "'7', '007', 'x'", "int", "7", "text(v)", "b.v::text = a.v"},
		{"text", "'a', 'b'", "varchar[]", "'{a,c}', '{B}'", "each(v)", "a.v = ANY(b.v)"},
		{"int", "1, -1", "positive[]", "'{1,2}'", "each(v)", inOrder},
		{"text", "'a', 'b'", "json", `'{"k": "a", "z": "\u0000"}', '{"k": "b"}'`, "json(v, k)", inOrder},
		{"text", lower, `text COLLATE "C"`, upper, "lower(v)", inOrder},
		{"text", lower + ", 'éı', 'οδος'", `text COLLATE "tr-x-icu"`, upper, "lower(v)", "lower(b.v) = a.v"},
		{"text", lower + ", 'οδος'", `text COLLATE "und-x-icu"`, upper, "lower(v)", "lower(b.v) = a.v"},
		{"text", "'éı', 'éi', 'οδος'", `text COLLATE "tr-x-icu"`, upper, "prefixes(lower(v), 2)", "starts_with(lower(b.v), a.v)"},
		{"citext", lower + ", 'Éi'", "citext", upper, "v", equal},
		{"text COLLATE anycase", "'A', 'B'", "text", "repeat('a', 300), 'bc'", "prefixes(v, 1)", inOrder},
		{"date", "'0044-01-01 BC', '12000-01-01', '2026-04-01'", "timestamp", "'0044-03-15 BC', '12000-02-01', '2026-03-31 12:00'",
			"quarter(v, Pacific/Kiritimati)", inOrder},
	} {
		t.Run(c.typeB+" "+c.form, func(t *testing.T) {
			const create = "DROP TABLE IF EXISTS %s; CREATE TABLE %[1]s (id serial PRIMARY KEY, v %s); INSERT INTO %[1]s (v) SELECT x::%s FROM unnest(ARRAY[%s]) x"
			db.Exec(fmt.Sprintf(create, "a", c.typeA, c.a), fmt.Sprintf(create, "b", c.typeB, c.b))
			compare(t, conn, request(db.URL(), fmt.Sprintf("from: a\nfields: {b: {many: b, on: {%q: v}, value: id}}", c.form)),
				"SELECT a.id::text, json_build_object('b', ARRAY(SELECT b.id FROM b WHERE "+c.sql+" ORDER BY 1))::text FROM a")
		})
	}
}
