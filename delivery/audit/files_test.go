package audit

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestFaultErasedEventsStayInFiles(t *testing.T) {
	testplan.Subject(t, "faults/sinks")
	r := faults.Cause(t, faults.Fault{
		ID: "erased-events-stay-in-files", Area: "Sinks",
		Fault:   "A person is erased whose events are in the audit index: Elasticsearch keeps documents in its files that were replaced",
		Promise: "Searches find nothing of the person at once, and no file of Elasticsearch has it a minute or two later. What is said of others stays.",
		Answer:  "nothing: the daemon has the files written anew",
	})
	w := newWorld(t, Config{})
	const hers, his = "ann-secret", "bob-secret"
	w.commit("2026-11-01T00:00:00Z", insert(customers, 42, "DE", hers), insert(customers, 43, "DE", his))
	w.run()
	must(t, w.Client.Do(t.Context(), http.MethodPost, "/"+w.pattern()+"/_flush", nil, nil, nil))
	if !w.filed(hers) || !w.filed(his) {
		t.Fatal("the files do not have what was written")
	}
	w.forget(ann)
	if _, err := w.Erase(t.Context(), ann); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	w.expungeEvery = time.Second
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- w.Run(ctx, quiet) }()
	devstack.Eventually(t, 5*time.Minute, func() error {
		if w.filed(hers) {
			return errors.New("the files still have what was erased")
		}
		return nil
	})
	r.Recovery = time.Since(began)
	stop()
	<-ended
	if !w.filed(his) {
		t.Error("what is said of others is gone, too")
	}
}

// filed reports whether a text is in Elasticsearch's files.
func (w *world) filed(text string) bool {
	w.t.Helper()
	var nodes struct {
		Nodes map[string]struct {
			Settings struct{ Path struct{ Data any } }
		}
	}
	must(w.t, json.Unmarshal([]byte(w.raw(http.MethodGet, "/_nodes/settings", nil)), &nodes))
	var indices map[string]struct {
		Settings struct{ Index struct{ UUID string } }
	}
	must(w.t, json.Unmarshal([]byte(w.raw(http.MethodGet, "/"+w.pattern()+"/_settings", nil)), &indices))
	files := 0
	for _, node := range nodes.Nodes {
		data := fmt.Sprint(node.Settings.Path.Data)
		for _, index := range indices {
			dir := filepath.Join(data, "indices", index.Settings.Index.UUID)
			err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
				if err != nil || d.IsDir() {
					return ignoreGone(err)
				}
				content, err := os.ReadFile(path)
				if err != nil {
					return ignoreGone(err)
				}
				files++
				if bytes.Contains(content, []byte(text)) {
					return errFiled
				}
				return nil
			})
			if errors.Is(err, errFiled) {
				return true
			}
			must(w.t, err)
		}
	}
	if files == 0 {
		w.t.Fatal("Elasticsearch has no files")
	}
	return false
}

var errFiled = errors.New("it is there")

// ignoreGone returns nil for a file that was removed during the search.
func ignoreGone(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
