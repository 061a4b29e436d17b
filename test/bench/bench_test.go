package main

import (
	"bytes"
	"encoding/json"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	_ "github.com/lanternist/lanternist/test/devstack/imitation" // where there is no redis-server
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestBenchmark runs every workload with small numbers. The results have no meaning.
func TestBenchmark(t *testing.T) {
	testplan.Subject(t, "tools/bench")
	defer func(writers, rates, views []int) { rawWriters, liveRates, viewCounts = writers, rates, views }(rawWriters, liveRates, viewCounts)
	rawWriters, liveRates, viewCounts = []int{1}, []int{500}, []int{1, 5}
	cluster, space := devstack.Elasticsearch(t), redisstack.Keys(t)
	t.Setenv("LANTERNIST_ELASTICSEARCH_URL", cluster.URL())
	t.Setenv("LANTERNIST_REDIS_URL", space.URL())
	var stdout, stderr bytes.Buffer
	others := slices.DeleteFunc(namesOf(workloads), func(name string) bool {
		return slices.Contains([]string{lineRelays, lineAccess, lineLive, "text", "vectors"}, name) || slices.Contains(clusterWorkloads, name)
	})
	args := strings.Fields("-only " + strings.Join(others, ",") + " -changes 2000 -rows 1000 -load-rows 3000 -orders 200 -transaction-rows 3000 -traffic 100ms -views 4 -json")
	args = append(args, "-daemon", harness.Binary(t))
	if code := realMain(t.Context(), args, &stdout, &stderr); code != 0 {
		t.Fatalf("exit code %d\n%s", code, stderr.String())
	}
	t.Log(stderr.String())
	var r result
	if err := json.Unmarshal(stdout.Bytes(), &r); err != nil {
		t.Fatal(err)
	}
	for i, l := range r.Lines {
		if l.Rate <= 0 || l.Latency != nil && l.Latency.Max < l.Latency.P50 {
			t.Errorf("%s: rate %v, latency %v", l.Name, l.Rate, l.Latency)
		}
		got := l.Name
		if l.OfReceive > 0 {
			got += ", of receive"
		}
		for _, limit := range l.OfRaw {
			got += ", of " + limit.Limit
		}
		if i < len(wantLines) && got != wantLines[i] {
			t.Errorf("line %d is %q, want %q", i+1, got, wantLines[i])
		}
	}
	if len(r.Lines) != len(wantLines) {
		t.Errorf("%d lines, want %d", len(r.Lines), len(wantLines))
	}
	answer, code, err := get(t.Context(), cluster.URL()+"/lanternist-bench-*?features=aliases&expand_wildcards=all")
	if err != nil || string(answer) != "{}" {
		t.Errorf("indices are left: %d %s, %v", code, answer, err)
	}
}

// clusterWorkloads need only Postgres and Redis.
var clusterWorkloads = []string{"state", "failover", "failover-jetstream", "nodes"}

// TestBenchmarkOfCluster runs the workloads of clusters with small numbers and a short timeout.
func TestBenchmarkOfCluster(t *testing.T) {
	testplan.Subject(t, "tools/bench")
	defer func(counts []int, views int) { nodeCounts, nodeViews, failoverSection = counts, views, "" }(nodeCounts, nodeViews)
	nodeCounts, nodeViews, failoverSection = []int{1, 3}, 3, "timeout: 1s"
	wantOnRedis(t, "-only "+strings.Join(clusterWorkloads, ",")+" -failovers 1",
		"state folder, state postgres of folder, state 500/s folder, state 500/s postgres of folder, failover killed, failover stopped, "+
			"failover cut off, jetstream killed, jetstream stream leader, nodes 1, nodes 3 of one node")
}

// TestEndUsers runs the workloads of end users with small numbers. They check every document that they get.
func TestEndUsers(t *testing.T) {
	testplan.Subject(t, "tools/bench")
	wantOnRedis(t, "-only access,live -users 20", "open read, read with a rule of open, claims from a view of open, one subscriber, subscribe, all subscribers of one subscriber")
}

// TestBenchmarkOfVectors runs the workload of vectors with small numbers.
func TestBenchmarkOfVectors(t *testing.T) {
	testplan.Subject(t, "tools/bench")
	devstack.NeedMicromamba(t, "pgvector")
	t.Setenv("LANTERNIST_ELASTICSEARCH_URL", devstack.Elasticsearch(t).URL())
	const lines = "words load @, vectors load @ of words, words prices @, vectors prices @ of words, " +
		"words texts @, vectors texts @ of words, vectors token @, vectors token @, stopped of running"
	wantOnRedis(t, "-only vectors -rows 1000", strings.ReplaceAll(lines, "@", "postgres")+", "+strings.ReplaceAll(lines, "@", "elasticsearch"))
}

// TestBenchmarkOfKeystrokes types two names into each engine. The workload checks that they are found.
func TestBenchmarkOfKeystrokes(t *testing.T) {
	testplan.Subject(t, "tools/bench")
	devstack.NeedMicromamba(t, "Meilisearch")
	t.Setenv("LANTERNIST_ELASTICSEARCH_URL", devstack.Elasticsearch(t).URL())
	lines := func(engine, kinds string) string {
		return "text " + strings.ReplaceAll(kinds, " ", " "+engine+", text ") + " " + engine
	}
	const ofPeers, ofDaemons = "hits facets exact popular filter browse typo user commit", "hits facets exact popular filter browse typo commit user"
	wantOnRedis(t, "-only text -load-rows 1000 -users 20", strings.Join([]string{
		lines("meilisearch of plain", ofPeers), lines("plain of meilisearch", ofPeers),
		lines("postgres of meilisearch of plain", ofDaemons), lines("elasticsearch of meilisearch of plain", ofDaemons),
	}, ", "))
}

// wantOnRedis runs workloads with the shared Redis, and checks their lines.
func wantOnRedis(t *testing.T, flags, want string) {
	t.Setenv("LANTERNIST_REDIS_URL", redisstack.Keys(t).URL())
	var stdout, stderr bytes.Buffer
	args := strings.Fields("-changes 400 -rows 100 -traffic 100ms -json " + flags)
	args = append(args, "-daemon", harness.Binary(t))
	if code := realMain(t.Context(), args, &stdout, &stderr); code != 0 {
		t.Fatalf("exit code %d\n%s", code, stderr.String())
	}
	t.Log(stderr.String())
	var r result
	if err := json.Unmarshal(stdout.Bytes(), &r); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, l := range r.Lines {
		for _, limit := range l.OfRaw {
			l.Name += " of " + limit.Limit
		}
		if got = append(got, l.Name); l.Rate <= 0 || l.Latency != nil && l.Latency.Max <= 0 {
			t.Errorf("%s: rate %v, latency %v", l.Name, l.Rate, l.Latency)
		}
	}
	if strings.Join(got, ", ") != want {
		t.Errorf("lines %s, want %s", got, want)
	}
}

// TestBenchmarkOfRelays sends a few events to each broker. The workers check what has arrived.
func TestBenchmarkOfRelays(t *testing.T) {
	testplan.Subject(t, "tools/bench")
	if _, err := exec.LookPath("mvn"); err != nil {
		devstack.Missing(t, "mvn", err)
	}
	devstack.NeedMicromamba(t, "RabbitMQ")
	t.Setenv("LANTERNIST_REDIS_URL", redisstack.Keys(t).URL())
	var stdout, stderr bytes.Buffer
	args := append(strings.Fields("-only relays -changes 400 -rows 100 -json"), "-daemon", harness.Binary(t))
	if code := realMain(t.Context(), args, &stdout, &stderr); code != 0 {
		t.Fatalf("exit code %d\n%s", code, stderr.String())
	}
	var r result
	if err := json.Unmarshal(stdout.Bytes(), &r); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, l := range r.Lines {
		if got = append(got, l.Name); l.Raw != (len(l.OfRaw) == 0) || l.Rate <= 0 {
			t.Errorf("%s: rate %v, ratios %v", l.Name, l.Rate, l.OfRaw)
		}
	}
	want := "raw kafka relays 1, kafka relays 1, raw kafka relays 20, kafka relays 20, raw rabbitmq relays 1, rabbitmq relays 1, " +
		"raw rabbitmq relays 20, rabbitmq relays 20, raw nats relays 1, nats relays 1, raw nats relays 20, nats relays 20"
	if strings.Join(got, ", ") != want {
		t.Errorf("lines %s, want %s", got, want)
	}
}

// wantLines has the expected lines in their order, each with the limits that it is compared with.
var wantLines = []string{
	"receive, of receive",
	"raw redis SET", "raw redis script", "raw elasticsearch new", "raw elasticsearch replace",
	"raw COPY TO STDOUT", "load, of COPY",
	"load-redis, of SET, of script", "load-elasticsearch, of new, of replace",
	"journal, of receive",
	"redis, of receive, of SET, of script", "elasticsearch, of receive, of new, of replace",
	"views 1, of receive", "views 5, of receive, of one view",
	"raw create index", "many-views, of create",
	"postgres, of receive, of new, of replace", "load-postgres, of new, of replace",
	"raw postgres new", "raw postgres replace", "sink search postgres", "search postgres, of sink",
	"rows-plain-postgres", "rows-text-postgres, of plain", "load-plain-postgres", "load-text-postgres, of plain",
	"rows-plain-elasticsearch", "rows-text-elasticsearch, of plain", "load-plain-elasticsearch", "load-text-elasticsearch, of plain",
	"receive transaction", "transaction, of receive",
	"raw elasticsearch 500/s relay", "live elasticsearch 500/s, of relay",
	"raw postgres 500/s relay", "live postgres 500/s, of relay",
	"raw redis 500/s relay", "live redis 500/s, of relay", "live orders redis 500/s, of relay",
	"read without token", "read own write, idle, of without token", "read own write, busy, of without token",
	"start", "recovery, of start", "changes meanwhile",
	"limit get postgres", "query get postgres, of limit", "limit get redis", "query get redis, of limit",
	"limit get elasticsearch", "query get elasticsearch, of limit", "limit lookup", "query lookup, of limit",
	"sink search", "query search, of sink",
	"raw orders query", "orders compose, of SQL",
	"raw orders new", "raw orders replace", "orders load, of new, of replace",
	"orders item update", "orders customer update, of new, of replace", "orders items truncated, of new, of replace",
	"orders bulk in traffic, of new, of replace", "rebuild, of new, of replace", "rebuild item update, of no rebuild",
	"gap mirror load", "gap, of load",
	"sales inserts", "sales inserts, trigger, of no totals", "sales inserts, view, of no totals",
	"sales totals, trigger, of refresh", "sales totals, refresh, of trigger", "sales totals, view, of trigger, of refresh",
	"rows 100", "rows 1,000", "rows 10,000", "size 100", "size 1,000", "size 10,000", "size 100,000",
	"fan-out 1", "fan-out 10", "fan-out 100", "fan-out 1,000",
	"one more order 10", "one more order 100, of small shop", "one more order 1,000, of small shop", "one more order 10,000, of small shop",
	"token read", "renaming 200, sink, of idle", "renaming 200, mirror, of idle", "renaming 2,000, sink, of idle", "renaming 2,000, mirror, of idle",
	"raw append", "raw append latency", "emit steps, of append", "emit step latency, of append", "sql steps, of append",
	"sql step latency, of append", "http steps, of append", "http step latency, of append", "timer steps, of append",
}
