package pgstate

import (
	"errors"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestRestoreEndsTheTermBeforeTheNextWrite(t *testing.T) {
	t.Parallel()
	ctx, server := t.Context(), devstack.PostgresServer(t, servers.PostgresOptions{})
	s, err := Open(ctx, Config{URL: server.URL(), Outlast: true}, quiet)
	check(t, err)
	defer s.Close()
	fence := take(t, s)
	_, err = s.Roster(ctx)
	check(t, err)
	kv := controlOf(s, fence)
	check(t, kv.Put(ctx, "key", []byte("restored")))
	if s.Restarted() {
		t.Error("the first server counts as a restart")
	}

	server.Restore(server.Copy(), false)
	if err := kv.Put(ctx, "key", []byte("remembered")); !errors.Is(err, cluster.ErrFenced) || !s.Restarted() {
		t.Errorf("a write of the earlier term: %v", err)
	}
	r, err := s.Roster(ctx)
	check(t, err)
	if got, want := r.Duty(cluster.Source), (cluster.Duty{Name: cluster.Source, Term: fence().Term + 1, Next: "a"}); got != want {
		t.Errorf("the duty is %+v, want %+v", got, want)
	}
	check(t, controlOf(s, take(t, s)).Put(ctx, "key", []byte("new")))
}

func TestCopyIsWrittenOnlyAfterItWasAccepted(t *testing.T) {
	t.Parallel()
	ctx, db := t.Context(), devstack.Postgres(t)
	s, err := Open(ctx, Config{URL: db.URL(), Outlast: true}, quiet)
	check(t, err)
	defer s.Close()
	term := take(t, s)().Term
	_, err = s.Roster(ctx)
	check(t, err)

	// As after a dump, the state has the same rows in tables with other numbers.
	db.Exec(`CREATE TABLE lanternist_state.copied AS TABLE lanternist_state.format; DROP TABLE lanternist_state.format;
		ALTER TABLE lanternist_state.copied RENAME TO format`,
		`SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()`)
	devstack.Eventually(t, time.Minute, func() error {
		if _, err := s.Roster(ctx); !errors.Is(err, ErrCopy) || s.RefusesCopy() == nil {
			return errors.Join(errors.New("the copy is not refused"), err)
		}
		return nil
	})
	command, err := Open(ctx, Config{URL: db.URL(), Existing: true}, quiet)
	check(t, err)
	defer command.Close()
	wantTerm := func(from *State, want uint64) {
		t.Helper()
		r, err := from.Roster(ctx)
		if got := r.Duty(cluster.Source).Term; err != nil || got != want {
			t.Errorf("the term is %d, want %d: %v", got, want, err)
		}
	}
	wantTerm(command, term)
	check(t, command.AcceptCopy(ctx))
	wantTerm(s, term+1)
	if s.RefusesCopy() != nil {
		t.Error("the accepted copy still counts as refused")
	}
}
