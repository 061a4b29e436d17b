package e2e

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestRemove: `lanternist remove` leaves nothing of an installation, and keeps what others have under the same
// prefixes.
func TestRemove(t *testing.T) {
	t.Parallel()
	w := newWard(t, options{more: "events: {audit: {}, store: {}}\n"})
	if _, err := migrations.Apply(t.Context(), w.database.Conn(t.Context())); err != nil {
		t.Fatal(err)
	}
	w.begin()
	w.removal(1, "the daemon of this deployment is running")
	w.d.stop()
	lines := strings.Split(strings.TrimSpace(w.d.Log()), "\n")
	w.says("the last line of the log", lines[len(lines)-1], w.slot, "lanternist remove")

	w.neighbour()
	before := w.holdings()
	w.removal(0, "replication slot "+w.slot, "--dry-run")
	w.removal(2, "add --yes")
	if after := w.holdings(); after != before {
		t.Errorf("removed without consent:\n%s\nbefore:\n%s", after, before)
	}

	// If a service is down, the rest is removed, and the next run finishes.
	text := w.configuration()
	w.write("lanternist.yaml", []byte(strings.Replace(text, w.search, "http://127.0.0.1:1", 1)))
	w.removal(1, "Elasticsearch", "--yes")
	if w.slots() != "" {
		t.Error("the slot is left although Postgres answered")
	}
	w.write("lanternist.yaml", []byte(text))
	for range 2 { // the second time there is nothing left
		w.removal(0, `what is listed under "Kept"`, "--yes")
	}
	w.onlyNeighbour()
	if left, err := os.ReadDir(w.data("")); err != nil || len(left) > 0 {
		t.Errorf("left on disk: %v, %v", left, err)
	}
}

// Without its folders, the configuration is enough to find the rest. A publication that Lanternist did not create is
// kept.
func TestRemoveWithoutFolders(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	t.Parallel()
	w := newWard(t, options{})
	w.database.Exec(fmt.Sprintf("CREATE PUBLICATION %s FOR TABLE parcels WITH (publish_via_partition_root)", w.slot))
	w.begin()
	w.d.stop()
	w.neighbour()
	if err := os.RemoveAll(w.data("")); err != nil {
		t.Fatal(err)
	}
	w.removal(0, "DROP PUBLICATION", "--yes")
	if has := w.holdings(); !strings.Contains(has, "publication "+w.slot) {
		t.Errorf("the publication of others is gone:\n%s", has)
	}
	w.database.Exec("DROP PUBLICATION " + w.slot)
	w.onlyNeighbour()
}

// No slot is created by a daemon that cannot use its port or has a wrong view, or by a rebuild before any daemon has
// run.
func TestNothingIsLeftWhereNothingRuns(t *testing.T) {
	testplan.Subject(t, "tools/commands")
	t.Parallel()
	w := newWard(t, options{})
	listener, err := net.Listen("tcp", strings.TrimPrefix(w.base, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	d := w.start()
	if code := d.exit(readyWithin); code != 1 {
		t.Errorf("the daemon exits with %d, want 1", code)
	}
	w.says("run", d.Log(), "address already in use", "http.listen")
	if err := listener.Close(); err != nil {
		t.Fatal(err)
	}
	w.write("views/typo.yaml", []byte("view: typo\nfrom: public.parcels\nfields: {id: , sate: }\ncache:\n"))
	if code, _, stderr := w.run("run"); code != 2 || !strings.Contains(stderr, `did you mean "state"`) {
		t.Errorf("a first start with a wrong view exits with %d: %s", code, stderr)
	}
	if err := os.Remove(filepath.Join(w.dir, "views", "typo.yaml")); err != nil {
		t.Fatal(err)
	}
	if code, _, stderr := w.run("rebuild", "parcels"); code == 0 || !strings.Contains(stderr, "lanternist run") {
		t.Errorf("a rebuild where nothing has run exits with %d: %s", code, stderr)
	}
	if slots := w.slots(); slots != "" {
		t.Errorf("slots are left: %s", slots)
	}
}

// removal runs the command, which must exit with a code and print a text.
func (w *smallInstallation) removal(code int, says string, flags ...string) {
	w.t.Helper()
	exit, stdout, stderr := w.run(append([]string{"remove"}, flags...)...)
	if exit != code || !strings.Contains(stdout+stderr, says) {
		w.t.Fatalf("remove %v exits with %d, want %d and %q:\n%s%s", flags, exit, code, says, stdout, stderr)
	}
}

// neighbour creates what another deployment has under the same prefixes.
func (w *smallInstallation) neighbour() {
	w.t.Helper()
	w.raw(http.MethodPut, "/"+w.searchPrefix+"neighbour-g1", map[string]any{
		"aliases": map[string]any{w.searchPrefix + "neighbour": map[string]any{}},
		"mappings": map[string]any{"_meta": map[string]any{"lanternist": map[string]any{
			"format": 1, "view": "neighbour", "number": 1, "hash": "h", "epoch": "1-1", "deployment": "1/shop/other",
		}}},
	})
	key := w.cachePrefix + "{neighbour}:"
	err := w.redis().HSet(w.t.Context(), key+"generations", "1", `{"format":1,"identity":"i","hash":"h","epoch":"1-1","deployment":"1/shop/other"}`).Err()
	if err == nil {
		err = w.redis().MSet(w.t.Context(), key+"live", "1:i", key+"g1:identity", "i").Err()
	}
	if err != nil {
		w.t.Fatal(err)
	}
}

// onlyNeighbour checks that only the other deployment's data is left, with the index of terms that it may use.
func (w *smallInstallation) onlyNeighbour() {
	w.t.Helper()
	key := w.cachePrefix + "{neighbour}:"
	want := strings.Join([]string{"index " + w.searchPrefix + "cluster.terms", "index " + w.searchPrefix + "neighbour-g1", "key " + key + "g1:identity", "key " + key + "generations", "key " + key + "live", ""}, "\n")
	if has := w.holdings(); has != want {
		w.t.Errorf("there are:\n%s\nwant:\n%s", has, want)
	}
}

// holdings lists what exists in the source and under the installation's prefixes, one thing per line.
func (w *smallInstallation) holdings() string {
	w.t.Helper()
	conn := w.database.Conn(w.t.Context())
	defer conn.Close(context.WithoutCancel(w.t.Context()))
	var text string
	if err := conn.QueryRow(w.t.Context(), `
		SELECT coalesce(string_agg(what, E'\n' ORDER BY what) || E'\n', '') FROM (
		  SELECT 'slot ' || slot_name AS what FROM pg_replication_slots WHERE database = current_database() AND NOT temporary
		  UNION ALL SELECT 'publication ' || pubname FROM pg_publication
		  UNION ALL SELECT 'schema ' || nspname FROM pg_namespace WHERE nspname = 'lanternist') t`).Scan(&text); err != nil {
		w.t.Fatal(err)
	}
	var indices []struct{ Index string }
	w.elasticsearch(http.MethodGet, w.search+"/_cat/indices/"+w.searchPrefix+"*?format=json&s=index&expand_wildcards=all", nil, &indices)
	for _, i := range indices {
		text += "index " + i.Index + "\n"
	}
	keys, err := w.redis().Keys(w.t.Context(), w.cachePrefix+"*").Result()
	if err != nil {
		w.t.Fatal(err)
	}
	slices.Sort(keys)
	for _, key := range keys {
		text += "key " + key + "\n"
	}
	return text
}
