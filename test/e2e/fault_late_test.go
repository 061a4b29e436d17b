package e2e

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/natstest"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestFaultLateOldWrite pauses a daemon that has a write to send, and replaces it. Meanwhile the document is deleted
// and its shard restarts, so Elasticsearch no longer remembers the deletion. Then the first daemon continues.
func TestFaultLateOldWrite(t *testing.T) {
	testplan.Subject(t, "faults/sinks")
	t.Parallel()
	result := faults.Cause(t, faults.Fault{
		ID: "late-old-write", Area: "Sinks",
		Fault:   "A daemon that was replaced while it was paused wakes up with an old write to make, the document was deleted meanwhile, and the shard has restarted",
		Promise: "The document does not come back: Elasticsearch refuses the term of the first daemon, which then stops.",
		Answer:  "nothing: stop the first for good, `systemctl disable --now lanternist` on its machine",
	})
	server := devstack.PostgresServer(t, servers.PostgresOptions{Settings: map[string]string{"wal_sender_timeout": senderTimeout.String()}})
	database := server.Database()
	database.Exec(ledgerTable, "INSERT INTO ledger VALUES (1, 1, 'first'), (2, 1, 'stays')")
	cluster := devstack.Elasticsearch(t)
	source, proxy := proxyTo(t, database.URL()), proxyTo(t, cluster.URL())
	in := install(t, options{
		database: database, source: throughProxy(t, database.URL(), source),
		nats: natstest.Start(t, 8<<20).URL(), toSearch: throughProxy(t, cluster.URL(), proxy),
		tables: []string{"public.ledger"},
		views:  map[string][]byte{"ledger": []byte(ledgerView)},
	})
	first := in.start()
	first.ready()

	// The first daemon has a document to write, but cannot reach Elasticsearch. Then it is paused.
	if err := proxy.Refuse(); err != nil {
		t.Fatal(err)
	}
	database.Exec("UPDATE ledger SET serial = 2, body = 'late' WHERE id = 1")
	first.reachIn("/v1/views/ledger/none", in.position())
	if !first.AwaitLog(readyWithin, "msg=retrying projector=ledger.search") { // so that it is between two attempts
		t.Fatalf("the first daemon has not tried to write:\n%s", first.Tail(20))
	}
	first.signal(syscall.SIGSTOP)
	if err := source.Refuse(); err != nil { // so that the slot does not stop it either
		t.Fatal(err)
	}

	elsewhere := in.elsewhere()
	elsewhere.environment = append(slices.Clone(in.environment), "DATABASE_URL="+database.URL())
	elsewhere.replace(proxy.Address(), strings.TrimPrefix(cluster.URL(), "http://"))
	second := elsewhere.start()
	second.ready()
	second.reach()
	if docs := elsewhere.searchDocuments("ledger"); !strings.Contains(string(docs["1"]), "late") {
		t.Fatalf("the document is %s", docs["1"])
	}
	database.Exec("DELETE FROM ledger WHERE id = 1")
	second.reach()
	elsewhere.forget()

	if err := proxy.Heal(); err != nil {
		t.Fatal(err)
	}
	woke := time.Now()
	first.signal(syscall.SIGCONT)
	if !first.AwaitLog(readyWithin, "another process has taken this one's place") {
		t.Errorf("the first daemon goes on writing:\n%s", first.Tail(20))
	}
	result.Notef("refused %v after it woke", time.Since(woke).Round(time.Millisecond))
	if docs := elsewhere.searchDocuments("ledger"); docs["1"] != nil || docs["2"] == nil {
		t.Errorf("the deleted document is %s, the other %s", docs["1"], docs["2"])
	}
	database.Exec("UPDATE ledger SET serial = 2 WHERE id = 2") // the second daemon may still retry after the shard's restart
	second.reach()
	if n := elsewhere.compare(func(string) string { return ledgerTruth }); n == 0 {
		t.Error("nothing was compared")
	}
	first.Kill()
	second.nothingParked()
	second.stop()
}

// replace replaces a text in the configuration.
func (in *installation) replace(text, by string) {
	in.t.Helper()
	content := in.configuration()
	if !strings.Contains(content, text) {
		in.t.Fatalf("%s is not in %s", text, content)
	}
	in.write(filepath.Base(in.file), []byte(strings.ReplaceAll(content, text, by)))
}

// forget restarts the shard of the ledger. Elasticsearch then no longer remembers deletions, and accepts an older write
// after a deletion.
func (in *installation) forget() {
	in.t.Helper()
	index := in.searchPrefix + "ledger-g1"
	document := in.search + "/" + index + "/_doc/probe?version_type=external&version="
	in.elasticsearch(http.MethodPut, document+"5", map[string]any{"id": -1}, nil)
	in.elasticsearch(http.MethodDelete, document+"6", nil, nil)
	var shards []struct {
		Node string `json:"node"`
	}
	in.elasticsearch(http.MethodGet, in.search+"/_cat/shards/"+index+"?h=node&format=json", nil, &shards)
	if len(shards) == 0 {
		in.t.Fatalf("%s has no shards", index)
	}
	// A shard replays the operations since its last safe commit, and then still knows the deletion.
	devstack.Eventually(in.t, readyWithin, func() error {
		in.elasticsearch(http.MethodPost, in.search+"/"+index+"/_flush?force=true", nil, nil)
		in.elasticsearch(http.MethodPost, in.search+"/_cluster/reroute", map[string]any{"commands": []any{map[string]any{
			"cancel": map[string]any{"index": index, "shard": 0, "node": shards[0].Node, "allow_primary": true},
		}}}, nil)
		res, err := client.Post(document+"4", "application/json", strings.NewReader(`{"id": -1}`))
		if err != nil {
			return err
		}
		defer res.Body.Close()
		if res.StatusCode != http.StatusCreated {
			return fmt.Errorf("an older write got %s", res.Status)
		}
		return nil
	})
	in.elasticsearch(http.MethodDelete, document+"7", nil, nil)
}
