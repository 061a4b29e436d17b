package e2e

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/test/embedtest"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestFaultVectorsKilled kills the daemon at each step of a pass, and changes the texts again while it is down.
func TestFaultVectorsKilled(t *testing.T) {
	testplan.Subject(t, "faults/kills")
	onBothEngines(t, func(t *testing.T, g *wares) {
		faults.Cause(t, faults.Fault{
			ID: "vectors-killed-" + filepath.Base(t.Name()), Area: "Process",
			Fault:   "The daemon is killed at each step of computing vectors for " + filepath.Base(t.Name()),
			Promise: "No document has the vector of an older text, and all get their vectors after the next start.",
			Answer:  "`lanternist run`",
		})
		n := g.nodes[0]
		d := n.startBinary(n.binary)
		d.ready()
		g.settle()
		rename := func(name, where string) {
			g.database.Exec("UPDATE goods SET name = '" + name + "' || id WHERE " + where)
		}
		killAt := func(place string) {
			killed := n.startBinary(n.binary, faultpoint.Variable+"="+g.projector+"/"+place)
			if code := killed.exit(readyWithin); code != -1 && code != 137 {
				t.Fatalf("at %s, the daemon exited with %d", place, code)
			}
		}
		for _, step := range []string{"listed", "embedded", "stored", "written"} {
			d.stop()
			rename(step, "true")
			killAt("vectors/" + step)
			rename("after"+step, "id % 2 = 0")
			d = n.startBinary(n.binary)
			d.ready()
			check(t, finds(g.installation, step+"10 label10", g.position(), false))
			g.settle()
			g.wantCurrent(1)
		}
		for _, place := range []string{"rebuild/embedding", "vectors/stored", "rebuild/embedding/done"} {
			d.stop()
			model := embedtest.Model + strings.ReplaceAll(place, "/", "-")
			g.options.more = fmt.Sprintf(waresSettings, g.embedder.URL(), model, waresDimensions)
			g.writeFiles()
			killAt(place)
			d = n.startBinary(n.binary)
			g.projectorStatus(func(s projectors.Status) bool {
				return s.State == projectors.StateRunning && s.Build == nil && s.Pending == "" && s.Vectors.Model == model
			})
			g.settle()
			g.wantCurrent(5)
		}
	})
}

// TestFaultEmbedderStopped reports the delay of tokens while the embedder works, hangs and fails.
func TestFaultEmbedderStopped(t *testing.T) {
	testplan.Subject(t, "faults/sinks")
	onBothEngines(t, func(t *testing.T, g *wares) {
		result := faults.Cause(t, faults.Fault{
			ID: "embedder-stopped-" + filepath.Base(t.Name()), Area: "Process",
			Fault:   "The embedder of a view in " + filepath.Base(t.Name()) + " hangs, and then fails",
			Promise: "Documents and tokens do not wait for it. All documents get their vectors when it works again.",
			Answer:  "Repair the embedder; `lanternist status` has its error",
		})
		g.nodes[0].start().ready()
		g.settle()
		working := g.tokenDelay("working")
		g.embedder.Hold()
		hanging := g.tokenDelay("hanging")
		g.embedder.Heal()
		g.embedder.Fail(http.StatusServiceUnavailable, "")
		failing := g.tokenDelay("failing")
		g.embedder.Heal()
		g.settle()
		g.wantCurrent(1)
		result.Notef("median delay of a token: %v while it works, %v while it hangs, %v while it fails", working, hanging, failing)
	})
}

// tokenDelay returns the median time from a commit that changes a text to the answer of a read with its token.
func (g *wares) tokenDelay(name string) time.Duration {
	var delays []time.Duration
	for i := range testplan.Size(50, 300) {
		token, err := g.commit(fmt.Sprintf("UPDATE goods SET name = '%s%d' WHERE id = %d", name, i, 1+i))
		check(g.t, err)
		began := time.Now()
		if a, err := g.readAfter(fmt.Sprint("/v1/views/good/", 1+i), token, fromSink); err != nil || a.status != http.StatusOK {
			g.t.Fatalf("read with a token: %v, %s", err, a.body)
		}
		delays = append(delays, time.Since(began))
	}
	return percentile(delays, 0.5)
}
