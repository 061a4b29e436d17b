package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/jwttest"
	"github.com/lanternist/lanternist/test/testplan"
)

// No time is within hours of a bound that counts back from now, and a year of 365 or 366 days has the same orders.
const shapesSchema = `
CREATE TYPE account_type AS ENUM ('person', 'collective', 'fund');
CREATE TABLE buyers (id int PRIMARY KEY, country text);
CREATE TABLE sales (id int PRIMARY KEY, tenant text NOT NULL, buyer_id int, total numeric(10, 2), created_at timestamptz NOT NULL);
CREATE TABLE sale_items (id int PRIMARY KEY, sale_id int NOT NULL, product text NOT NULL, qty int NOT NULL, price numeric(8, 2) NOT NULL);
CREATE TABLE sources (id int PRIMARY KEY, public boolean NOT NULL);
CREATE TABLE posts (id int PRIMARY KEY, source_id int, author uuid, votes int NOT NULL, created_at timestamptz NOT NULL);
CREATE TABLE tags (id int PRIMARY KEY, name text NOT NULL);
CREATE TABLE post_tags (post_id int, tag_id int, PRIMARY KEY (post_id, tag_id));
CREATE TABLE accounts (id int PRIMARY KEY, type account_type NOT NULL, host_id int);
CREATE TABLE transfers (id int PRIMARY KEY, host_id int NOT NULL, account_id int NOT NULL, kind text NOT NULL, amount bigint NOT NULL, created_at timestamptz NOT NULL);
CREATE TABLE responses (id int PRIMARY KEY, tenant text NOT NULL, tags text[], data jsonb);
INSERT INTO buyers VALUES (1, 'DE'), (2, 'US'), (3, 'DE'), (4, NULL);
INSERT INTO sales SELECT n, 't' || n % 2, nullif(n % 5, 0), nullif(n % 17, 0) * 10.01, now() - n * interval '7 days' - interval '60 hours' FROM generate_series(1, 80) n;
INSERT INTO sale_items SELECT n, n % 70, 'product ' || n % 6, 1 + n % 4, 0.35 * (n % 9) FROM generate_series(1, 200) n;
INSERT INTO sources VALUES (1, true), (2, false), (3, true);
INSERT INTO posts SELECT n, nullif(n % 4, 0), md5(nullif(n % 5, 0)::text)::uuid, n * n % 1001, now() - n * interval '1 day' - interval '12 hours' FROM generate_series(1, 120) n;
INSERT INTO tags VALUES (1, 'go'), (2, 'sql'), (3, 'поиск');
INSERT INTO post_tags SELECT p, t FROM generate_series(1, 120) p, generate_series(1, 3) t WHERE p % (t + 1) = 0;
INSERT INTO accounts VALUES (1, 'fund', 1), (2, 'person', 2), (3, 'collective', NULL);
INSERT INTO transfers SELECT n, 1 + n % 2, 1 + n % 3, (ARRAY['gift', 'fee', 'gift', 'expense', 'gift'])[1 + n % 5], (10 ^ (n % 7))::bigint - n % 4 / 3,
	timestamptz '2025-12-27 00:00Z' + n * interval '97 minutes' FROM generate_series(1, 150) n;
UPDATE transfers SET amount = 1 WHERE amount = 0;
INSERT INTO responses SELECT n, 't' || n % 2, CASE WHEN n % 13 > 0 THEN ARRAY['tag' || n % 3, 'tag' || n % 29, 'tag' || n * n % 23] END,
	jsonb_strip_nulls(jsonb_build_object('score', nullif(n % 12, 11), 'speed', CASE WHEN n % 4 > 0 THEN n % 7 * 2.5 END, 'note', 'fine')) FROM generate_series(1, 150) n;
`

var shapesViews = map[string]string{
	"sales": `from: sales
fields:
  tenant:
  total:
  created_at:
  country: {one: buyers, on: {id: buyer_id}, value: country}
  items: {many: sale_items, on: {sale_id: id}, fields: {product: , qty: , amount: {cel: "row.qty * row.price"}}}
search: {mappings: {items: {type: nested}}}
access: [{rule: tenant, rows: {tenant: user.tenant}, fields: [total, created_at, country, items]}]`,
	"posts": `from: posts
fields:
  id:
  author:
  votes:
  created_at:
  public: {one: sources, on: {id: source_id}, value: public}
  tags: {many: post_tags, on: {post_id: id}, fields: {name: {one: tags, on: {id: tag_id}, value: name}}}
  rank: {cel: "log10(math.greatest(row.votes, 1)) + int(row.created_at) / 450000.0"}
search: {}`,
	"transfers": `from: transfers
fields:
  host_id:
  amount:
  created_at:
  account: {one: accounts, on: {id: account_id}, fields: [id, type, host_id]}
  class: {cel: "row.kind == 'fee' ? 'fee' : doc.account.host_id == row.host_id ? 'internal' : 'external'"}
  band: {cel: "int(pow(10, math.floor(log10(row.amount))))"}
search: {}`,
	"daily": `from: transfers
group_by: {day: "day(created_at)", account_id: }
fields:
  day:
  type: {one: accounts, on: {id: account_id}, value: type}
  amount: {sum: rows.amount}
search: {}`,
	"responses": `from: responses
fields: {tenant: , tags: , data: {as: flattened}}
search: {}
access: [{rule: tenant, rows: {tenant: user.tenant}, fields: [tags, data]}]`,
}

// shape is a search, and the SQL that returns the same rows in the same order.
type shape struct {
	name, view, query string
	endUser           bool   // of the tenant t1
	columns           string // of each group or of the answer: a key, count, or a statistic as in sum:total
	sql               string
}

const mostUsedTags = `SELECT tag, count(DISTINCT id) FROM responses, unnest(tags) tag WHERE %s GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 20`

var shapes = []shape{
	{
		name: "revenue by country and month", view: "sales", endUser: true, columns: "country created_at count sum:total",
		query: "filter=created_at>=now-1y&group_by=country,month(created_at,Europe/Berlin)&stats=total",
		sql: `SELECT country, date_trunc('month', created_at AT TIME ZONE 'Europe/Berlin')::date, count(*), coalesce(sum(total), 0)
			FROM sales LEFT JOIN buyers b ON b.id = buyer_id WHERE tenant = 't1' AND created_at >= now() - interval '1 year' GROUP BY 1, 2 ORDER BY 1, 2`,
	},
	{
		name: "votes by author and tag", view: "posts", columns: "author tags.name sum:votes",
		query: "filter=public:true created_at>=now-90d&group_by=author,tags.name&stats=votes",
		sql: `SELECT author, t.name, sum(votes) FROM posts p JOIN sources s ON s.id = source_id LEFT JOIN post_tags ON post_id = p.id LEFT JOIN tags t ON t.id = tag_id
			WHERE public AND created_at >= now() - interval '90 days' GROUP BY 1, 2 ORDER BY 1, 2`,
	},
	{
		name: "daily amounts by account and class", view: "transfers", columns: "created_at account.id account.type class sum:amount",
		query: "filter=host_id:1&group_by=day(created_at),account.id,account.type,class&stats=amount",
		sql: `SELECT (created_at AT TIME ZONE 'UTC')::date, a.id, type, CASE WHEN kind = 'fee' THEN 'fee' WHEN a.host_id = t.host_id THEN 'internal' ELSE 'external' END,
			sum(amount) FROM transfers t JOIN accounts a ON a.id = account_id WHERE t.host_id = 1 GROUP BY 1, 2, 3, 4 ORDER BY 1, 2, 3, 4`,
	},
	{
		name: "transfers by band and day", view: "transfers", columns: "band created_at count", query: "group_by=band,day(created_at,America/New_York)",
		sql: `SELECT pow(10, floor(log10(amount))), (created_at AT TIME ZONE 'America/New_York')::date, count(*) FROM transfers GROUP BY 1, 2 ORDER BY 1, 2`,
	},
	{
		name: "stored totals by year", view: "daily", columns: "day type sum:amount", query: "group_by=year(day),type&stats=amount",
		sql: `SELECT date_trunc('year', created_at AT TIME ZONE 'UTC')::date, type, sum(amount) FROM transfers JOIN accounts a ON a.id = account_id GROUP BY 1, 2 ORDER BY 1, 2`,
	},
	{
		name: "stored totals without the year", view: "daily", columns: "type sum:amount", query: "group_by=type&group_sort=-sum(amount)",
		sql: `SELECT type, sum(amount) FROM transfers JOIN accounts a ON a.id = account_id GROUP BY 1 ORDER BY 2 DESC`,
	},
	{
		name: "most used tags", view: "responses", columns: "tags count", query: "filter=tags:*&group_by=tags&group_sort=-count&group_size=20",
		sql: fmt.Sprintf(mostUsedTags, "true"),
	},
	{
		name: "most used tags of a tenant", view: "responses", endUser: true, columns: "tags count", query: "filter=tags:*&group_by=tags&group_sort=-count&group_size=20",
		sql: fmt.Sprintf(mostUsedTags, "tenant = 't1'"),
	},
	{
		name: "quantity and amount by product", view: "sales", columns: "items.product count sum:items.qty sum:items.amount",
		query: "group_by=items.product&stats=items.qty,items.amount",
		sql:   `SELECT product, count(DISTINCT s.id), sum(qty), sum(qty * price) FROM sale_items JOIN sales s ON s.id = sale_id GROUP BY 1 ORDER BY 1`,
	},
	{
		name: "scores in JSON", view: "responses", endUser: true, columns: "count:data.score avg:data.score count:data.speed avg:data.speed",
		query: "filter=tags:tag1&stats=data.score,data.speed",
		sql: `SELECT count(data -> 'score'), avg((data -> 'score')::numeric), count(data -> 'speed'), avg((data -> 'speed')::numeric)
			FROM responses WHERE tenant = 't1' AND 'tag1' = ANY (tags)`,
	},
	{
		name: "ranking by votes and age", view: "posts", columns: "id rank", query: "sort=-rank&fields=id,rank&size=30",
		sql: `SELECT id, log10(greatest(votes, 1)) + floor(extract(epoch FROM created_at)) / 450000 FROM posts ORDER BY 2 DESC LIMIT 30`,
	},
}

// TestShapesEqualSQL asks for totals of the kinds that applications keep in materialized views.
func TestShapesEqualSQL(t *testing.T) {
	testplan.Subject(t, "search/queries")
	t.Parallel()
	for _, engine := range []string{"postgres", "elasticsearch"} {
		t.Run(engine, func(t *testing.T) {
			in, endUser := installShapes(t, engine)
			d := in.start()
			d.ready()
			in.database.Exec("UPDATE buyers SET country = 'NO' WHERE id = 3; UPDATE accounts SET host_id = 1 WHERE id = 2; DELETE FROM post_tags WHERE post_id = 6")
			for view := range shapesViews {
				d.reachIn("/v1/views/"+view+"/search", in.position())
			}
			for _, s := range shapes {
				in.credential = map[bool]string{true: endUser, false: invoicesToken}[s.endUser]
				if got, want := s.answered(in), s.selected(in); got != want || want == "" {
					t.Errorf("%s:\n got %s\nwant %s", s.name, got, want)
				}
			}
			in.credential = invoicesToken
			d.nothingParked()
			d.stop()
		})
	}
}

// installShapes also returns the JWT of an end user.
func installShapes(t *testing.T, engine string) (*installation, string) {
	provider := jwttest.New(t)
	o := options{database: devstack.Postgres(t), tables: []string{"public.*"}, views: map[string][]byte{}, cache: "none"}
	o.more = fmt.Sprintf("access: {issuers: {app: {issuer: %q, audience: %s, claims: {tenant: jwt.org}}}}\n", provider.URL, jwttest.Audience)
	for name, text := range shapesViews {
		o.views[name] = fmt.Appendf(nil, "view: %s\n%s\n", name, text)
	}
	if engine == "postgres" {
		o.search, o.more = "none", o.more+"postgres: {url: \"${DATABASE_URL}\"}\n"
	}
	o.database.Exec(shapesSchema)
	in := install(t, o)
	if engine == "postgres" {
		in.replace("elasticsearch: {", "# elasticsearch: {")
	}
	in.replace("redis: {", "# redis: {")
	in.replace("http: {", `http: {token: "${API_TOKEN}", `)
	in.environment, in.credential = append(in.environment, "API_TOKEN="+invoicesToken), invoicesToken
	return in, provider.Token(map[string]any{"sub": "ada", "org": "t1"})
}

// shapeAnswer is the answer to a search, or one of its groups.
type shapeAnswer struct {
	Key       map[string]any
	Count     float64
	Stats     []map[string]any
	Groups    []shapeAnswer
	Documents []struct{ Document map[string]any }
}

func (a shapeAnswer) column(name string) any {
	statistic, field, _ := strings.Cut(name, ":")
	for _, stats := range a.Stats {
		if stats["field"] == field {
			return stats[statistic]
		}
	}
	if name == "count" {
		return a.Count
	}
	return a.Key[name]
}

// answered returns the groups of the search, or else its statistics, or else its documents.
func (s shape) answered(in *installation) (text string) {
	query, err := url.ParseQuery(s.query)
	if err != nil {
		in.t.Fatal(err)
	}
	var body shapeAnswer
	a, err := in.ask(http.MethodGet, "/v1/views/"+s.view+"/search", query)
	if err != nil || a.status != http.StatusOK || json.Unmarshal(a.body, &body) != nil {
		return fmt.Sprintf("%d %s %v", a.status, a.body, err)
	}
	rows := body.Groups
	switch {
	case body.Stats != nil:
		rows = []shapeAnswer{body}
	case rows == nil:
		for _, hit := range body.Documents {
			rows = append(rows, shapeAnswer{Key: hit.Document})
		}
	}
	for _, row := range rows {
		var values []any
		for name := range strings.FieldsSeq(s.columns) {
			values = append(values, row.column(name))
		}
		text += shapeRow(values)
	}
	return text
}

// selected returns the rows of the SQL. Their values pass through JSON, as those of the API do.
func (s shape) selected(in *installation) (text string) {
	columns := "a, b, c, d, e"[:3*len(strings.Fields(s.columns))-2]
	var rows [][]any
	sql := fmt.Sprintf("SELECT coalesce(json_agg(json_build_array(%[1]s)), '[]') FROM (%[2]s) r(%[1]s)", columns, s.sql)
	if err := in.database.Conn(in.t.Context()).QueryRow(in.t.Context(), sql).Scan(&rows); err != nil {
		in.t.Fatalf("%s: %v", s.name, err)
	}
	for _, values := range rows {
		text += shapeRow(values)
	}
	return text
}

// shapeRow writes numbers with 12 digits, because Elasticsearch adds doubles.
func shapeRow(values []any) string {
	for i, value := range values {
		if n, ok := value.(float64); ok {
			values[i] = fmt.Sprintf("%.12g", n)
		}
	}
	return fmt.Sprint(values)
}
