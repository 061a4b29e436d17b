package erasure

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/store/privacy"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// openParts returns empty stores. forgets counts the calls of RoleParts.Forget.
func openParts(t *testing.T) (p RoleParts, forgets *int) {
	t.Helper()
	kv, err := control.OpenPebble(t.TempDir(), quiet)
	must(t, err)
	t.Cleanup(func() { must(t, kv.Close()) })
	log, err := segments.Open(t.TempDir(), segments.Config{}, quiet)
	must(t, err)
	j, err := journal.Open(t.Context(), log, noSchemas{}, journal.Config{}, quiet)
	must(t, err)
	t.Cleanup(func() { must(t, j.Close()) })
	dir, forgets := t.TempDir(), new(int)
	m, err := mirror.Open(mirror.Config{Dir: dir, CacheSize: 1 << 20, Erasable: true}, noSchemas{}, quiet)
	must(t, err)
	t.Cleanup(func() { must(t, m.Close()) })
	return RoleParts{
		Control: kv, Journal: j, Mirror: m, MirrorDir: dir, Personal: func(uint32) bool { return true },
		Forget: func(context.Context) error { *forgets++; return nil },
	}, forgets
}

type noSchemas struct{}

func (noSchemas) Schema(uint32) (*row.Schema, bool) { return nil, false }

func openRole(t *testing.T, name string, roster *cluster.Roster, p RoleParts) *Role {
	t.Helper()
	r, err := NewNode(name, func() cluster.Roster { return *roster }, quiet).Open(t.Context(), p)
	must(t, err)
	return r
}

func heartbeat(r *Role) cluster.Node {
	n := cluster.Node{Name: r.node.name, Ready: true, Alive: true}
	r.node.Report(&n)
	return n
}

func TestMissedErasuresAreRepeatedOnce(t *testing.T) {
	ctx, roster := t.Context(), &cluster.Roster{}
	a, leaderForgets := openParts(t)
	b, forgets := openParts(t)
	b.Control, b.Journal = a.Control, a.Journal
	leader := openRole(t, "a", roster, a).Lead()
	must(t, jsonrecord.Write(ctx, a.Control, keyNodes, knownNodes{Format: format, Seen: map[string]time.Time{"b": time.Now()}}))
	roster.Nodes = []cluster.Node{heartbeat(leader.Role)}
	for range 2 {
		must(t, leader.Announce(ctx))
		must(t, leader.check(ctx))
		found, err := leader.Erase(ctx, privacy.Subject{})
		must(t, err)
		if text := fmt.Sprint(found); !strings.Contains(text, "{mirrors 1}") || len(found.Left) != 1 || !strings.Contains(text, "node b is down") {
			t.Errorf("the report is %s", text)
		}
	}
	if *leaderForgets != 0 || heartbeat(leader.Role).Erased != 2 {
		t.Errorf("the leader has repeated its own erasures %d times, and reports %+v", *leaderForgets, heartbeat(leader.Role))
	}

	returned := openRole(t, "b", roster, b)
	behind, cancel := context.WithCancel(ctx)
	cancel()
	var last announcement
	must(t, load(ctx, a.Control, keyLast, &last))
	if err := returned.repeat(behind, last); err == nil || *forgets != 0 || heartbeat(returned).Ready || !returned.node.HoldsBack() {
		t.Fatalf("with a mirror from before the erasure: %v, %+v", err, heartbeat(returned))
	}
	must(t, b.Mirror.Begin().Commit(a.Journal.Head().Offset, 0, true))
	must(t, returned.check(ctx))
	for _, r := range []*Role{returned, openRole(t, "b", roster, b)} {
		must(t, r.check(ctx))
		if beat := heartbeat(r); !beat.Ready || beat.Erased != 2 || r.node.HoldsBack() || *forgets != 1 {
			t.Errorf("after %d repetitions: %+v", *forgets, beat)
		}
	}

	for _, content := range []string{`{"format":1,"num`, `{"format":1,"number":3}`, `{"format":1,"number":2,"journal":"another"}`} {
		must(t, os.WriteFile(filepath.Join(b.MirrorDir, confirmedFile), []byte(content), 0o600))
		if !openRole(t, "b", roster, b).node.HoldsBack() {
			t.Errorf("%s counts as a confirmation", content)
		}
	}
	must(t, a.Control.Put(ctx, keyLast, []byte(`{"format":2,"number":"x"}`)))
	if err := returned.check(ctx); err == nil || !strings.Contains(err.Error(), "format 2") {
		t.Errorf("a newer format: %v", err)
	}
}

func TestKnownNodesAreLimited(t *testing.T) {
	now := time.Now()
	known := knownNodes{Seen: map[string]time.Time{"old": now.Add(-knownFor - time.Hour), "live": now.Add(-knownFor - time.Hour)}}
	roster := cluster.Roster{Nodes: []cluster.Node{{Name: "live"}, {Name: "command", Alone: true}}}
	if !known.update(roster, now) || len(known.Seen) != 1 || known.update(roster, now.Add(time.Hour)) {
		t.Errorf("known are %v", known.Seen)
	}
	for i := range 2 * knownNodesMax {
		known.Seen[fmt.Sprint(i)] = now.Add(-time.Duration(i) * time.Minute)
	}
	if known.update(roster, now); len(known.Seen) != knownNodesMax || known.Seen["0"].IsZero() || known.Seen["live"].IsZero() {
		t.Errorf("%d nodes are known", len(known.Seen))
	}
}
