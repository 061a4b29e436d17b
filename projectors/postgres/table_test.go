package postgres

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// tableView compiles a view of the table t. columns has names and types, as in "id integer, tags text[]".
func tableView(t *testing.T, columns, definition string) *views.View {
	t.Helper()
	classes := map[string]row.Class{
		"smallint": row.Int, "integer": row.Int, "bigint": row.Int, "text": row.String, "numeric": row.Numeric, "float8": row.Float, "boolean": row.Bool,
		"date": row.Date, "timestamp": row.Timestamp, "timestamptz": row.TimestampTZ, "jsonb": row.JSON, "hstore": row.HStore,
	}
	schema := &row.Schema{ID: 1, Version: 1, OID: 102, Namespace: "public", Name: "t", Key: []int{0}, Identity: 'd'}
	for text := range strings.SplitSeq(columns, ", ") {
		name, typ, _ := strings.Cut(text, " ")
		element, list := strings.CutSuffix(typ, "[]")
		c := sinktest.Column(name, element, classes[element])
		if list {
			elem := c.Type
			c.Type = row.Type{Mod: -1, Name: typ, Class: row.Array, Elem: &elem}
		}
		schema.Columns = append(schema.Columns, c)
	}
	return sinktest.Compile(t, "view: t\nfrom: public.t\n"+definition, schema)
}

// liveTable is a live generation under test.
type liveTable struct {
	t *testing.T
	*Store
}

// liveWith stores documents with the ids 1, 2 and so on in a new database.
func liveWith(t *testing.T, view *views.View, bodies ...string) liveTable {
	t.Helper()
	return liveIn(t, devstack.Postgres(t), view, bodies...)
}

func liveIn(t *testing.T, db *devstack.Database, view *views.View, bodies ...string) liveTable {
	t.Helper()
	s := testClient(t, func(cfg *Config) { cfg.URL = db.URL() }).Store(view)
	g, err := s.Create(t.Context(), sink.Info{Number: 1, Hash: view.Hash()})
	if err != nil {
		t.Fatal(err)
	}
	docs := make([]views.Document, len(bodies))
	for i, body := range bodies {
		docs[i] = views.Document{ID: strconv.Itoa(i + 1), Body: []byte(body)}
	}
	if failed, err := g.Write(t.Context(), 1, docs); err != nil || len(failed) > 0 {
		t.Fatalf("write: %v, %v", failed, err)
	}
	if err := s.Prepare(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	promote(t, s, 1)
	return liveTable{t, s}
}

// query reads a request such as "filter=a:1 b:2&sort=-a".
func (l liveTable) query(request string) (q query.Query) {
	l.t.Helper()
	for part := range strings.SplitSeq(request, "&") {
		var err error
		switch name, value, _ := strings.Cut(part, "="); name {
		case "q":
			q.Text = value
		case "filter":
			q.Filters, err = query.ParseFilters(value)
		case "sort":
			q.Sort, err = query.ParseSort(value)
		case "facets":
			q.Facets = []string{value}
		}
		if err != nil {
			l.t.Fatal(err)
		}
	}
	return q
}

// answer returns the buckets of a request with a facet, else the ids of all pages of two hits, or "422" and the reason.
func (l liveTable) answer(request string) string {
	l.t.Helper()
	q := l.query(request)
	q.Size = 2
	var list []string
	for range 30 {
		result, err := l.Searcher().Search(l.t.Context(), q)
		if errors.Is(err, query.ErrBadQuery) {
			return "422 " + err.Error()
		}
		if err != nil {
			return err.Error()
		}
		for _, facet := range result.Facets {
			for _, b := range facet.Buckets {
				list = append(list, fmt.Sprintf("%s=%d", b.Value, b.Count))
			}
			return strings.Join(list, " ")
		}
		for _, hit := range result.Hits {
			list = append(list, hit.ID)
		}
		if q.Cursor = result.Cursor; q.Cursor == "" {
			break
		}
		if len(q.Cursor) > 4000 {
			l.t.Errorf("%.200s: the cursor has %d bytes", request, len(q.Cursor))
		}
	}
	return strings.Join(list, " ")
}

// want compares the answers of requests. Of a refusal, a part of the reason is enough.
func (l liveTable) want(answers map[string]string) {
	l.t.Helper()
	for request, want := range answers {
		got := l.answer(request)
		if reason, refused := strings.CutPrefix(want, "422 "); got != want && (!refused || !strings.HasPrefix(got, "422 ") || !strings.Contains(got, reason)) {
			l.t.Errorf("%.200q: got %.400q, want %.200q", request, got, want)
		}
	}
}

// explain returns the plan of a request.
func (l liveTable) explain(request string) string {
	l.t.Helper()
	r, err := l.liveRecord(l.t.Context())
	if err != nil {
		l.t.Fatal(err)
	}
	q, err := r.plan(l.query(request), &l.layout)
	if err != nil {
		l.t.Fatal(err)
	}
	sql, args, err := q.sql(l.client, r)
	if err != nil {
		l.t.Fatal(err)
	}
	return ask(l.t, l.client.pool, "EXPLAIN (COSTS off) "+sql, args...)
}

// incompressible returns n letters that Postgres cannot compress to fit an index.
func incompressible(n int) string {
	random, text := rand.New(rand.NewPCG(1, 2)), make([]byte, n)
	for i := range text {
		text[i] = byte('a' + random.IntN(26))
	}
	return string(text)
}

func TestFieldsWithNamesOfSQL(t *testing.T) {
	var columns, fields, values []string
	names := strings.Fields("xmin xmax cmin cmax ctid tableoid oid e n v t u c f d m p value after score total select document excluded")
	for i, name := range names {
		columns, fields = append(columns, fmt.Sprintf("c%d integer", i)), append(fields, fmt.Sprintf("%s: {column: c%d}", name, i))
		values = append(values, fmt.Sprintf("%q:%d", name, i))
	}
	l := liveWith(t, tableView(t, strings.Join(columns, ", ")+", tags text[], sizes integer[]", "search: {}\nfields: {tags: , sizes: , "+strings.Join(fields, ", ")+"}"),
		`{"tags":["a","b"],"sizes":[3],`+strings.Join(values, ",")+"}", `{"tags":["b"]}`, `{}`)
	for i, name := range names {
		l.want(map[string]string{
			fmt.Sprintf("filter=%s:%d tags>a&sort=%[1]s,tags", name, i): "1",
			fmt.Sprintf("q=b&sort=%s&facets=tags", name):                `"b"=2 "a"=1`,
			"facets=" + name: fmt.Sprint(i, "=1"),
		})
	}
	l.want(map[string]string{"facets=tags": `"b"=2 "a"=1`, "facets=sizes": "3=1"})
}

func TestLongValues(t *testing.T) {
	const columns = "id integer, url text, body text, tags text[], big numeric"
	const fields = "fields: {id: , url: {as: keyword}, body: , tags: {as: keyword}, big: }\n"
	medium, long, digits := "https://"+incompressible(420), "https://"+incompressible(9000), strings.Repeat("1234567", 1000)
	body := func(text string) string { return fmt.Sprintf(`{"url":%q,"body":%[1]q,"tags":["z",%[1]q]}`, text) }
	for _, section := range []string{"search: {}", "postgres: {indexes: [url, [id, body, url, tags], big]}"} {
		l := liveWith(t, tableView(t, columns, fields+section), body(long+"b"), body("https://"), body(medium), body(long+"a"), `{"big":"`+digits+`"}`, body(long+"c"))
		for _, field := range []string{"url", "body", "tags"} {
			l.want(map[string]string{
				"filter=" + field + ":https://*":      "1 2 3 4 6",
				"filter=" + field + ":" + medium:      "3",
				"filter=" + field + ":" + long + "a":  "4",
				"filter=-" + field + ":" + long + "a": "1 2 3 5 6",
				"sort=" + field:                       "2 3 4 1 6 5",
			})
		}
		l.want(map[string]string{
			"sort=-url": "6 1 4 3 2 5", "filter=big>1e999": "5", "filter=_ignored:body.keyword,big": "",
			"filter=url>" + long + "a&facets=url": `"` + long + `b"=1 "` + long + `c"=1`,
		})
		if got := ask(t, l.client.pool, "SELECT url, body FROM lanternist_views.t WHERE _id = '4'"); got != long+"a|"+long+"a" {
			t.Errorf("%s: the SQL view has %.40s", section, got)
		}
	}
}

func TestCursorAtChangedLongValue(t *testing.T) {
	long := strings.Repeat("<", 500) // JSON has six bytes for each
	l := liveWith(t, tableView(t, "id integer, v text", "fields: {v: }\nsearch: {}"), `{"v":"`+long+`"}`, `{}`)
	q := query.Query{Size: 1, Sort: []query.Sort{{Field: "v"}}}
	first, err := l.Searcher().Search(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	g, err := l.Open(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := g.Write(t.Context(), 2, []views.Document{{ID: "1", Body: []byte(`{"v":"` + long + `!"}`)}}); err != nil {
		t.Fatal(err)
	}
	q.Cursor = first.Cursor
	if _, err := l.Searcher().Search(t.Context(), q); !errors.Is(err, query.ErrCursorExpired) {
		t.Errorf("the next page: %v", err)
	}
}

func TestWideViews(t *testing.T) {
	columns, fields, values := []string{"id integer"}, []string{}, []string{}
	for i := range 1700 {
		columns, fields = append(columns, fmt.Sprintf("f%d text", i)), append(fields, fmt.Sprintf("f%d: ", i))
		values = append(values, fmt.Sprintf(`"f%d":"w%022d"`, i, i))
		if i == 600 {
			columns, fields = append(columns, "at timestamptz", "sizes integer[]"), append(fields, "at: ", "sizes: ")
		}
	}
	view := tableView(t, strings.Join(columns, ", "), "postgres: {indexes: [f1000]}\nfields: {"+strings.Join(fields, ", ")+"}")
	l := liveWith(t, view, `{"at":"2026-01-31T00:00:00+00:00","sizes":[10,9],`+strings.Join(values, ",")+"}", `{"f511":"a","sizes":[11]}`, `{"f511":"B"}`)
	for _, i := range []int{0, 279, 511, 1000, 1699} {
		l.want(map[string]string{fmt.Sprintf("filter=f%d:w%022[1]d", i): "1", fmt.Sprintf("q=w%022d", i): "1"})
	}
	l.want(map[string]string{
		"filter=_ignored:*": "", "sort=f511": "3 2 1", "sort=sizes": "1 2 3", "filter=sizes<10 at:2026-01": "1", "filter=-f600:*": "2 3",
		"q=a&facets=sizes": "11=1",
	})
	const read = "SELECT f0, f511, (at = '2026-01-31Z')::text, (9 = ANY (sizes))::text FROM lanternist_views.t WHERE _id = '1'"
	if got, want := ask(t, l.client.pool, read), fmt.Sprintf("w%022d|w%022d|true|true", 0, 511); got != want {
		t.Errorf("the SQL view has %s, want %s", got, want)
	}
	if list := Omissions(view); len(list) != 1 || !strings.Contains(list[0].What, `"f1498"`) {
		t.Errorf("omissions: %v", list)
	}
}

func TestIndexesServeSearches(t *testing.T) {
	bodies := make([]string, 5000)
	for i := range bodies {
		bodies[i] = fmt.Sprintf(`{"customer":%d,"zip":"%[1]d","sku":"S%[1]d","status":"s%d","sizes":[%[1]d],"attrs":{"a":%[1]d},"day":"%[3]d-01-01","pad":%[4]q}`,
			i, i%3, 2000+i, incompressible(500))
	}
	bodies[0] = `{"sku":"` + incompressible(3000) + `"}`
	l := liveWith(t, tableView(t, "id integer, customer integer, zip text, sku text, status text, sizes integer[], attrs hstore, day date",
		"fields: {customer: , zip: {as: integer}, sku: , status: {as: keyword}, sizes: , attrs: , day: }\npostgres: {indexes: [customer, zip, sku, sizes, attrs]}"), bodies...)
	for request, want := range map[string]string{
		"filter=customer:77": "Index Cond: (customer =", "filter=customer:77,78": "Index Cond: (customer = ANY", "filter=customer>4990.5": "Index Cond: (customer >",
		"filter=zip:77": "(zip <= '78'::numeric))\n", "filter=sku:S77": "Index Cond: (sku =", "filter=sizes:77": "Index Cond: (sizes &&",
		"filter=attrs.a:77": "Index Cond: (_packed @>", "filter=day:2077": "Index Cond: ((day >=",
		"sort=-sku": "Merge Append", "facets=status": "Index Only Scan",
	} {
		plan := l.explain(request)
		if !strings.Contains(plan, want) || strings.Contains(plan, "Seq Scan on _t_1") {
			t.Errorf("%s does not have %q, or reads the table:\n%s", request, want, plan)
		}
	}
	if plan := ask(t, l.client.pool, "EXPLAIN SELECT * FROM lanternist_views.t WHERE sku = 'S77'"); strings.Contains(plan, "Seq Scan") {
		t.Errorf("the SQL view does not use the index:\n%s", plan)
	}
}

// The part of the long rows is nearly empty. It must not be searched for in an index of all rows.
func TestPageReadsFewRows(t *testing.T) {
	bodies := make([]string, 5000)
	for i := range bodies {
		bodies[i] = fmt.Sprintf(`{"customer":%d,"status":"s%d","day":"%d-01-01"}`, i, i%3, 2000+i)
	}
	bodies[0] = `{"status":"` + incompressible(3000) + `"}`
	l := liveWith(t, tableView(t, "id integer, customer integer, status text, day date",
		"fields: {customer: , status: {as: keyword}, day: }\npostgres: {indexes: [customer]}"), bodies...)
	manyRejected := regexp.MustCompile(`Rows Removed by Filter: \d{4}`)
	for _, order := range []string{"_id", "day DESC", "customer"} {
		plan := ask(t, l.client.pool, "EXPLAIN (ANALYZE, COSTS off) SELECT document FROM lanternist_views.t WHERE status <> 's0' ORDER BY "+order+" LIMIT 20")
		if manyRejected.MatchString(plan) || strings.Contains(plan, "Seq Scan") {
			t.Errorf("a page by %s reads the table:\n%s", order, plan)
		}
	}
}

func TestIntegersAreBigint(t *testing.T) {
	l := layoutOf(tableView(t, "id integer, small smallint, sizes integer[]", "fields: {id: , small: , sizes: }\nsearch: {}"))
	if slices.ContainsFunc(l.Columns, func(c column) bool { return c.Type != sqlBigint }) {
		t.Errorf("columns: %+v", l.Columns)
	}
}
