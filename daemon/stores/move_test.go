package stores

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/natstest"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func failsWith(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("got %v; want %q", err, want)
	}
}

// placed returns a configuration in a folder. url is its journal.url, or "".
func placed(t *testing.T, dir, url, more string) *config.Config {
	t.Helper()
	text := "source: {url: 'postgres://127.0.0.1/shop', tables: [public.*]}\nviews: [a]\njournal: {url: '${URL}'}\n" + more
	cfg, err := config.Parse(filepath.Join(dir, "lanternist.yaml"), []byte(text), func(string) (string, bool) { return url, true })
	must(t, err)
	return cfg
}

// runDaemon opens the stores as a daemon does, appends batches, and returns the journal's identity and last batch.
func runDaemon(t *testing.T, cfg *config.Config, batches int) (end string, err error) {
	t.Helper()
	ctx := t.Context()
	s, err := Open(ctx, cfg, Options{Parts: Keys | Log, Create: true})
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if err := s.Migrate(ctx); err != nil {
		return "", err
	}
	must(t, s.OpenJournal(ctx, func() uint64 { return 10 }))
	must(t, (&identity.Record{Journal: identity.Journal{ID: s.Journal.Identity()}}).Write(ctx, s.Control))
	for range batches {
		part := journal.Part{Complete: true,
			CommitLSN: s.Journal.Head().EndLSN + pglogrepl.LSN(1)}
		part.EndLSN = part.CommitLSN + 1
		_, err := s.Journal.Append(ctx, []journal.Part{part})
		must(t, err)
	}
	return fmt.Sprint(s.Journal.Identity(), " ", s.Journal.Head().Offset.Sequence()), nil
}

// TestMoveInterrupted interrupts a move at each step. Whenever the old place can still be used, it is changed.
func TestMoveInterrupted(t *testing.T) {
	dir := t.TempDir()
	old, cfg := placed(t, dir, "", ""), placed(t, dir, devstack.Postgres(t).URL(), "")
	end, err := runDaemon(t, old, 3)
	must(t, err)
	_, err = runDaemon(t, cfg, 0)
	failsWith(t, err, "run: lanternist journal move")

	for limit := 2; ; limit++ {
		ctx, cancel := context.WithCancel(t.Context())
		steps := 0
		moved, err := Move(ctx, cfg, MoveOptions{Progress: func(_ string, _, total int64) {
			if total == 0 {
				if steps++; steps == limit {
					cancel()
				}
			}
		}})
		cancel()
		if err == nil {
			if got := fmt.Sprint(moved.Journal, " ", moved.Last); got != end || moved.First != 10 || limit < 8 {
				t.Fatalf("moved %+v after %d steps; want %s", moved, limit, end)
			}
			break
		}
		failsWith(t, err, "can be repeated")
		_, err = runDaemon(t, cfg, 0)
		failsWith(t, err, "is not complete")
		_, err = OpenBackend(t.Context(), cfg, quiet)
		failsWith(t, err, "is not complete")
		if later, err := runDaemon(t, old, 1); err == nil {
			end = later
		}
	}
	_, err = runDaemon(t, old, 0)
	failsWith(t, err, "were moved to schema lanternist_state")
	if got, err := runDaemon(t, cfg, 0); err != nil || got != end {
		t.Fatalf("the new place ends with %s, %v; want %s", got, err, end)
	}
	if moved, err := Move(t.Context(), cfg, MoveOptions{}); err != nil || !moved.Already {
		t.Fatalf("repeated: %+v, %v", moved, err)
	}
}

func TestMoveBetweenServers(t *testing.T) {
	dir, nats := t.TempDir(), natstest.Start(t, 0).URL()
	folders, stream, tables := placed(t, dir, "", ""), placed(t, dir, nats, ""), placed(t, dir, devstack.Postgres(t).URL(), "")
	_, err := runDaemon(t, folders, 2)
	must(t, err)
	_, err = Move(t.Context(), stream, MoveOptions{})
	must(t, err)
	end, err := runDaemon(t, stream, 2)
	must(t, err)
	_, err = Move(t.Context(), tables, MoveOptions{From: stream})
	must(t, err)
	if got, err := runDaemon(t, tables, 0); err != nil || got != end {
		t.Fatalf("the new place ends with %s, %v; want %s", got, err, end)
	}
	_, err = runDaemon(t, stream, 0)
	failsWith(t, err, "were moved to")

	nodes := placed(t, dir, nats, "cluster: {node: a}")
	nodes.Journal.Stream = "nodes"
	_, err = Move(t.Context(), nodes, MoveOptions{From: tables})
	must(t, err)
	if got, err := runDaemon(t, nodes, 0); err != nil || got != end {
		t.Fatalf("the cluster's stream ends with %s, %v; want %s", got, err, end)
	}
	for _, cfg := range []*config.Config{tables, nodes} {
		s, err := Open(t.Context(), cfg, Options{Parts: Keys | Log, Create: true})
		must(t, err)
		must(t, s.ReplaceLog(t.Context(), "old"))
		must(t, s.OpenJournal(t.Context(), func() uint64 { return 100 }))
		if first := s.Journal.First(); first != 100 {
			t.Errorf("the new journal in %s begins with batch %d", JournalPlace(cfg), first)
		}
		must(t, s.Close())
	}
}

func TestMoveRefusals(t *testing.T) {
	ctx, dir, url := t.Context(), t.TempDir(), devstack.Postgres(t).URL()
	old, cfg := placed(t, dir, "", ""), placed(t, dir, url, "")
	_, err := Move(ctx, old, MoveOptions{})
	failsWith(t, err, "has no journal.url")
	_, err = Move(ctx, cfg, MoveOptions{})
	failsWith(t, err, "--from")
	_, err = runDaemon(t, old, 1)
	must(t, err)
	must(t, With(ctx, old, ControlOnly, func(*Stores) error {
		_, err := Move(ctx, cfg, MoveOptions{})
		failsWith(t, err, "the daemon is running")
		return nil
	}))
	_, err = runDaemon(t, placed(t, t.TempDir(), url, ""), 1)
	must(t, err)
	_, err = Move(ctx, cfg, MoveOptions{})
	failsWith(t, err, "is not empty")
}

func TestOneWriter(t *testing.T) {
	ctx, url := t.Context(), devstack.Postgres(t).URL()
	cfg, node := placed(t, t.TempDir(), url, ""), placed(t, t.TempDir(), url, "cluster: {node: b}")
	if _, err := Open(ctx, cfg, Options{}); !errors.Is(err, ErrNothingStored) || Exist(cfg) {
		t.Fatalf("before the first start: %v", err)
	}
	first, err := Open(ctx, cfg, Options{Create: true})
	must(t, err)
	defer first.Close()
	_, err = runDaemon(t, cfg, 0)
	failsWith(t, err, "add a cluster section")
	if err := Locked(ctx, cfg); !errors.Is(err, control.ErrLocked) {
		t.Errorf("Locked: %v", err)
	}
	must(t, With(ctx, node, ControlOnly, func(s *Stores) error {
		if err := s.Control.Put(ctx, "key", nil); !errors.Is(err, cluster.ErrNoDuty) {
			t.Errorf("write of a reader: %v", err)
		}
		failsWith(t, s.Migrate(ctx), "stop all nodes first")
		return nil
	}))
	must(t, first.Close())
	must(t, Locked(ctx, cfg))
	_, err = runDaemon(t, node, 1)
	must(t, err)
}
