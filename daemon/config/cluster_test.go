package config

import (
	"strings"
	"testing"
)

const inPostgres = "journal: {url: 'postgres://127.0.0.1/state'}\n"

func parseMinimal(text string) (*Config, error) {
	return Parse("l.yaml", []byte(minimal+text+"\n"), lookup(map[string]string{"DATABASE_URL": "postgres://127.0.0.1/db", "TOKEN": "t0ken"}))
}

func TestJournalInPostgres(t *testing.T) {
	c, err := parseMinimal("journal: {url: 'postgresql://127.0.0.1/state'}")
	if err != nil {
		t.Fatal(err)
	}
	if j := c.Journal; !j.InPostgres() || j.OnNATS() || j.Schema != "lanternist_state" || j.Retention.Size != 5<<30 || j.Dir != "" || j.Stream != "" {
		t.Errorf("read as %+v", j)
	}
}

func TestNodeAddress(t *testing.T) {
	for h, want := range map[*HTTP]string{
		{Listen: "127.0.0.1:8080"}:            "http://127.0.0.1:8080",
		{Listen: "0.0.0.0:80"}:                "http://machine:80",
		{Listen: ":443", TLSCert: "cert.pem"}: "https://machine:443",
		{Listen: "[::1]:80"}:                  "http://[::1]:80",
		{Listen: "127.0.0.1:0"}:               "",
	} {
		if got := listenAddress(*h, "machine"); got != want {
			t.Errorf("%s: %q, want %q", h.Listen, got, want)
		}
	}
	c, err := parseMinimal("journal: {url: 'nats://a.example:4222,nats://b.example:4222'}\ncluster: {node: a, address: 'http://127.0.0.1:8080/'}")
	if err != nil || c.Cluster.Address != "http://127.0.0.1:8080" || c.Cluster.Timeout.String() != "2.5s" {
		t.Errorf("read as %+v, %v", c.Cluster, err)
	}
}

func TestJournalAndClusterProblems(t *testing.T) {
	for text, want := range map[string]string{
		"journal: {retention: {size: 1KB}}":                                         "want at least 1MiB",
		"journal: {stream_size: 1GiB}":                                              "applies only to a journal on NATS",
		"journal: {url: 'nats://a', stream_size: 1MiB}":                             "want at least 3MiB",
		"journal: {url: 'nats://a', stream_size: 3GiB, retention: {size: 2GiB}}":    "want at most 1GiB",
		"journal: {schema: state}":                                                  "journal.schema applies only to a journal in Postgres",
		"journal: {url: 'host=db dbname=state'}":                                    "journal.url must be a URL",
		"journal: {url: 'postgres://db/state', stream: s}":                          "journal.stream applies only to a journal on NATS",
		"journal: {url: 'postgres://db/state', replicas: 3}":                        "journal.replicas applies only to a journal on NATS",
		"journal: {url: 'postgres://db/state', schema: public}":                     "a schema of its own",
		inPostgres + "postgres: {url: '${DATABASE_URL}', schema: lanternist_state}": "are both",
		"cluster: {node: a}":                                                        "cluster needs a journal that all nodes share",
		inPostgres + "cluster:":                                                     "write cluster: {}",
		inPostgres + "cluster: {node: a}\narchive: {url: 'file://data/archive'}":    "archive.url is a folder",
		inPostgres + "cluster: {node: 'a b'}":                                       `cluster.node is "a b"`,
		inPostgres + "cluster: {node: a, timeout: 10ms}":                            "between 500ms and 5m",
		inPostgres + "cluster: {node: a, views: {orders: ''}}":                      "cluster.views.orders is",
		inPostgres + "cluster: {node: a, address: 'a:8080'}":                        "cluster.address must be http://",
		inPostgres + "cluster: {node: a, address: 'http://me:t0ken@a'}":             "without user",
		inPostgres + "cluster: {node: a, address: 'http://0.0.0.0:1'}":              "no other node can connect",
		inPostgres + "cluster: {node: a}\nhttp: {listen: '127.0.0.1:0'}":            "cluster.address is missing",
		"journal: {url: 'postgres://db.example/state'}\ncluster: {node: a}":         "nodes on other machines cannot reach",
	} {
		_, err := parseMinimal(text)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") || strings.Contains(err.Error(), "t0ken") {
			t.Errorf("%s: want only %q, got:\n%v", text, want, err)
		}
	}
}

func TestStateIsNeverCaptured(t *testing.T) {
	for schema, refused := range map[string]bool{"lanternist_state": false, "state": true} {
		text := "source: {url: 'postgres://db/shop', tables: ['*.*']}\nviews: [a]\njournal: {url: 'postgres://db/shop', schema: " + schema + "}\n"
		if _, err := Parse("l.yaml", []byte(text), lookup(nil)); (err != nil) != refused {
			t.Errorf("schema %s: %v", schema, err)
		}
	}
}
