package postgres

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

// valuesOfType has values as documents show them.
var valuesOfType = map[string][]string{
	sqlSmallint: {"7", "-32768"}, sqlInteger: {"70000", "-1"}, sqlBigint: {"9223372036854775807", "-9223372036854775808", "12"},
	sqlNumeric: {"2.5", "1e400", "3", `"NaN"`}, sqlFloat: {"0.1", "1e+300", "4"}, sqlText: {`"città"`, `"12"`, `"true"`, `"99999999999999999999"`},
	sqlBool: {"true", "false"}, sqlDate: {`"2026-01-31"`, `"infinity"`}, sqlTimestamp: {`"2026-01-31T12:00:00.5"`},
	sqlTimestampTZ: {`"2026-01-31T23:00:00+00:00"`},
}

// Each value can be shown in a column of each type, and one that the type holds stays the same.
func TestSQLViewConvertsEveryType(t *testing.T) {
	c := testClient(t, nil)
	types := slices.Sorted(maps.Keys(valuesOfType))
	for _, from := range types {
		for _, value := range valuesOfType[from] {
			text := strings.Trim(value, `"`)
			var list []string
			for _, to := range types {
				for shape := range 4 {
					list = append(list, "("+convert([]string{"one", "many"}[shape/2], valueType{element: from, list: shape/2 == 1},
						valueType{element: to, list: shape%2 == 1})+")::text")
				}
			}
			got := strings.Split(ask(t, c.pool, "SELECT "+strings.Join(list, ", ")+
				" FROM (SELECT one, ARRAY[one] AS many FROM CAST($1::text AS "+from+") AS one OFFSET 0) AS t", text), "|")
			for i, to := range types {
				one := got[4*i]
				if got[4*i+2] != one || got[4*i+1] != got[4*i+3] || to != sqlBool && !strings.Contains(strings.ToLower(got[4*i+1]), strings.ToLower(one)) {
					t.Errorf("%s %s as %s, alone and in lists: %q", from, text, to, got[4*i:4*i+4])
				}
				if (text == "12" || text == "3" || text == "4" || text == "7") && (integerBits[to] > 0 || to == sqlNumeric || to == sqlFloat || to == sqlText) && one != text {
					t.Errorf("%s %s as %s is %s", from, text, to, one)
				}
			}
		}
	}
}

// A view, its types and what depends on its SQL view change at random. Each column keeps its path, and has the value of
// the document unless a warning names it.
func TestSQLViewUnderRandomChanges(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(testplan.Seed(t), 0))
	types := slices.Sorted(maps.Keys(valuesOfType))
	paths := []string{"a", "a_2", "j_a", "j_a_2", "j.a", "j.a_2", "document", "xmin", "select"}
	v := newChangingView(t)
	type built struct {
		store  *Store
		values map[string]string // by path, as the SQL view has them
	}
	var generations []built
	pathOf, typeOf := map[string]string{}, map[string]string{}
	for step := range 25 {
		live := random.IntN(4*len(generations) + 1)
		if live < len(generations) { // a rollback
			v.store = generations[live].store
			promote(t, v.store, live+1)
		} else {
			many := random.IntN(3) == 0
			fields, columns, values := map[bool][]string{false: {"id: "}}, []string{}, map[string]string{"id": "1"}
			members := map[bool][]string{false: {`"id":1`}}
			for _, i := range random.Perm(len(paths))[:2+random.IntN(len(paths)-1)] {
				path := paths[i]
				if typeOf[path] == "" || random.IntN(3) == 0 {
					typeOf[path] = types[random.IntN(len(types))]
				}
				choices := valuesOfType[typeOf[path]]
				values[path] = choices[random.IntN(len(choices))]
				name, joined := strings.CutPrefix(path, "j.")
				columns = append(columns, fmt.Sprintf("c%d %s", i, typeOf[path]))
				fields[joined] = append(fields[joined], fmt.Sprintf("%s: {column: c%d}", name, i))
				members[joined] = append(members[joined], fmt.Sprintf("%q:%s", name, values[path]))
				if joined && many {
					values[path] = "[" + values[path] + "]"
				}
			}
			if len(fields[true]) > 0 {
				kind, object := "one", "{"+strings.Join(members[true], ",")+"}"
				if many {
					kind, object = "many", "["+object+"]"
				}
				join := fmt.Sprintf("j: {%s: public.t, on: {id: id}, fields: {%s}}", kind, strings.Join(fields[true], ", "))
				fields[false] = slices.Insert(fields[false], random.IntN(len(fields[false])), join)
				members[false] = append(members[false], `"j":`+object)
			}
			v.define("{"+strings.Join(fields[false], ", ")+"}", columns...)
			v.build("{" + strings.Join(members[false], ",") + "}")
			live, generations = len(generations), append(generations, built{v.store, values})
		}
		change := []string{
			"CREATE OR REPLACE VIEW public.report AS SELECT _id FROM lanternist_views.t", "DROP VIEW IF EXISTS public.report",
			"DROP VIEW lanternist_views.t CASCADE", "SELECT", "SELECT", "SELECT",
		}[random.IntN(6)]
		if _, err := v.client.pool.Exec(t.Context(), change); err != nil {
			t.Fatal(err)
		}
		v.maintain()
		values := generations[live].values
		if strings.HasSuffix(change, "CASCADE") {
			maps.DeleteFunc(pathOf, func(_, path string) bool { return values[path] == "" })
		}
		v.compare(pathOf, values)
		if t.Failed() {
			t.Fatalf("step %d, generation %d, after %s", step, live+1, change)
		}
	}
}

// compare compares the row of the SQL view with the values of the document. pathOf has the path of each column seen.
func (v *changingView) compare(pathOf, values map[string]string) {
	v.t.Helper()
	var columns []sqlColumn
	if err := json.Unmarshal([]byte(ask(v.t, v.client.pool, "SELECT layout ->> 'sql_view' FROM lanternist_views._generations WHERE live")), &columns); err != nil {
		v.t.Fatal(err)
	}
	warnings := strings.Join(v.store.Warnings(), "\n")
	if warnings != "" && ask(v.t, v.client.pool, "SELECT to_regclass('public.report')::text") == "null" {
		v.t.Errorf("nothing depends on the SQL view, but: %s", warnings)
	}
	shown := map[string]bool{}
	for _, c := range columns {
		if before, ok := pathOf[c.Name]; ok && before != c.Path {
			v.t.Errorf("column %s has moved from %s to %s", c.Name, before, c.Path)
		}
		pathOf[c.Name] = c.Path
		want := values[c.Path]
		if want == "" {
			want = "null"
		}
		same, got, _ := strings.Cut(ask(v.t, v.client.pool, `SELECT (value = $2::text::jsonb)::text, value::text
			FROM (SELECT to_jsonb(t) -> $1::text AS value FROM lanternist_views.t AS t) AS shown`, c.Name, want), "|")
		switch {
		case strings.Contains(warnings, "column "+c.Name+" of "):
		case same == "true":
			shown[c.Path] = true
		default:
			v.t.Errorf("column %s has %s, and field %s has %s", c.Name, got, c.Path, want)
		}
	}
	for path := range values {
		if !shown[path] {
			v.t.Errorf("no column has the value of %s: %v", path, columns)
		}
	}
}
