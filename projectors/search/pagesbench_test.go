package search_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/postgres"
	"github.com/lanternist/lanternist/projectors/search"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/sinktest"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

const benchedOrders = 1_000_000

// pageCase is a search, and the same work as a statement on the SQL view and as a request to Elasticsearch.
type pageCase struct{ name, filter, keys, order, sql, direct string }

const (
	sqlStats   = "count(*), count(total), min(total), max(total), sum(total) FROM lanternist_views.orders"
	aggStats   = `"aggs":{"s":{"stats":{"field":"total"}}}`
	aggByMonth = `"aggs":{"g":{"terms":{"field":"country"},"aggs":{"m":{"date_histogram":{"field":"placed_at","calendar_interval":"month","time_zone":"Europe/Berlin"},` + aggStats + `}}}}`
	sqlByMonth = "SELECT country, date_trunc('month', placed_at AT TIME ZONE 'Europe/Berlin'), " + sqlStats
	byMonth    = "country,month(placed_at,Europe/Berlin)"
)

var pageCases = []pageCase{
	{"country", "", "country", "", "SELECT country, " + sqlStats + " GROUP BY 1 ORDER BY 1", `"aggs":{"g":{"terms":{"field":"country"},` + aggStats + `}}`},
	{"country and month", "", byMonth, "", sqlByMonth + " GROUP BY 1, 2 ORDER BY 1, 2", aggByMonth},
	{"best customers", "", "customer", "-sum(total)", "SELECT customer, " + sqlStats + " GROUP BY 1 ORDER BY 6 DESC LIMIT 1000",
		`"aggs":{"g":{"terms":{"field":"customer","size":1000,"order":{"s.sum":"desc"}},` + aggStats + `}}`},
	{"one tenant", "tenant:7", byMonth, "", sqlByMonth + " WHERE tenant = 7 GROUP BY 1, 2 ORDER BY 1, 2", `"query":{"term":{"tenant":7}},` + aggByMonth},
	{"a million groups", "", "id,customer", "", "SELECT id, customer, " + sqlStats + " GROUP BY 1, 2 ORDER BY 1, 2 LIMIT 1000",
		`"aggs":{"g":{"composite":{"size":1000,"sources":[{"a":{"terms":{"field":"id"}}},{"b":{"terms":{"field":"customer"}}}]},` + aggStats + `}}`},
	partCase("obex"), partCase("vik123"), partCase("mar777@sven"),
}

// partCase returns the first page of ~ with its total. The baseline is ILIKE with an index of pg_trgm.
func partCase(part string) pageCase {
	matches := " FROM trigrams WHERE email ILIKE '%" + part + "%'"
	return pageCase{name: "part " + part, filter: "email~" + part,
		sql: "SELECT (SELECT count(*) FROM (SELECT" + matches + " LIMIT 10001) AS counted), document" + matches + " ORDER BY _id LIMIT 20"}
}

func benchedView(b *testing.B, sections string) *views.View {
	b.Helper()
	column := sinktest.Column
	return sinktest.Compile(b, `
view: orders
from: public.orders
fields: {id: , tenant: , customer: , country: {as: keyword}, email: {as: keyword}, total: , placed_at: }
search: {settings: {index.requests.cache.enable: false}}
postgres: {indexes: [tenant]}
`+sections+`
`, &row.Schema{ID: 1, Version: 1, OID: 102, Namespace: "public", Name: "orders", Key: []int{0}, Identity: 'd', Columns: []row.Column{
		column("id", "integer", row.Int), column("tenant", "integer", row.Int), column("customer", "integer", row.Int), column("country", "text", row.String),
		column("email", "text", row.String), column("total", "numeric", row.Numeric), column("placed_at", "timestamp with time zone", row.TimestampTZ),
	}})
}

func succeed(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func fillOrders(b *testing.B, store sink.Store, view *views.View) {
	b.Helper()
	generation, err := store.Create(b.Context(), sink.Info{Number: 1, Hash: view.Hash(), Epoch: "7-1"})
	succeed(b, err)
	random := rand.New(rand.NewPCG(1, 0))
	word := func() string {
		return choose(random, "an", "glo", "ma", "ti", "ro", "sven", "ka", "lu", "pe", "do") + choose(random, "bex", "ria", "son", "na", "ler", "vik", "to", "mar")
	}
	var docs []views.Document
	for id := range benchedOrders {
		docs = append(docs, views.Document{ID: strconv.Itoa(id), Body: fmt.Appendf(nil,
			`{"id":%d,"tenant":%d,"customer":%d,"country":%q,"email":"%s.%s%d@%s.example","total":%d.%02d,"placed_at":%q}`,
			id, random.IntN(1000), random.IntN(100_000), choose(random, "DE", "FR", "JP", "NO", "US"), word(), word(), random.IntN(10_000), word(),
			random.IntN(500), random.IntN(100), time.Unix(1767225600+int64(id)*31, 0).UTC().Format(time.RFC3339))})
		if len(docs) == 5000 {
			if failures, err := generation.Write(b.Context(), 5, docs); err != nil || len(failures) > 0 {
				b.Fatal(err, failures)
			}
			docs = nil
		}
	}
	succeed(b, store.Promote(b.Context(), 1))
}

// compareTimes alternates between each search and its baseline, and reports the medians and their ratio.
func compareTimes(b *testing.B, cases []pageCase, find func(context.Context, query.Query) (*query.Result, error), baseline func(*testing.B, pageCase)) {
	b.Helper()
	for _, c := range cases {
		b.Run(c.name, func(b *testing.B) {
			filters, err := query.ParseFilters(c.filter)
			succeed(b, err)
			q := query.Query{Filters: filters, SinglePage: true, After: 5}
			if q.NoHits = c.keys != ""; q.NoHits {
				q.Grouping, err = query.ParseGrouping(c.keys, c.order, []string{"total"}, 0)
				succeed(b, err)
			}
			var own, other []float64
			for b.Loop() {
				began := time.Now()
				_, err := find(b.Context(), q)
				succeed(b, err)
				between := time.Now()
				baseline(b, c)
				own, other = append(own, between.Sub(began).Seconds()*1e3), append(other, time.Since(between).Seconds()*1e3)
			}
			median := func(list []float64) float64 { return slices.Sorted(slices.Values(list))[len(list)/2] }
			b.ReportMetric(median(own), "ms")
			b.ReportMetric(median(other), "baseline-ms")
			b.ReportMetric(median(own)/median(other), "ratio")
		})
	}
}

func BenchmarkPagesInPostgres(b *testing.B) {
	database, view := devstack.Postgres(b), benchedView(b, "contains: [email]")
	client, err := postgres.NewClient(postgres.Config{URL: database.URL()}, slog.New(slog.DiscardHandler))
	succeed(b, err)
	defer func() { succeed(b, client.Close()) }()
	store, conn := client.Store(view), database.Conn(b.Context())
	fillOrders(b, store, view)
	run := func(b *testing.B, sql string) {
		b.Helper()
		_, err := conn.Exec(b.Context(), sql)
		succeed(b, err)
	}
	run(b, "SET work_mem = '16MB'; SET jit = off") // as in the sessions of the daemon
	run(b, `CREATE EXTENSION pg_trgm; CREATE TABLE trigrams AS SELECT _id, email, document FROM lanternist_views.orders;
CREATE UNIQUE INDEX ON trigrams (_id); CREATE INDEX ON trigrams USING gin (email gin_trgm_ops)`)
	run(b, "VACUUM ANALYZE")
	compareTimes(b, pageCases, store.Searcher().Search, func(b *testing.B, c pageCase) { b.Helper(); run(b, c.sql) })
}

func BenchmarkPagesInElasticsearch(b *testing.B) {
	cluster, view := devstack.Elasticsearch(b), benchedView(b, "")
	client, err := search.NewClient(search.Config{URLs: []string{cluster.URL()}, Prefix: cluster.Prefix()})
	succeed(b, err)
	defer func() { succeed(b, client.Close(context.Background())) }()
	store := client.Store(view)
	fillOrders(b, store, view)
	defer http.DefaultClient.CloseIdleConnections()
	compareTimes(b, slices.DeleteFunc(slices.Clone(pageCases), func(c pageCase) bool { return c.direct == "" }), store.Search, func(b *testing.B, c pageCase) {
		b.Helper()
		request, err := http.NewRequestWithContext(b.Context(), http.MethodPost, cluster.URL()+"/"+cluster.Prefix()+"orders/_search",
			strings.NewReader(`{"size":0,`+c.direct+`}`))
		succeed(b, err)
		request.Header.Set("Content-Type", "application/json")
		answer, err := http.DefaultClient.Do(request)
		succeed(b, err)
		defer answer.Body.Close()
		if body, err := io.ReadAll(answer.Body); err != nil || answer.StatusCode != http.StatusOK {
			b.Fatalf("%v: %.500s", err, body)
		}
	})
}
