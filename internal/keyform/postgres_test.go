package keyform

import (
	"fmt"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/devstack"
)

// moments has the SQL of timestamps around changes of offsets, and at the ends of their range.
const moments = `
	SELECT generate_series(first::timestamptz, first::timestamptz + '50 hours', '37 minutes 0.5 seconds')
	FROM unnest('{2026-03-28,2026-10-24,2026-10-03,2018-11-03,2011-12-29,2040-12-30,1969-12-31,0001-12-31 BC}'::text[]) first
	UNION ALL SELECT unnest('{infinity,-infinity,0044-03-15 BC,12026-01-01 00:10}'::timestamptz[])`

const documents = `
	VALUES ('{"a": {"b": "x"}}'), (' { "a" : { "c": [1, {"b": "}"}], "b" : 1.50 } } '), ('{"a": {"b": 1, "b": false}}'),
	('{"\u0061": {"b": "\"é\n\ud83d\ude00"}}'), ('{"a": {"b": null}}'), ('{"a": ["x", 1e2, null, "", true]}'), ('{"a": []}'),
	('{"a": "b"}'), ('[1, 2]'), ('"a"'), ('null'), ('{}')`

// Each form gives the same texts as its SQL, for each value c of a query.
func TestFormsAgreeWithPostgres(t *testing.T) {
	type example struct{ form, values, sql string }
	examples := []example{
		{"each(c)", `VALUES ('{}'::text[]), ('{a,NULL,"NULL","","q\"\\","1,2",a}'), ('[0:1][1:1]={{x},{y}}')`, "SELECT unnest(c)"},
		{"prefixes(c, 2)", `VALUES (''), ('a'), ('äöü€'), ('abcde')`, "SELECT left(c, n) FROM generate_series(2, length(c), 2) n"},
	}
	for _, typ := range []string{"json", "jsonb"} {
		values := fmt.Sprintf("SELECT d::%s FROM (%s) v(d)", typ, documents)
		for form, path := range map[string]string{"json(c)": "{}", "json(c, a, b)": "{a,b}", "json(c, a, 1)": "{a,1}", "json(c, a, -1)": "{a,-1}", "json(c, -3)": "{-3}"} {
			sql := fmt.Sprintf("SELECT c #>> '%s' WHERE %s_typeof(c #> '%[1]s') NOT IN ('object', 'array')", path, typ)
			examples = append(examples, example{form, values, sql})
		}
		sql := fmt.Sprintf("SELECT %s_array_elements_text(c -> 'a') WHERE %[1]s_typeof(c -> 'a') = 'array'", typ)
		examples = append(examples, example{"each(json(c, a))", values, sql})
	}
	for _, period := range []string{hour, day, week, month, quarter, year} {
		for _, zone := range []string{"UTC", "Europe/Berlin", "Asia/Kathmandu", "America/Sao_Paulo", "Australia/Lord_Howe", "Pacific/Apia"} {
			sql := fmt.Sprintf("SELECT date_trunc('%s', c AT TIME ZONE '%s')::date", period, zone)
			if period == hour {
				sql = fmt.Sprintf("SELECT date_trunc('hour', c, '%s')", zone)
			}
			examples = append(examples, example{fmt.Sprintf("%s(c, %s)", period, zone), moments, sql})
		}
	}
	as := func(typ string) string { return fmt.Sprintf("SELECT m::%s FROM (%s) v(m)", typ, moments) }
	const inBerlin = "c AT TIME ZONE 'UTC' AT TIME ZONE 'Europe/Berlin'"
	examples = append(examples,
		example{"day(c, Europe/Berlin)", as("timestamp"), "SELECT (" + inBerlin + ")::date"},
		example{"week(c, Europe/Berlin)", as("timestamp"), "SELECT date_trunc('week', " + inBerlin + ")::date"},
		example{"hour(c, Asia/Kathmandu)", as("timestamp"), "SELECT date_trunc('hour', c AT TIME ZONE 'UTC', 'Asia/Kathmandu') AT TIME ZONE 'UTC'"},
		example{"week(c)", as("date"), "SELECT date_trunc('week', c)::date"},
		example{"hour(c)", as("timestamp"), "SELECT date_trunc('hour', c)"},
		example{"month(c)", as("date"), "SELECT date_trunc('month', c)::date"})

	conn := devstack.Postgres(t).Conn(t.Context())
	if _, err := conn.Exec(t.Context(), "SET timezone = 'UTC'"); err != nil {
		t.Fatal(err)
	}
	for _, e := range examples {
		rows, err := conn.Query(t.Context(), fmt.Sprintf(
			"SELECT c::text, ARRAY(SELECT r::text FROM (%s) results(r) WHERE r IS NOT NULL) FROM (%s) input(c)", e.sql, e.values))
		if err != nil {
			t.Fatalf("%s: %v", e.form, err)
		}
		for rows.Next() {
			var text string
			var want []string
			if err := rows.Scan(&text, &want); err != nil {
				t.Fatal(err)
			}
			form := parse(t, e.form)
			if e.values == as("timestamp") {
				form = form.For(&row.Type{Class: row.Timestamp})
			}
			if got := valuesOf(form, text); !slices.Equal(got, want) {
				t.Errorf("%s of %s: %q, and in Postgres %q", e.form, text, got, want)
			}
		}
		if err := rows.Err(); err != nil || rows.CommandTag().RowsAffected() == 0 {
			t.Fatalf("%s: %s, %v", e.form, rows.CommandTag(), err)
		}
	}
}
