package e2e

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/jwttest"
	"github.com/lanternist/lanternist/test/testplan"
)

// goodsSchema has products of two sellers. Some have no variants, no attributes, or a repeated key.
const goodsSchema = `CREATE EXTENSION citext;
CREATE TYPE grade AS ENUM ('low', 'fair', 'good');
CREATE TABLE goods (id int PRIMARY KEY, seller text, name text, grade grade, buyer citext, maker uuid, total numeric(10, 2), at timestamptz, due date, fee money DEFAULT 0.1);
CREATE TABLE names (id int PRIMARY KEY, code text);
CREATE TABLE facts (id serial PRIMARY KEY, good int, name int, value jsonb);
CREATE TABLE variants (id serial PRIMARY KEY, good int, price numeric(8, 2), spare boolean);
CREATE TABLE marks (id serial PRIMARY KEY, variant int, key text, value text);
CREATE FUNCTION dice(sides int) RETURNS int RETURN floor(random() * sides);
INSERT INTO goods SELECT n, (ARRAY['ada', 'bob'])[1 + dice(2)], (ARRAY['desk lamp', 'chair'])[1 + dice(2)], (enum_range(NULL::grade))[dice(4)],
	(ARRAY['Ann', 'ann', 'Bo', 'Cy'])[dice(5)], md5(dice(30)::text)::uuid, nullif(dice(9000) - 900, 7) / 100.0,
	timestamptz '2026-03-01 23:30Z' + dice(3600000) * interval '1 ms', date '2026-02-01' + nullif(dice(40), 0) FROM generate_series(1, 150) n;
INSERT INTO names VALUES (0, NULL), (1, 'colour'), (2, 'weight'), (3, 'made.in'), (4, 'größe "x"');
INSERT INTO facts (good, name, value) SELECT 1 + dice(150), name, CASE name WHEN 2 THEN to_jsonb(dice(12)) ELSE to_jsonb((ARRAY['red', 'blue', 'tan'])[dice(4)]) END
	FROM (SELECT dice(5) FROM generate_series(1, 400)) AS f (name);
INSERT INTO variants (good, price, spare) SELECT 1 + dice(150), nullif(dice(6), 0) * 10.1, dice(3) = 0 FROM generate_series(1, 350);
INSERT INTO marks (variant, key, value) SELECT 1 + dice(350), (ARRAY['size', 'fit'])[1 + dice(2)], (ARRAY['S', 'M', 'L'])[1 + dice(3)] FROM generate_series(1, 500);
CREATE VIEW attrs AS SELECT good, code AS key, value #>> '{}' AS value FROM facts JOIN names ON names.id = name WHERE code IS NOT NULL AND value IS NOT NULL`

const goodsView = `view: goods
from: goods
fields:
  seller: {as: keyword}
  name:
  grade:
  buyer:
  maker:
  total:
  at:
  due:
  fee:
  attrs: {many: facts, on: {good: id}, key: code, value: value, fields: {code: {one: names, on: {id: name}, value: code}}}
  variants:
    many: variants
    on: {good: id}
    as: nested
    fields: &variant {id: , price: , marks: {many: marks, on: {variant: id}, key: key, value: value}}
  stocked: {many: variants, on: {good: id}, where: "!row.spare", hidden: true, fields: *variant}
  spares: {many: variants, on: {good: id}, where: row.spare, hidden: true, fields: *variant}
  cheap: {cel: "(doc.stocked + doc.spares).filter(v, v.price != null && v.price < 40)", as: nested}
  tagged: {cel: "doc.stocked.map(v, {'n': dyn(v.id), 'kind': dyn(v.id % 2 == 0 ? 'even' : 'odd')})"}
text: {fields: {name: 1}}
access:
  - {rule: own, rows: {seller: user.seller}, fields: all}
search:
  mappings:
    tagged: {type: nested, include_in_root: true, properties: {n: {type: long}, kind: {type: keyword}}}
`

// goodsCondition is a condition of a search, and the same in SQL.
type goodsCondition struct{ filter, sql string }

// goodsSearch is a random search. Its methods return the parameters of one feature and a query for the expected answer.
type goodsSearch struct {
	*rand.Rand
	seller   string                    // "" for all
	text     string                    // may be ""
	byField  map[string]goodsCondition // conditions outside variants
	variants goodsCondition            // on one variant v; may be empty
}

func newGoodsSearch(r *rand.Rand) *goodsSearch {
	s := &goodsSearch{Rand: r, seller: oneOf(r, "", "ada"), text: oneOf(r, "", "", "lamp"), byField: map[string]goodsCondition{}}
	has := "EXISTS (SELECT FROM attrs a WHERE a.good = g.id AND a.key = '%s' AND %s)"
	colour, weight, price := oneOf(r, "red", "tan"), r.IntN(12), oneOf(r, "10.1", "30.3", "45")
	for _, c := range [][3]string{
		{"attrs.colour", "attrs.colour:" + colour, fmt.Sprintf(has, "colour", "a.value = '"+colour+"'")},
		{"attrs.made.in", "attrs.made.in:red,blue", fmt.Sprintf(has, "made.in", "a.value IN ('red', 'blue')")},
		{"attrs.weight", fmt.Sprint("attrs.weight>=", weight), fmt.Sprintf(has, "weight", fmt.Sprint("CASE WHEN a.key = 'weight' THEN a.value::int END >= ", weight))},
		{"cheap", "cheap{price>=20 marks.fit:S}", "EXISTS (SELECT FROM variants v JOIN marks m ON m.variant = v.id WHERE good = g.id AND price BETWEEN 20 AND 39 AND key = 'fit' AND value = 'S')"},
		{"tagged", "tagged{kind:even n>150}", "EXISTS (SELECT FROM variants v WHERE good = g.id AND NOT spare AND v.id % 2 = 0 AND v.id > 150)"},
	} {
		if r.IntN(5) == 0 {
			s.byField[c[0]] = goodsCondition{c[1], c[2]}
		}
	}
	const sized = "EXISTS (SELECT FROM marks m WHERE m.variant = v.id AND m.key = 'size' AND m.value = 'M')"
	s.variants = oneOf(r, goodsCondition{}, goodsCondition{"variants{marks.size:M price>=" + price + "}", sized + " AND v.price >= " + price},
		goodsCondition{"variants{-marks.size:M}", "NOT " + sized}, goodsCondition{"variants.price<=" + price, "v.price <= " + price})
	return s
}

func (s *goodsSearch) parameters(more string) url.Values {
	asked, _ := url.ParseQuery(more) // the callers' texts are valid
	for _, c := range s.byField {
		asked.Add("filter", c.filter)
	}
	asked.Add("filter", s.variants.filter)
	asked.Set("text", s.text)
	return asked
}

// with returns the relations p of the products that pass the filters, g of those that also have the text, and v of their
// selected variants. It ignores the condition on one field.
func (s *goodsSearch) with(ignored string) string {
	selected := ifElse(s.variants.sql == "", "true", s.variants.sql)
	where := []string{fmt.Sprintf("'%s' IN ('', seller)", s.seller)}
	for field, c := range s.byField {
		if field != ignored {
			where = append(where, c.sql)
		}
	}
	if s.variants.sql != "" {
		where = append(where, "EXISTS (SELECT FROM variants v WHERE v.good = g.id AND "+selected+")")
	}
	return fmt.Sprintf("WITH p AS (SELECT * FROM goods g WHERE %s), g AS (SELECT * FROM p WHERE name LIKE '%%%s%%'), v AS (SELECT v.* FROM variants v JOIN g ON g.id = v.good WHERE %s) ",
		strings.Join(where, " AND "), s.text, selected)
}

// goodsAnswer has the members of an answer that are compared.
type goodsAnswer struct {
	goodsTotals
	Total     int
	Cursor    string
	Documents []struct {
		ID       string
		Document struct{ Variants []struct{ ID int } }
	}
	Facets []struct {
		Field  string
		Values []struct {
			Value string
			Count int
		}
	}
	Groups []struct {
		goodsTotals
		Key map[string]string
	}
}

type goodsTotals struct {
	Stats []struct {
		Count            int
		Min, Max, Sum    json.Number
		Earliest, Latest string
		Rounded          bool
	}
	Distinct []struct{ Count int }
}

// goodsTotalsSQL has the columns that goodsTotals.String returns for stats=total,at,due and distinct=buyer,maker.
const goodsTotalsSQL = `concat_ws(' ', count(total), trim_scale(min(total)), trim_scale(max(total)), trim_scale(coalesce(sum(total), 0)),
	count(at), to_char(min(at) AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MSZ'), to_char(max(at) AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MSZ'),
	count(due), min(due), max(due), count(DISTINCT buyer), count(DISTINCT maker))`

func (a goodsTotals) String() string {
	var list []any
	for _, s := range a.Stats {
		if s.Sum != "" {
			list = append(list, s.Count, s.Min, s.Max, s.Sum, ifElse(s.Rounded, "rounded", ""))
		} else {
			list = append(list, s.Count, s.Earliest, s.Latest)
		}
	}
	for _, d := range a.Distinct {
		list = append(list, d.Count)
	}
	return strings.Join(strings.Fields(fmt.Sprintln(list...)), " ")
}

// facet returns the values of a field with their counts, in the order of the answer.
func (a *goodsAnswer) facet(field string) (list []string) {
	for _, f := range a.Facets {
		for _, v := range f.Values {
			if f.Field == field {
				list = append(list, fmt.Sprint(v.Value, "=", v.Count))
			}
		}
	}
	return list
}

// goodsShop is a daemon with the view of goods.
type goodsShop struct {
	*installation
	conn *pgx.Conn
	ada  string
	seen map[string]string // the bodies that Ada has got, by request
}

var variableMembers = regexp.MustCompile(`"(took_ms|version)":\d+|"cursor":"[^"]*"`)

func (in *goodsShop) send(seller, query string) answer {
	in.t.Helper()
	in.credential = ifElse(seller == "", invoicesToken, in.ada)
	defer func() { in.credential = invoicesToken }()
	a, err := in.ask(http.MethodGet, "/v1/views/goods/search?"+query, nil)
	if err != nil {
		in.t.Fatal(err)
	}
	return a
}

func (in *goodsShop) search(s *goodsSearch, more string) (found goodsAnswer) {
	in.t.Helper()
	query := s.parameters(more).Encode()
	a := in.send(s.seller, query)
	if err := json.Unmarshal(a.body, &found); err != nil || a.status != http.StatusOK {
		in.t.Fatalf("%s: %d %s %v", query, a.status, a.body, err)
	}
	if s.seller != "" && !strings.Contains(more, "cursor") {
		in.seen[query] = variableMembers.ReplaceAllString(string(a.body), "")
	}
	return found
}

// compare checks one search with each feature.
func (in *goodsShop) compare(s *goodsSearch) {
	want := func(what, ignored, sql string, got ...string) {
		in.t.Helper()
		var expected string
		if err := in.conn.QueryRow(in.t.Context(), s.with(ignored)+"SELECT coalesce(string_agg(x, ', '), '') FROM ("+sql+") AS r (x)").Scan(&expected); err != nil {
			in.t.Fatal(sql, err)
		}
		if text := strings.Join(got, ", "); text != expected {
			in.t.Errorf("%s as %q, %v:\ngot  %s\nwant %s", what, s.seller, s.parameters(""), text, expected)
		}
	}
	a := in.search(s, "size=0&facet_size=20&facets=attrs.*,variants.marks.*,grade&ignore_own_filter=attrs.*&facets_by_value=grade&stats=total,at,due&distinct=buyer,maker")
	want("totals", "", "SELECT "+goodsTotalsSQL+" FROM g", a.String())
	want("grades", "", "SELECT grade || '=' || count(*) FROM g WHERE grade IS NOT NULL GROUP BY grade ORDER BY grade", a.facet("grade")...)
	const counted = `SELECT %[1]s || '=' || count(DISTINCT good) FROM %[2]s GROUP BY %[1]s ORDER BY count(DISTINCT good) DESC, %[1]s COLLATE "C"`
	want("keys", "", fmt.Sprintf(counted, "key", "attrs JOIN g ON g.id = good"), a.facet("attrs.*")...)
	for _, key := range []string{"colour", "weight", "made.in", `größe "x"`} {
		want(key, "attrs."+key, fmt.Sprintf(counted, "value", "attrs JOIN g ON g.id = good WHERE key = '"+key+"'"), a.facet("attrs."+key)...)
	}
	want("keys of variants", "", fmt.Sprintf(counted, "key", "marks JOIN v ON v.id = variant"), a.facet("variants.marks.*")...)
	want("fits", "", fmt.Sprintf(counted, "value", "marks JOIN v ON v.id = variant WHERE key = 'fit'"), a.facet("variants.marks.fit")...)

	a = in.search(s, "size=0&stats=variants.price")
	want("prices", "", "SELECT concat_ws(' ', count(price), trim_scale(min(price)), trim_scale(max(price)), trim_scale(coalesce(sum(price), 0))) FROM v", a.String())

	minutes := oneOf(s.Rand, 1, 5, 15)
	a = in.search(s, "size=0&stats=total,at,due&distinct=buyer,maker&zone=Asia/Kathmandu&group_by="+ifElse(minutes == 1, "minute", fmt.Sprint(minutes, "minutes"))+"(at)")
	var groups []string
	for _, g := range a.Groups {
		groups = append(groups, g.Key["at"][11:16]+" "+g.String())
	}
	want("groups", "", fmt.Sprintf(`SELECT to_char(b, 'HH24:MI ') || %s FROM g, date_bin('%d minutes', at AT TIME ZONE 'UTC', '2026-01-01') AS b GROUP BY b ORDER BY b`, goodsTotalsSQL, minutes), groups...)

	pins, hits := s.Perm(150)[:6], []string{}
	paged := fmt.Sprintf("only_matching=variants&sort=at,total&facets=grade&facets_by_value=grade&size=%d", oneOf(s.Rand, 2, 9, 40))
	for _, id := range pins {
		paged += fmt.Sprint("&pin=", id)
	}
	numbered := strings.Contains(paged, "size=2&") || s.IntN(2) == 0
	for page, next := 1, ifElse(numbered, "&page=1", ""); page == 1 || next != ""; page++ {
		a = in.search(s, paged+next)
		for _, hit := range a.Documents {
			hits = append(hits, hit.ID+strings.NewReplacer("{", "", "}", "").Replace(fmt.Sprint(hit.Document.Variants)))
		}
		next = ifElse(numbered && len(hits) < min(a.Total, 20) && len(a.Documents) > 0, fmt.Sprint("&page=", page+1), ifElse(a.Cursor == "", "", "&cursor="+a.Cursor))
	}
	pinned := "'{" + strings.Trim(strings.ReplaceAll(fmt.Sprint(pins), " ", ","), "[]") + "}'::int[]"
	listed := "FROM p WHERE id IN (SELECT id FROM g) OR id = ANY (" + pinned + ")"
	want("total with pins", "", "SELECT count(*)::text "+listed, fmt.Sprint(a.Total))
	want("facet with pins", "", "SELECT grade || '=' || count(*) FROM g WHERE grade IS NOT NULL GROUP BY grade ORDER BY grade", a.facet("grade")...)
	want("hits", "", fmt.Sprintf(`SELECT id || '[' || array_to_string(ARRAY(SELECT v.id FROM variants v WHERE good = p.id AND %s ORDER BY 1), ' ') || ']' %s
		ORDER BY array_position(%s, id), at, total LIMIT %s`, ifElse(s.variants.sql == "", "true", s.variants.sql), listed, pinned,
		ifElse(numbered && len(hits) >= 20, fmt.Sprint(len(hits)), "ALL")), hits...)
}

// TestVariants compares attributes, variants, pins and totals with SQL in both engines, also for an end user. Her answers
// stay the same when the products of another seller change.
func TestVariants(t *testing.T) {
	testplan.Subject(t, "search/queries")
	t.Parallel()
	t.Run("postgres", func(t *testing.T) { compareGoods(t, "none") })
	t.Run("elasticsearch", func(t *testing.T) { compareGoods(t, "") })
}

// TestVariantsOnOtherReleases is TestVariants for the other search engines.
func TestVariantsOnOtherReleases(t *testing.T) {
	testplan.Subject(t, "search/engines")
	for _, release := range []string{"elasticsearch-9", "opensearch-2", "opensearch-3"} {
		t.Run(release, func(t *testing.T) {
			compareGoods(t, devstack.PrivateStack(t, servers.Options{Elasticsearch: &servers.ElasticsearchOptions{Release: release}}).Elasticsearch())
		})
	}
}

func compareGoods(t *testing.T, cluster string) {
	random, database, provider := rand.New(rand.NewPCG(testplan.Seed(t), 0)), devstack.Postgres(t), jwttest.New(t)
	database.Exec(fmt.Sprintf("SELECT setseed(%f); %s", random.Float64(), goodsSchema))
	in := &goodsShop{conn: database.Conn(t.Context()), ada: provider.Token(map[string]any{"sub": "ada"}), seen: map[string]string{}, installation: install(t, options{
		database: database, search: cluster, tables: []string{"public.*"},
		views: map[string][]byte{"goods": []byte(goodsView + ifElse(cluster == "none", "postgres: {indexes: [attrs]}\n", ""))},
		more: fmt.Sprintf("postgres: {url: \"${DATABASE_URL}\"}\naccess:\n  issuers: {shop: {issuer: %q, audience: %s, claims: {seller: jwt.sub}}}\n  limits: {rate: 10000, burst: 10000}\n",
			provider.URL, jwttest.Audience),
	})}
	if cluster == "none" {
		in.replace("elasticsearch: {", "# elasticsearch: {")
	}
	in.replace("http: {", `http: {token: "${API_TOKEN}", `)
	in.environment, in.credential = append(in.environment, "API_TOKEN="+invoicesToken), invoicesToken
	d := in.start()
	d.ready()
	d.reach()
	for range 25 {
		in.compare(newGoodsSearch(random))
	}
	if a := in.search(&goodsSearch{}, "size=0&stats=fee"); a.String() != "150 0.1 0.1 15" {
		t.Errorf("the statistics of money are %s", a.String())
	}
	for query, reason := range map[string]string{
		"facets=grade&facets_by_value=due": "facets does not have", "only_matching=attrs": "is not a nested list", "distinct=variants.price": "is in a list",
		"pin=1&pin=2&size=2": "fewer than size", "group_by=minute(due)": "without a time", "group_by=buyer&distinct=maker": "different spellings",
		"page=1" + strings.Repeat("&pin=1", 101): "at most 100", "sort=attrs.*": "only in facets", "filter=attrs{colour:red}": "is one object",
	} {
		if a := in.send("", query); a.status != http.StatusUnprocessableEntity || !strings.Contains(string(a.body), reason) {
			t.Errorf("%s: %d %s", query, a.status, a.body)
		}
	}
	database.Exec(`UPDATE goods SET name = 'lamp lamp', total = total + 1, buyer = id::text, at = at - interval '1 day' WHERE seller = 'bob'`,
		`INSERT INTO names VALUES (5, 'secret')`, `INSERT INTO facts (good, name, value) SELECT id, 5, '"x"' FROM goods WHERE seller = 'bob'`,
		`UPDATE marks SET key = 'secret' FROM variants v JOIN goods g ON g.id = good WHERE v.id = variant AND seller = 'bob'`)
	written := in.afterWrites()
	for query, before := range in.seen {
		a := in.send("ada", query+written)
		if after := variableMembers.ReplaceAllString(string(a.body), ""); after != before {
			t.Errorf("%s has changed:\nbefore %s\nafter  %s", query, before, after)
		}
	}
	if cluster != "none" {
		in.checkElasticsearch()
	}
	d.stop()
}

// checkElasticsearch tries the limit of only_matching, and a cursor of a removed generation.
func (in *goodsShop) checkElasticsearch() {
	for _, step := range [][2]int{{100, http.StatusOK}, {1, http.StatusUnprocessableEntity}} {
		in.database.Exec(fmt.Sprintf("INSERT INTO variants (good, price) SELECT 1, 999 FROM generate_series(1, %d)", step[0]))
		if a := in.send("", "filter=variants.price:999&only_matching=variants"+in.afterWrites()); a.status != step[1] {
			in.t.Errorf("after %d more elements: %d %s", step[0], a.status, a.body)
		}
	}
	cursor := in.search(&goodsSearch{}, "size=1").Cursor
	for _, args := range [][]string{{"rebuild", "goods"}, {"rebuild", "goods", "--retire"}} {
		if code, _, stderr := in.run(args...); code != 0 {
			in.t.Fatalf("%v: %s", args, stderr)
		}
	}
	if a := in.send("", "cursor="+cursor); a.status != http.StatusGone {
		in.t.Errorf("a cursor of a removed generation: %d %s", a.status, a.body)
	}
}

// afterWrites returns the parameters that make a search reflect all commits.
func (in *goodsShop) afterWrites() string {
	var token string
	check(in.t, in.conn.QueryRow(in.t.Context(), "SELECT pg_current_wal_flush_lsn()::text").Scan(&token))
	return "&wait=20s&after=" + url.QueryEscape(token)
}
