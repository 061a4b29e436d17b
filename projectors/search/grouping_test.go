package search_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// The times lie around the changes of the clocks in Berlin, New York and Lord Howe, and around the turn of a year.
const salesScript = `CREATE EXTENSION citext; CREATE TYPE priority AS ENUM ('low', 'high', 'urgent'); SET timezone = 'UTC';
CREATE FUNCTION pick(VARIADIC text[]) RETURNS text VOLATILE RETURN $1[floor(random() * (cardinality($1) + 1))::int];
CREATE FUNCTION moment() RETURNS timestamptz VOLATILE
  RETURN pick('2026-03-29', '2026-10-25', '2026-03-08', '2026-11-01', '2026-04-05', '2027-01-01')::timestamptz + floor(random() * 200 - 80) * interval '15 min';
CREATE TABLE sales AS SELECT id, pick('DE', 'NO', 'Ελλάδα', '日本', '') COLLATE "C" AS country,
  pick('apple', 'Äpfel', 'Banane', 'eBook', 'Zebra') COLLATE "en-x-icu" AS name, pick('ann@x.org', 'Ann@X.org', 'bob@x.org')::citext COLLATE "C" AS mail,
  pick('low', 'high', 'urgent')::priority AS priority, pick('true', 'false')::bool AS paid, pick('-3', '9', '10', '4000000000')::bigint AS votes,
  pick('0.10', '0.2', '0.20', '19.99', '-5', '1000')::numeric AS total, pick('10.0.0.9', '10.0.0.10', '2001:db8::a')::inet AS host,
  moment() AS sold_at, moment()::timestamp AS seen_at, moment()::date AS due, ARRAY[moment(), moment(), '2026-03-29 10:00Z'] AS visits,
  CASE WHEN random() < 0.8 THEN ARRAY[pick('a', 'б'), pick('a', 'b', 'б')] END COLLATE "C" AS tags,
  ARRAY[pick('2', '10')::int, pick('2', '10', '3')::int] AS sizes, jsonb_build_object('score', pick('9', '10', '2.5')::numeric) AS data
  FROM generate_series(1, 150) AS id;
CREATE TABLE items AS SELECT id, 1 + floor(random() * 150)::int AS sale_id, pick('A', 'B', 'Ж') COLLATE "C" AS sku, pick('1', '2', '7')::int AS qty,
  pick('0.10', '2.35')::numeric AS amount, moment() AS sent_at FROM generate_series(1, 300) AS id;
INSERT INTO items VALUES (0, 1)`

const salesDocuments = `SELECT id::text, (to_jsonb(s) || jsonb_build_object('items', ARRAY(
  SELECT to_jsonb(i) - 'id' - 'sale_id' FROM items AS i WHERE sale_id = s.id)))::text FROM sales AS s`

func salesView(t *testing.T) *views.View {
	t.Helper()
	return salesViewIn(t, 3)
}

func salesViewIn(t *testing.T, shards int) *views.View {
	t.Helper()
	column := sinktest.Column
	of := func(name string, typ row.Type) row.Column { return row.Column{Name: name, Type: typ} }
	list := func(c row.Column) row.Column {
		return of(c.Name, row.Type{Name: c.Type.Name + "[]", Class: row.Array, Elem: &c.Type})
	}
	id, time := column("id", "integer", row.Int), func(name string) row.Column { return column(name, "timestamp with time zone", row.TimestampTZ) }
	return sinktest.Compile(t, `
view: sales
from: public.sales
fields: {id: , country: , name: , mail: , priority: , paid: , votes: , total: , host: {as: ip}, sold_at: , seen_at: , due: , visits: , tags: , sizes: ,
  data: {as: flattened}, items: {many: public.items, on: {sale_id: id}, fields: {sku: , qty: , amount: , sent_at: }}}
search: {settings: {number_of_shards: `+strconv.Itoa(shards)+`}, mappings: {items: {type: nested}}}
`, &row.Schema{ID: 1, Version: 1, OID: 102, Namespace: "public", Name: "sales", Key: []int{0}, Identity: 'd', Columns: []row.Column{
		id, column("country", "text", row.String), of("name", row.Type{Name: "text", Class: row.String, Collation: row.Collation{Locale: "en", ICU: true}}),
		column("mail", "public.citext", row.String), of("priority", row.Type{Name: "public.priority", Class: row.Enum, Labels: "low\x00high\x00urgent\x00"}),
		column("paid", "boolean", row.Bool), column("votes", "bigint", row.Int), column("total", "numeric", row.Numeric), column("host", "inet", row.Network),
		time("sold_at"), column("seen_at", "timestamp without time zone", row.Timestamp), column("due", "date", row.Date), list(time("visits")),
		list(column("tags", "text", row.String)), list(column("sizes", "integer", row.Int)), column("data", "jsonb", row.JSON),
	}}, &row.Schema{ID: 2, Version: 1, OID: 103, Namespace: "public", Name: "items", Key: []int{0}, Identity: 'd', Columns: []row.Column{
		id, column("sale_id", "integer", row.Int), column("sku", "text", row.String), column("qty", "integer", row.Int),
		column("amount", "numeric", row.Numeric), time("sent_at"),
	}})
}

// groupRequest is a search, and what SQL needs for the same groups of the table s and its items i.
type groupRequest struct {
	filter, order string
	text          string
	many          bool
	hits          bool
	keys, stats   []string
	size          int

	where, ofItems string
	joins          string
	values, shown  []string // of the keys: how they are compared, and their JSON
}

func choose[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func newGroupRequest(random *rand.Rand) *groupRequest {
	filter := choose(random, [3]string{"", "true", "true"}, [3]string{"", "true", "true"}, [3]string{"paid:true", "paid", "true"},
		[3]string{"id<0", "false", "true"}, [3]string{"items.qty>1", "s.id IN (SELECT sale_id FROM items WHERE qty > 1)", "qty > 1"},
		[3]string{"items{-sku:A}", "s.id IN (SELECT sale_id FROM items WHERE sku IS DISTINCT FROM 'A')", "sku IS DISTINCT FROM 'A'"})
	r := &groupRequest{filter: filter[0], where: filter[1], ofItems: filter[2], size: choose(random, 1, 3, 10, 10_000)}
	r.many = random.IntN(2) == 0
	if r.hits = random.IntN(4) == 0; random.IntN(4) == 0 {
		r.text, r.where = "zebra | apple", r.where+" AND name IN ('Zebra', 'apple')"
	}
	fields := []string{"country", "name", "mail", "priority", "paid", "votes", "total", "host", "sold_at", "seen_at", "due", "visits", "tags", "sizes",
		"data.score", "items.sku", "items.qty", "items.sent_at"}
	for _, i := range random.Perm(len(fields))[:choose(random, 1, 1, 1, 2, 2, 3, 4)] {
		r.addKey(random, fields[i])
	}
	numbers := []string{"votes", "total", "items.qty", "items.amount"}
	for _, i := range random.Perm(len(numbers))[:random.IntN(3)] {
		r.stats = append(r.stats, numbers[i])
	}
	r.order = choose(random, "key", "count")
	if len(r.stats) > 0 && random.IntN(2) == 0 {
		r.order = choose(random, "sum", "avg", "min", "max") + "(" + r.stats[0] + ")"
	}
	r.order = choose(random, "", "-") + r.order
	return r
}

func (r *groupRequest) addKey(random *rand.Rand, field string) {
	key, value := field, strings.Replace(field, "items.", "i.", 1)
	if slices.Contains([]string{"visits", "tags", "sizes"}, field) {
		value = field + "_of.v"
		r.joins += fmt.Sprintf(" LEFT JOIN LATERAL unnest(s.%s) AS %[1]s_of (v) ON %s IS NOT NULL", field, value)
	}
	shown := "%s"
	switch field {
	case "mail":
		value = "lower(mail::text)"
	case "data.score":
		value, shown = "(data ->> 'score')::numeric", "%s::text"
	case "sold_at", "seen_at", "visits", "due", "items.sent_at":
		period, zone := choose(random, "", "hour", "day", "day", "week", "month", "quarter", "year"), choose(random, "", "Europe/Berlin", "America/New_York", "Asia/Kolkata")
		if field == "due" {
			period, zone = strings.Replace(period, "hour", "", 1), ""
		}
		if period != "" {
			key = fmt.Sprintf("%s(%s)", period, strings.TrimSuffix(field+","+zone, ","))
			value = fmt.Sprintf("date_trunc('%s', %s::timestamptz, '%s')", period, value, cmp.Or(zone, "UTC"))
		}
		if shown = `to_char(%s, 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"')`; field == "due" || period != "" && period != "hour" {
			shown = "(%s::timestamptz AT TIME ZONE '" + cmp.Or(zone, "UTC") + "')::date"
		}
	}
	r.keys, r.values = append(r.keys, key), append(r.values, value)
	r.shown = append(r.shown, fmt.Sprintf(shown, fmt.Sprintf("k%d", len(r.keys))))
}

// sql returns a statement with every group in order: its key, its count, its measure, and its statistics.
func (r *groupRequest) sql() string {
	items := "LEFT JOIN"
	if strings.Contains(strings.Join(r.keys, " "), "items.") {
		items = "JOIN"
	}
	var columns, keys, stats []string
	for i, value := range r.values {
		columns, keys = append(columns, fmt.Sprintf("%s AS k%d", value, i+1)), append(keys, fmt.Sprintf("k%d", i+1))
	}
	by, descending := strings.CutPrefix(r.order, "-")
	direction := map[bool]string{true: " DESC"}[descending] + " NULLS LAST"
	measure, order := "count(DISTINCT sale)", strings.Join(keys, ", ")
	for i, name := range r.stats {
		aggregate := func(function string) string {
			if column, ok := strings.CutPrefix(name, "items."); ok {
				return fmt.Sprintf("%s(%s)", function, column)
			}
			return fmt.Sprintf("%s(%s) FILTER (WHERE nth = 1)", function, name)
		}
		sum := "coalesce(" + aggregate("sum") + ", 0)"
		stats = append(stats, fmt.Sprintf("%s, coalesce(%s, 0), coalesce(%s, 0), %s", aggregate("count"), aggregate("min"), aggregate("max"), sum))
		if function, _, ok := strings.Cut(by, "("); ok && i == 0 {
			measure = cmp.Or(map[string]string{"sum": sum}[function], aggregate(function))
		}
	}
	if order = measure + direction + ", " + order; by == "key" {
		order = strings.Join(keys, direction+", ") + direction
	}
	return fmt.Sprintf(`SELECT json_build_array(%s)::text, count(DISTINCT sale), (%s)::float8, ARRAY[%s]::numeric[]::text[]
FROM (SELECT *, row_number() OVER (PARTITION BY %[4]s, sale) AS nth FROM (
  SELECT DISTINCT %s, s.id AS sale, i.id AS item, votes, total, qty, amount FROM sales AS s %s items AS i ON i.sale_id = s.id AND %s %s WHERE %s) AS a) AS b
GROUP BY %[4]s ORDER BY %[10]s`, strings.Join(r.shown, ", "), measure, strings.Join(stats, ", "), strings.Join(keys, ", "),
		strings.Join(columns, ", "), items, r.ofItems, r.joins, r.where, order)
}

type sqlGroup struct {
	Key     string
	Count   int64
	Measure *float64
	Stats   []string
}

// sameKey returns one text for equal keys.
func sameKey(t *testing.T, key []byte) string {
	t.Helper()
	var values []any
	if err := json.Unmarshal(key, &values); err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(fmt.Sprintf("%#v", values), "Ann@X", "ann@x")
}

func near(a, b float64) bool { return math.Abs(a-b) <= 1e-9*max(1, math.Abs(b)) }

// differs returns how a group differs from that of SQL, or "". Only rounded statistics may differ a little.
func (want sqlGroup) differs(got query.GroupRow) string {
	if got.Count != want.Count {
		return fmt.Sprintf("the count is %d, want %d", got.Count, want.Count)
	}
	for i, s := range got.Stats {
		digits := []string{"", s.Digits.Min, s.Digits.Max, s.Digits.Sum}
		for j, value := range []float64{float64(s.Count), s.Min, s.Max, s.Sum} {
			exact, _ := new(big.Rat).SetString(want.Stats[4*i+j])
			number, _ := exact.Float64()
			written, ok := new(big.Rat).SetString(digits[j])
			if value != number && (!s.Rounded || !near(value, number)) || ok && written.Cmp(exact) != 0 {
				return fmt.Sprintf("the statistics are %+v, want %v", s, want.Stats[4*i:4*i+4])
			}
		}
	}
	return ""
}

// compareGroups compares the groups of generated requests with those of SQL on the source.
func compareGroups(t *testing.T, open func(*testing.T, *views.View) sinktest.Engine) {
	t.Helper()
	seed, conn := testplan.Seed(t), devstack.Postgres(t).Conn(t.Context())
	if _, err := conn.Exec(t.Context(), fmt.Sprintf("SELECT setseed(%d / 1e6); %s", seed%1e6, salesScript)); err != nil {
		t.Fatal(err)
	}
	view := salesView(t)
	engine := open(t, view)
	publish(t, engine, view, selectAll[idAndBody](t, conn, salesDocuments))
	random := rand.New(rand.NewPCG(seed, 0))
	for range 120 {
		r := newGroupRequest(random)
		result, err := searchGroups(t, engine, r)
		if err != nil {
			t.Fatalf("%+v: %v", r, err)
		}
		all, got := selectAll[sqlGroup](t, conn, r.sql()), result.Groups
		if len(got) != min(len(all), r.size) || result.More != (len(all) > r.size) || result.Approximate {
			t.Fatalf("%+v: %d groups, more %t, approximate %t; SQL has %d", r, len(got), result.More, result.Approximate, len(all))
		}
		places := map[string]int{}
		for i, group := range all {
			places[sameKey(t, []byte(group.Key))] = i
		}
		for i, group := range got {
			key, _ := json.Marshal(group.Key)
			at, ok := places[sameKey(t, key)]
			// Equal groups have any order at the end of the list, and so have those whose rounded statistics are equal.
			a, b := all[at].Measure, all[i].Measure
			tied := !strings.HasSuffix(r.order, "key") && (a == nil && b == nil || a != nil && b != nil && near(*a, *b))
			if !ok || at != i && !tied {
				t.Fatalf("%+v: group %d is %s, want %s", r, i, key, all[i].Key)
			}
			if problem := all[at].differs(group); problem != "" {
				t.Fatalf("%+v: group %s: %s", r, key, problem)
			}
			delete(places, sameKey(t, key))
		}
	}
}

func selectAll[T any](t *testing.T, conn *pgx.Conn, sql string) []T {
	t.Helper()
	rows, _ := conn.Query(t.Context(), sql) // the rows have the error
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[T])
	if err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
	return all
}

type idAndBody struct {
	ID   string
	Body []byte
}

// publish makes documents the live generation.
func publish(t *testing.T, engine sinktest.Engine, view *views.View, list []idAndBody) {
	t.Helper()
	generation, err := engine.Store.Create(t.Context(), sink.Info{Number: 1, Hash: view.Hash(), Epoch: "7-1"})
	if err != nil {
		t.Fatal(err)
	}
	docs := make([]views.Document, len(list))
	for i, d := range list {
		docs[i] = views.Document{ID: d.ID, Body: d.Body}
	}
	if failures, err := generation.Write(t.Context(), 5, docs); err != nil || len(failures) > 0 {
		t.Fatal(err, failures)
	}
	if err := engine.Store.Promote(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
}

func searchGroups(t *testing.T, engine sinktest.Engine, r *groupRequest) (*query.Grouped, error) {
	t.Helper()
	filters, err := query.ParseFilters(r.filter)
	grouping, groupErr := query.ParseGrouping(strings.Join(r.keys, ","), r.order, r.stats, r.size)
	if err = errors.Join(err, groupErr); err != nil {
		t.Fatal(err)
	}
	grouping.ManyValues = r.many
	result, err := engine.Searcher.Search(t.Context(), query.Query{Text: r.text, Filters: filters, Grouping: grouping, NoHits: !r.hits, SinglePage: true, After: 5})
	if err != nil {
		return nil, err
	}
	return result.Grouped, nil
}

func inPostgres(t *testing.T, view *views.View) sinktest.Engine {
	t.Helper()
	client, err := postgres.NewClient(postgres.Config{URL: devstack.Postgres(t).URL()}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := client.Close(); err != nil {
			t.Error(err)
		}
	})
	store := client.Store(view)
	return sinktest.Engine{Store: store, Searcher: store.Searcher()}
}

func TestGroupsEqualSQL(t *testing.T) {
	t.Run("postgres", func(t *testing.T) { compareGroups(t, inPostgres) })
	t.Run("elasticsearch", func(t *testing.T) { compareGroups(t, engineOf(open)) })
}

// With more groups than can be read, an answer is exact, or marked, or refused.
func TestManyGroups(t *testing.T) {
	testplan.Subject(t, "search/queries")
	var docs []idAndBody
	for i := range query.GroupsMax + 1000 {
		docs = append(docs, idAndBody{strconv.Itoa(i), fmt.Appendf(nil, `{"id":%d,"name":"n%[1]d","votes":%[1]d,"paid":true,"tags":["a","b","c"],"items":[{"qty":1}]}`, i)})
	}
	docs = append(docs, idAndBody{"long", fmt.Appendf(nil, `{"country":%q,"data":{"k":%[1]q},"sold_at":"1947-07-15T12:00:00Z"}`, strings.Repeat("x", 9000))})
	for name, open := range map[string]func(*testing.T, *views.View) sinktest.Engine{"postgres": inPostgres, "elasticsearch": engineOf(open)} {
		t.Run(name, func(t *testing.T) {
			view := salesView(t)
			engine := open(t, view)
			publish(t, engine, view, docs)
			for _, c := range []struct{ keys, order, postgres, elasticsearch string }{
				{"id,tags", "key", `[0 "a"] more`, `[0 "a"] more`},
				{"name", "key", "refused", "refused"},
				{"id", "-sum(votes)", "[20999] more", "[20999] more approximate"},
				{"id,paid", "-sum(votes)", "[20999 true] more", "refused"},
				{"id,items.qty", "key", "[0 1] more", "refused"},
				{"country", "-count", "[null] more", "[null] approximate"},
				{"data.k", "-count", "[null] more", "[null] approximate"},
				// Builds of the IANA database differ in this zone before 1970.
				{"month(sold_at,Europe/Stockholm)", "key", `["1947-07-01"] more`, `["1947-07-01"] more`},
			} {
				result, err := searchGroups(t, engine, &groupRequest{keys: []string{c.keys}, order: c.order, size: 1})
				got := "refused"
				if err == nil {
					got = fmt.Sprintf("%s", result.Groups[0].Key) + map[bool]string{true: " more"}[result.More] + map[bool]string{true: " approximate"}[result.Approximate]
				} else if !errors.Is(err, query.ErrTooManyGroups) {
					t.Fatal(err)
				}
				if want := map[string]string{"postgres": c.postgres, "elasticsearch": c.elasticsearch}[name]; got != want {
					t.Errorf("%s by %s: %s, want %s", c.keys, c.order, got, want)
				}
			}
		})
	}
}

// Seven years of 40 tags are more buckets than the engine accepts in levels, and more days than a shard returns as its best.
func TestGroupsOfManyYearsInOneShard(t *testing.T) {
	var tags []string
	for i := range 40 {
		tags = append(tags, fmt.Sprintf(`"shop %02d"`, i))
	}
	var docs []idAndBody
	for i := range 2500 {
		day := time.Date(2019, time.January, 1+i, 12, 0, 0, 0, time.UTC).Format(time.RFC3339)
		docs = append(docs, idAndBody{strconv.Itoa(i), fmt.Appendf(nil, `{"id":%d,"votes":%[1]d,"sold_at":%q,"tags":[%s]}`, i, day, strings.Join(tags, ","))})
	}
	view := salesViewIn(t, 1)
	engine := engineOf(open)(t, view)
	publish(t, engine, view, docs)
	for _, c := range []struct{ keys, order, want string }{
		{"tags,day(sold_at)", "key", `["shop 00" "2019-01-01"]`},
		{"id", "-sum(votes)", "[2499]"},
	} {
		result, err := searchGroups(t, engine, &groupRequest{keys: []string{c.keys}, order: c.order, size: 1})
		if err != nil {
			t.Fatalf("%s: %v", c.keys, err)
		}
		if got := fmt.Sprintf("%s", result.Groups[0].Key); got != c.want || result.Approximate {
			t.Errorf("%s: %s, approximate %t; want %s", c.keys, got, result.Approximate, c.want)
		}
	}
}

func TestGroupsInPostgresAreExactAndLimited(t *testing.T) {
	view := salesView(t)
	engine := inPostgres(t, view)
	var docs []idAndBody
	for i, total := range []string{"9007199254740993.01", "0.10", "null"} {
		docs = append(docs, idAndBody{"total" + strconv.Itoa(i), fmt.Appendf(nil, `{"paid":true,"total":%s}`, total)})
	}
	for i := range 70 {
		docs = append(docs, idAndBody{strconv.Itoa(i), fmt.Appendf(nil, `{"data":{"text":"%d%s"}}`, i, strings.Repeat("-", 500_000))})
	}
	publish(t, engine, view, docs)
	result, err := searchGroups(t, engine, &groupRequest{keys: []string{"paid"}, order: "-sum(total)", size: 1})
	if err != nil {
		t.Fatal(err)
	}
	if s := result.Groups[0].Stats[0]; fmt.Sprint(s.Count, s.Digits, s.Rounded) != "2 {0.10 9007199254740993.01 9007199254740993.11} false" {
		t.Errorf("the statistics are %+v", s)
	}
	if _, err := searchGroups(t, engine, &groupRequest{keys: []string{"data.text"}}); !errors.Is(err, query.ErrTooManyGroups) {
		t.Errorf("35 MB of keys: %v", err)
	}
}

func TestStatisticsInPostgresRefuseInfinity(t *testing.T) {
	view := salesView(t)
	engine := inPostgres(t, view)
	publish(t, engine, view, []idAndBody{
		{"1", []byte(`{"votes":1,"total":1}`)}, {"2", []byte(`{"votes":2,"total":"Infinity"}`)}, {"3", []byte(`{"votes":3,"total":"NaN"}`)},
	})
	for filter, refused := range map[string]bool{"votes:1": false, "votes:1,2": true, "votes:1,3": true, "total<9": false} {
		filters, err := query.ParseFilters(filter)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := engine.Searcher.Search(t.Context(), query.Query{Filters: filters, Stats: []string{"total"}}); errors.Is(err, query.ErrBadQuery) != refused {
			t.Errorf("%s: %v", filter, err)
		}
	}
	if _, err := searchGroups(t, engine, &groupRequest{keys: []string{"votes"}, order: "-sum(total)", size: 1}); !errors.Is(err, query.ErrBadQuery) {
		t.Errorf("groups: %v", err)
	}
}

func TestGroupsWithoutValuesComeLast(t *testing.T) {
	view := salesView(t)
	engine := engineOf(open)(t, view)
	docs := []idAndBody{{"9", []byte(`{"country":"z","votes":1,"items":[{"qty":1}]}`)}}
	for _, country := range []string{"a", "b", "c", "d"} {
		docs = append(docs, idAndBody{country, fmt.Appendf(nil, `{"country":%q,"items":[{"sku":"x"}]}`, country)})
	}
	publish(t, engine, view, docs)
	for _, field := range []string{"votes", "items.qty"} {
		for _, measure := range []string{"avg", "-avg", "min", "-min", "max", "-max"} {
			result, err := searchGroups(t, engine, &groupRequest{keys: []string{"country"}, order: measure + "(" + field + ")", size: 1})
			if err != nil || string(result.Groups[0].Key[0]) != `"z"` {
				t.Errorf("%s(%s): %+v, %v", measure, field, result, err)
			}
		}
	}
}
