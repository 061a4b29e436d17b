package e2e

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// becomeCluster moves the state of the stored installation into Postgres and its archive into a bucket. It then adds a
// second node, which takes over. No view may be built again.
func (in *installation) becomeCluster(generations map[string]int) {
	t := in.t
	t.Helper()
	bucket, environment := in.uploadArchive()
	in.configure(in.configuration(), "file://data/archive", fmt.Sprintf("%q", bucket))
	in.configure(in.configuration(), "journal: {dir: data/journal,", "cluster: {node: \"${NODE}\"}\njournal: {url: \"${FROZEN_POSTGRES}\",")
	second := *in
	second.dir, second.base = t.TempDir(), "http://"+harness.Address(t)
	second.file = filepath.Join(second.dir, "lanternist.yaml")
	check(t, os.CopyFS(second.dir, os.DirFS(in.dir)))
	check(t, os.RemoveAll(filepath.Join(second.dir, "data")))
	binary := harness.Binary(t)
	c := &testCluster{installation: in}
	for i, own := range []*installation{in, &second} {
		name := string(rune('a' + i))
		own.environment = slices.Concat(own.environment, environment, []string{"NODE=" + name, "FROZEN_LISTEN=" + strings.TrimPrefix(own.base, "http://")})
		c.nodes = append(c.nodes, &node{pausable: &pausable{installation: own, binary: binary, holds: t.TempDir()}, name: name, owner: t})
	}
	check(t, c.nodes[0].succeeds("journal", "move"))
	c.start()
	c.leader().kill()
	survivor := c.leader()
	survivor.last.ready()
	in.database.Exec("UPDATE customers SET name = 'In a cluster' WHERE id = 2")
	a, err := survivor.readAfter("/v1/views/customers/2", in.position(), nil)
	if err != nil || !bytes.Contains(a.body, []byte("In a cluster")) {
		t.Errorf("node %s answers %d %s: %v", survivor.name, a.status, a.body, err)
	}
	survivor.last.reachAll()
	if now := survivor.status().generations(); !maps.Equal(now, generations) {
		t.Errorf("the generations are %v in the cluster, and were %v", now, generations)
	}
	survivor.stop()
}

// uploadArchive copies the archive's folder into a new bucket. It returns what startBucket returns.
func (in *installation) uploadArchive() (url string, environment []string) {
	in.t.Helper()
	url, environment, store := startBucket(in.t)
	archive := os.DirFS(filepath.Join(in.dir, "data", "archive"))
	check(in.t, fs.WalkDir(archive, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(archive, name)
		if err == nil {
			_, err = store.PutObject("archive", name, map[string]string{}, bytes.NewReader(content), int64(len(content)), nil)
		}
		return err
	}))
	return url, environment
}

// lastRelease is the commit of the last release without clusters.
const lastRelease = "5451cac"

// releaseBinary builds the daemon of a commit from the repository's history, unless the environment names it.
func releaseBinary(t *testing.T, commit string) string {
	t.Helper()
	if file := os.Getenv("LANTERNIST_E2E_RELEASE_" + commit); file != "" {
		return file
	}
	dir := t.TempDir()
	build := exec.Command("sh", "-ec", `git -C ../.. archive -o "$1/source.tar" "$2"; cd "$1"; tar -xf source.tar
		CGO_ENABLED=0 go build -trimpath -buildvcs=false -o lanternist ./cmd/lanternist`, "sh", dir, commit)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build release %s: %v\n%s", commit, err, out)
	}
	return filepath.Join(dir, "lanternist")
}

// clusterSettings matches the lines of a test cluster's configuration that lastRelease does not have with folders.
var clusterSettings = regexp.MustCompile(`(?m)^(journal|cluster):.*\n`)

// TestFaultClusterFromRelease runs the last release with folders. Its deployment then becomes a cluster, whose first
// node is killed.
func TestFaultClusterFromRelease(t *testing.T) {
	testplan.Subject(t, "cluster/versions")
	faults.Cause(t, faults.Fault{
		ID: "cluster-from-release", Area: "Process",
		Fault:   "A deployment of release " + lastRelease + " becomes a cluster, and its first node is killed",
		Promise: "Each view is built again at most once, and no event, message or process is lost.",
		Answer:  "`lanternist journal move`, then start the nodes",
	})
	t.Parallel()
	c := installJobs(t, clusterOptions{search: true})
	first := c.nodes[0]
	first.write("lanternist.yaml", clusterSettings.ReplaceAll(c.configurationFile(), nil))
	d := first.startBinary(releaseBinary(t, lastRelease))
	d.ready()
	c.database.Exec("INSERT INTO jobs VALUES (1, 1), (2, 2)")
	pullJobAtLast(t, first.api().Queue("work"), 1)
	c.wrongEffects(2)
	d.reachAll()
	before, events := first.status().generations(), first.eventIDs()
	d.stop()

	c.database.Exec("INSERT INTO jobs VALUES (3, 3)")
	c.writeFiles()
	check(t, first.succeeds("journal", "move"))
	c.start()
	upgraded := c.leader().awaitUpgrade()
	for name, number := range before {
		if upgraded[name] != number && upgraded[name] != number+1 {
			t.Errorf("%s has generation %d in the cluster, and had %d", name, upgraded[name], number)
		}
	}
	c.leader().kill()
	survivor := c.leader()
	c.database.Exec("UPDATE books SET shelf_id = 1 + shelf_id % 4")
	if now := c.reach(); !maps.Equal(now, upgraded) {
		t.Errorf("the generations are %v after the kill, and were %v", now, upgraded)
	}
	c.compare(booksTruth)
	if now := survivor.eventIDs(); len(now) <= len(events) || !slices.Equal(now[:len(events)], events) {
		t.Errorf("the events are %v in the cluster, and were %v", now, events)
	}
	pullJobAtLast(t, survivor.api().Queue("work"), 2)
	pullJobAtLast(t, survivor.api().Queue("work"), 3)
	if wrong := c.wrongEffects(3); wrong != "" {
		t.Errorf("wrong effects: %s", wrong)
	}
}
