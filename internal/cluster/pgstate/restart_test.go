package pgstate

import (
	"errors"
	"testing"

	"github.com/lanternist/lanternist/internal/cluster"
	"github.com/lanternist/lanternist/internal/testing/devstack"
)

func TestRestoreEndsTheTermBeforeTheNextWrite(t *testing.T) {
	t.Parallel()
	ctx, server := t.Context(), devstack.PostgresServer(t, devstack.PostgresOptions{})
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
