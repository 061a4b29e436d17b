package e2e

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/testplan"
)

// The daemons of these tests check the catalog only once an hour, so only a token can make them find a migration.

// withToken returns paths below /v1/views/ with a token and a wait.
func withToken(token, wait string, paths ...string) (with []string) {
	for _, path := range paths {
		separator := "?"
		if strings.Contains(path, "?") {
			separator = "&"
		}
		with = append(with, path+separator+"after="+token+"&wait="+wait)
	}
	return with
}

// commitWithToken runs statements in one transaction, and returns its token.
func (in *installation) commitWithToken(sql string) string {
	in.t.Helper()
	conn := in.database.Conn(in.t.Context())
	defer conn.Close(in.t.Context())
	results, err := conn.PgConn().Exec(in.t.Context(), "SELECT 'xid:' || pg_current_xact_id();"+sql).ReadAll()
	check(in.t, err)
	return string(results[0].Rows[0][0])
}

// firstAnswers checks the first answer to each path that is not a 504.
func (in *installation) firstAnswers(token string, status int, text string, paths ...string) {
	in.t.Helper()
	for _, path := range paths {
		u, err := url.Parse("/v1/views/" + path)
		check(in.t, err)
		a, err := in.readAfter(u.Path, token, u.Query())
		if err != nil || a.status != status || !strings.Contains(string(a.body), text) {
			in.t.Fatalf("%s: got %d %s (%v), want %d and %s", path, a.status, a.body, err, status, text)
		}
	}
}

func TestTokensAfterMigrations(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	user := tenantCaller("a")
	in := installForClaimants(t, `CREATE TYPE mood AS ENUM ('sad');
		CREATE TABLE t (id int PRIMARY KEY, price int, mood mood); INSERT INTO t VALUES (1, 5, 'sad');
		CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id);
		CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1); CREATE TABLE p2 PARTITION OF p DEFAULT; INSERT INTO p VALUES (1), (2)`, "public.t, public.p", user)
	in.setInSource("schema_check: 1h")
	in.put("t", "view: t\nfrom: t\nwhere: row.price > 0\nfields: {id: , price: , mood: }\ncache: {lookups: [id]}\nsearch: {}\naccess: [{rule: any, rows: all, fields: all}]\n")
	in.put("p", "view: p\nfrom: p\nfields: {id: }\nsearch: {}\n")
	in.start().ready()
	const rewrite = "ALTER TABLE t ALTER price TYPE int USING price + 1"
	for i, c := range []struct {
		sql, path string
		status    int
		want      string
	}{
		{"SELECT", "t/1", 200, `"price":5`},
		{rewrite, "t/1", 200, `"price":6`},
		{rewrite, "t/1?wait_for=sink", 200, `"price":7`},
		{rewrite, "t?id=1", 200, `"price":8`},
		{"ALTER TYPE mood RENAME VALUE 'sad' TO 'glad'", "t/search", 200, "glad"},
		{`CREATE TABLE copy (LIKE t INCLUDING ALL); INSERT INTO copy TABLE t; DROP TABLE t; ALTER TABLE copy RENAME TO t;
		  UPDATE t SET price = 20`, "t/1", 200, `"price":20`},
		{"ALTER PUBLICATION " + in.slot + " DROP TABLE t; UPDATE t SET price = 21", "t/search", 200, `"price":21`},
		{"ALTER TABLE t DROP price, ADD price int DEFAULT 22", "t/1", 200, `"price":22`},
		{"ALTER TABLE p DETACH PARTITION p1", "p/1", 404, ""},
		{"ALTER TABLE p ATTACH PARTITION p1 FOR VALUES IN (1)", "p/1", 200, ""},
		{"CREATE TABLE p3 PARTITION OF p FOR VALUES IN (3); INSERT INTO p VALUES (3); DROP TABLE p3", "p/3", 404, ""},
		{"TRUNCATE p1", "p/1", 404, ""},
	} {
		t.Log(c.sql)
		token := in.commitWithToken(c.sql)
		if i%2 == 0 {
			token = in.position()
		}
		in.firstAnswers(token, c.status, c.want, c.path)
	}

	publish := "ALTER PUBLICATION " + in.slot + " SET (publish = 'insert"
	in.database.Exec(publish+"')", "UPDATE t SET price = 23", publish+", update, delete, truncate')")
	in.firstAnswers(in.position(), 200, `"price":23`, "t/1")

	paths := withToken(in.commitWithToken("ALTER TABLE t DROP price"), "300ms", "t/1", "t/1?wait_for=sink", "t/search")
	check(t, in.viewAnswers(in.credential, 504, "", paths...))
	in.awaitViewAnswers(in.credential, 504, "no longer exists", paths...)
	in.awaitViewAnswers(user.key, 504, `"view t is paused, and has not reached the position in time"`, paths...)
	check(t, in.answersWith(504, in.credential, "GET /v1/live/"+paths[0]))
}

// A token passes while the source is away only if it has its @ part, and was covered before.
func TestTokensWhileTheSourceIsAway(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	in := installStock(t, devstack.Postgres(t))
	source, err := url.Parse(in.database.URL())
	check(t, err)
	proxy, err := faultproxy.New(source.Host)
	check(t, err)
	t.Cleanup(func() { proxy.Close() })
	source.Host = proxy.Address()
	in.edit(`source: {url: "${DATABASE_URL}"`, `source: {schema_check: 1h, url: "${PROXY_URL}"`)
	in.environment = append(in.environment, "PROXY_URL="+source.String())
	in.start().ready()
	_, open := in.session()
	open("BEGIN", "SELECT pg_current_xact_id()") // it keeps positions from being settled
	in.database.Exec("UPDATE stock SET items = 11")
	covered := in.position()
	in.firstAnswers(covered, 200, "", "stock/1")
	a, err := in.ask(http.MethodGet, "/v1/views/stock/1", nil)
	check(t, err)
	_, epoch, _ := strings.Cut(a.header.Get("Lanternist-Position"), "@")
	open("COMMIT")
	check(t, proxy.Refuse())
	proxy.Cut()
	in.database.Exec("ALTER TABLE stock ALTER id TYPE int USING id + 10")
	newer := in.position()
	in.firstAnswers(covered+"@"+epoch, 200, "", "stock/1")
	check(t, in.viewAnswers("", 504, "the source has not answered", withToken(newer+"@"+epoch, "300ms", "stock/1")...))
	check(t, in.viewAnswers("", 504, "the token has no epoch", withToken(newer, "300ms", "stock/1")...))
	check(t, proxy.Heal())
	in.firstAnswers(newer, 404, "", "stock/1")
}

func TestTokensOnAFollower(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	c := installBooks(t, clusterOptions{nodes: 2, section: "views: {book: b}"})
	for _, n := range c.nodes {
		n.setInSource("schema_check: 1h")
	}
	c.start()
	c.stepDownTo(c.nodes[0])
	c.runsOn("book", c.nodes[1])
	c.firstAnswers(c.commitWithToken("UPDATE books SET title = 'written'"), 200, "written", "book/1")
	c.firstAnswers(c.commitWithToken("ALTER TABLE books ALTER title TYPE text USING upper(title)"), 200, "WRITTEN", "book/1", "book/search")
	paths := withToken(c.commitWithToken("DROP TABLE books"), "300ms", "book/1")
	check(t, c.viewAnswers(c.credential, http.StatusGatewayTimeout, "", paths...))
	c.awaitViewAnswers(c.credential, http.StatusGatewayTimeout, "is paused", paths...)
}
