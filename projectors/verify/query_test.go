package verify

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views"
)

// fixed is a view whose documents never change.
type fixed struct {
	description Description
	documents   map[string]string
}

func keyed(fields string, documents map[string]string) fixed {
	return fixed{Description{Fields: strings.Fields(fields), ID: views.IDFields{Names: []string{"id"}}}, documents}
}

func (f fixed) Describe(context.Context, pglogrepl.LSN) (*Description, error) {
	f.description.Sinks = []SinkState{{Name: "fixed"}}
	return &f.description, nil
}

func (f fixed) IDs(_ context.Context, _ string, visit func(string) error) error {
	for id := range f.documents {
		if err := visit(id); err != nil {
			return err
		}
	}
	return nil
}

func (f fixed) Get(ctx context.Context, _ string, ids []string) (held []Held, err error) {
	for _, id := range ids[:(len(ids)+1)/2] { // as if the documents were large
		var h Held
		if body, ok := f.documents[id]; ok {
			h = Held{Body: []byte(body), Version: 1}
		}
		held = append(held, h)
	}
	return held, context.Cause(ctx)
}

func sourceFor(t *testing.T) (*devstack.Database, func(fixed, string) (*Result, error)) {
	t.Helper()
	if testing.Short() {
		t.Skip("needs Postgres")
	}
	database := devstack.Postgres(t)
	return database, func(f fixed, sql string) (*Result, error) {
		return RunQuery(t.Context(), f, Query{File: "q.sql", SQL: sql, Source: cdc.Config{URL: database.URL()}}, 100*fast, nil)
	}
}

// findings returns what a result has found, in one line.
func findings(r *Result) string {
	var found []string
	if len(r.FieldsWithoutColumn)+len(r.ColumnsWithoutField) > 0 {
		found = append(found, fmt.Sprint(r.FieldsWithoutColumn, r.ColumnsWithoutField))
	}
	for _, d := range r.Sinks[0].Differences {
		text := strings.TrimSpace(fmt.Sprintf("%s %s %s", d.ID, d.Kind, d.Note))
		for _, f := range d.Fields {
			text += " " + f.Path
		}
		found = append(found, text)
	}
	return strings.Join(found, "; ")
}

func TestQueryFindings(t *testing.T) {
	database, compare := sourceFor(t)
	database.Exec("CREATE EXTENSION hstore", "CREATE DOMAIN price AS money", "CREATE TABLE t (id int); INSERT INTO t VALUES (1), (2)",
		"ALTER DATABASE "+database.Name()+" SET timezone = 'Asia/Tokyo'")
	two := keyed("id a", map[string]string{"1": `{"id":1,"a":{"b":[1,2]}}`, "2": `{"id":2,"a":null}`})
	for name, c := range map[string]struct {
		view      fixed
		sql, want string
	}{
		"the same": {two, `SELECT CASE id WHEN 1 THEN '{"b": [1.0, 2e0]}'::json END AS a, id FROM t; -- the end`, ""},
		"each kind": {two, `SELECT * FROM (VALUES (1, '{"b": [1, 3]}'::jsonb), (3, NULL)) v (id, a)`,
			"1 different a.b[1]; 2 extra; 3 missing"},
		"other columns":             {two, "SELECT id, 1 AS b FROM t", "[a] [b]"},
		"repeated ids":              {two, "SELECT 2 AS id, NULL AS a FROM t", "1 extra; 2 different the query has 2 rows with this id"},
		"a row that always changes": {two, `SELECT id, CASE id WHEN 1 THEN random() END AS a FROM t`, "1 different a"},
		"types that to_jsonb writes otherwise": {
			keyed("id m p n h t o f", map[string]string{
				"1": `{"id":1,"m":[-1234.50],"p":[1.5,2],"n":"NaN","h":{"a":null},"t":"2026-01-05T09:30:00+00:00","o":7,"f":{"x":1e+20}}`,
			}),
			`SELECT 1 AS id, ARRAY[(-1234.5)::money::price] AS m, point(1.5, 2) AS p, 'NaN'::numeric AS n, 'a=>NULL'::hstore AS h,
				timestamptz '2026-01-05 10:30+01' AS t, 7::oid AS o, jsonb_build_object('x', 1e20::float8) AS f`, "",
		},
		"groups": {
			fixed{Description{Fields: []string{"k"}, ID: views.IDFields{Names: []string{"k"}, Grouped: true}},
				map[string]string{"%N": `{"k":null}`, "%E": `{"k":""}`, "a%3Ab": `{"k":"a:b"}`}},
			`SELECT unnest(ARRAY[NULL, '', 'a:b']) AS k`, "",
		},
		"groups of values that look different": {
			fixed{Description{Fields: []string{"k"}, ID: views.IDFields{Names: []string{"k"}, Grouped: true, Spellings: []views.KeySpelling{{Lower: true}}}},
				map[string]string{"%N": `{"k":null}`, "%E": `{"k":""}`, "ab": `{"k":"ab"}`, "cd": `{"k":"CD"}`, "e": `{"k":"F"}`}},
			`SELECT unnest(ARRAY[NULL, '', 'Ab', 'Cd', 'E']) AS k`, "e different k",
		},
		"a union": {
			fixed{Description{Fields: []string{"a", "b"}, Union: true}, map[string]string{"x:1": `{"a":1}`, "x:2": `{"a":1}`}},
			`SELECT 'x:' || id AS _id, 1 AS a, nullif(id, 1) AS b FROM t`, "x:2 different b",
		},
	} {
		result, err := compare(c.view, c.sql)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if got := findings(result); got != c.want || result.Equal() != (c.want == "") || result.Sinks[0].Unsettled > 0 {
			t.Errorf("%s: got %q, want %q; %+v", name, got, c.want, result)
		}
	}
}

func TestMistakesInQueries(t *testing.T) {
	database, compare := sourceFor(t)
	database.Exec("CREATE TABLE t (id int); INSERT INTO t VALUES (1)", "CREATE SEQUENCE s")
	for sql, want := range map[string]string{
		"SELECT 'äöüäöüäöü',\nnam\nFROM t":               `q.sql:2: column "nam" does not exist`,
		"SELECT id\nFROM t WHERE\n\n":                    "q.sql:2: syntax error at end of input",
		"SELECT id FROM t; SELECT 1":                     "q.sql: the file has several statements",
		"-- nothing":                                     "q.sql: the statement returns no columns",
		"SELECT $1::int AS id":                           "q.sql: the query has a parameter",
		"COMMIT":                                         "q.sql: the statement returns no columns",
		"DELETE FROM t RETURNING id":                     "the query may only read",
		"SELECT nextval('s') AS id":                      "the query may only read",
		"SELECT id, id FROM t":                           `two columns are named "id"`,
		"SELECT 1 AS a":                                  "needs the key of the documents (id), or a column _id",
		"SELECT NULL AS id FROM generate_series(1, 1e5)": "a row has null in its key (id)",
		"SELECT 1 / (id - 1) AS id FROM t":               "q.sql: division by zero",
		`SELECT E'\033[2J'::int AS id`:                   `"\u001b[2J"`,
	} {
		_, err := compare(keyed("id", nil), sql)
		if _, bad := errors.AsType[*diag.InputError](err); !bad || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want bad input with %s", sql, err, want)
		}
	}
}

func TestQueryThatDiffersEverywhereShowsTheFirst(t *testing.T) {
	_, compare := sourceFor(t)
	result, err := compare(keyed("id", nil), "SELECT generate_series(1, "+strconv.Itoa(suspectsMax+7)+") AS id")
	must(t, err)
	if s := result.Sinks[0]; s.Missing != suspectsMax || s.Unconfirmed != 7 || len(s.Differences) != shownMax {
		t.Errorf("%d missing, %d unconfirmed, %d shown", s.Missing, s.Unconfirmed, len(s.Differences))
	}
}

func TestQueryFileIsLimited(t *testing.T) {
	file := filepath.Join(t.TempDir(), "q.sql")
	must(t, os.WriteFile(file, []byte(strings.Repeat(" ", queryBytesMax+1)), 0o600))
	if _, err := ReadQuery(file); err == nil || !strings.Contains(err.Error(), "up to 1 MiB") {
		t.Errorf("got %v", err)
	}
}

func TestReadEndsAfterLargeDocuments(t *testing.T) {
	large := strings.Repeat("x", batchBodies/2)
	s := Sink{Documents: &shelf{bodies: map[string]string{"1": large, "3": large}}}
	if held, err := s.Read(t.Context(), []string{"1", "2", "3", "4"}); err != nil || len(held) != 3 || held[1].Body != nil {
		t.Errorf("got %d documents, %v", len(held), err)
	}
}

func TestQueryHasTheCurrencyOfTheDatabase(t *testing.T) {
	database, compare := sourceFor(t)
	database.Exec("ALTER DATABASE " + database.Name() + " SET lc_monetary = 'ja_JP.UTF-8'")
	result, err := compare(keyed("id m n", map[string]string{"1": `{"id":1,"m":[-1234],"n":5}`}),
		`SELECT 1 AS id, ARRAY[(-1234)::money] AS m, 5.2::money::numeric AS n`)
	if err != nil || !result.Equal() {
		t.Errorf("got %+v, %v", result, err)
	}
}
