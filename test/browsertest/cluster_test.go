package browsertest

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/node"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
)

// startNode runs a node of a cluster with one view, and returns its address.
func (d *deployment) startNode(t *testing.T, name string) (address string, stop func()) {
	address = harness.Address(t)
	t.Setenv("URL", d.db.URL())
	t.Setenv("TOKEN", token)
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "notes.yaml"), []byte("view: notes\nfrom: notes\nfields: [id]\nsearch: {}\n"), 0o644))
	must(t, os.WriteFile(filepath.Join(dir, "lanternist.yaml"), fmt.Appendf(nil, `source: {url: "${URL}", slot: %s, tables: [public.notes]}
postgres: {url: "${URL}"}
journal: {url: "${URL}"}
cluster: {node: %s, timeout: 30s}
http: {listen: %q, token: "${TOKEN}", prefix: %s}
views: [notes.yaml]
`, d.db.Name(), name, address, prefix), 0o644))
	cfg, err := config.Load(filepath.Join(dir, "lanternist.yaml"))
	must(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	log := slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelError}))
	go func() { ended <- node.Serve(ctx, cfg, log, daemon.Options{Version: "1.0"}) }()
	stop = sync.OnceFunc(func() {
		cancel()
		must(t, <-ended)
	})
	t.Cleanup(stop)
	return address, stop
}

// seeNode waits until the row of a node has the texts.
func (u *user) seeNode(name string, texts ...string) {
	u.Helper()
	u.await(fmt.Sprintf(`[...document.querySelectorAll(".nodes tbody tr")].some((row) =>
		row.cells[0].textContent === %s && %s.every((text) => [...row.cells].some((cell) => cell.textContent.trim().match(text))))`,
		asJSON(name), asJSON(texts)))
}

// TestNodes watches a take-over at the node that takes over.
func TestNodes(t *testing.T) {
	program := findChromium(t)
	d := &deployment{db: devstack.Postgres(t)}
	d.db.Exec("CREATE TABLE notes (id int PRIMARY KEY)")
	u := &user{T: t, deployment: d}
	first, stopFirst := d.startNode(t, "a")
	d.startProxy(t, first)
	u.awaitAnswer("/v1/status", `"ready":true,"not_ready"`)
	second, _ := d.startNode(t, "b")
	d.startProxy(t, second)
	u.awaitAnswer("/v1/status", `"ready":true,"not_ready"`)

	u.browser = startChromium(t, program)
	defer u.finish()
	u.resize(1280, 800)
	u.signIn()
	u.seeNode("a", "^leader$", "^ready$", `^source \(term 1\), notes$`)
	u.seeNode("b", "^follower$", "^ready$", "^none$")
	stopFirst()
	u.seeNode("a", "^down$", "^none$")
	u.seeNode("b", "^leader$", "^source .*, notes$")
	u.see(".nodes .notice", "No other node is ready to take over")
	u.await(`!document.querySelector("[role=alert]")`)
	u.inspect("nodes")
	u.allowFailedRequests("Failed to load resource") // during the take-over
}
