package node

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/shared"
)

func TestNodeTakesOnlyAppliedFiles(t *testing.T) {
	const settings = `source: {url: "postgres://source.invalid/shop", tables: [public.orders]}
journal: {url: "postgres://source.invalid/state"}
cluster: {node: a, address: "http://127.0.0.1:1"}
views: [view.yaml]
events:
  store: {url: "postgres://source.invalid/shop"}
  rules: [rules.yaml]
  folds: [folds.yaml]
  processes: [processes.yaml]
  contracts: {dir: types}
`
	dir := t.TempDir()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	write := func(text string, names ...string) {
		for _, name := range names {
			must(os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		}
	}
	load := func() *config.Config {
		cfg, err := config.Load(filepath.Join(dir, "lanternist.yaml"))
		must(err)
		return daemon.WithTexts(cfg)
	}
	digestOf := func(cfg *config.Config) shared.Digest {
		digest, err := shared.DigestOf(cfg)
		must(err)
		return digest
	}
	must(os.MkdirAll(filepath.Join(dir, "types", "order.paid"), 0o700))
	write(settings, "lanternist.yaml")
	write("# first", "rules.yaml", "folds.yaml", "processes.yaml")
	write(`{"type": "object"}`, "types/order.paid/v1.json")
	s := &settingsState{cfg: load()}
	s.digest, s.stored.Digest = digestOf(s.cfg), digestOf(s.cfg)
	control, err := callers.NewControl(s.cfg, daemon.Quiet)
	must(err)
	apply := func(section string) { s.stored.Digest[section] = digestOf(load())[section] }
	want := func(when string, matches bool) {
		t.Helper()
		s.readFiles(control)
		if (s.mismatch() == nil) != matches || digestOf(s.cfg).Sum() != s.digest.Sum() {
			t.Fatalf("%s: the mismatch is %v, and the texts differ from the node's digest in %v", when, s.mismatch(), digestOf(s.cfg).Differences(s.digest))
		}
	}

	write("# second", "rules.yaml", "folds.yaml", "processes.yaml")
	write(`{"type": "object", "title": "Paid"}`, "types/order.paid/v1.json")
	want("after edits", true)

	apply("events.folds")
	write("# third", "folds.yaml")
	want("with other folds than the applied ones", false)
	write("# second", "folds.yaml")
	write("no: [settings", "lanternist.yaml")
	want("with the applied folds", true)

	write(settings+"  consumers: {work: {queue: {}}}\n", "lanternist.yaml")
	apply("events.consumers.work")
	want("with the applied consumer", true)

	s.stored.Digest = digestOf(load())
	want("after another node has adopted all files", true)
}
