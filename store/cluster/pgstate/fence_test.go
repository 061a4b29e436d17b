package pgstate

import (
	"context"
	"errors"
	"testing"

	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/test/devstack"
)

// TestTakeOvers takes the duty from a writer that appends as fast as it can. The end that the new holder reads first
// must be the final one.
func TestTakeOvers(t *testing.T) {
	t.Parallel()
	ctx, url := t.Context(), devstack.Postgres(t).URL()
	old, next := open(t, url, ""), open(t, url, "")
	reader, fence := next.newLog(cluster.ReadOnly), take(t, next)
	var end uint64
	for round := range 500 {
		busy, ended := make(chan struct{}), make(chan error, 1)
		go func(l *Log, first uint64) {
			var err error
			for sequence := first; err == nil && sequence < first+20_000; sequence++ {
				if err = l.Append(ctx, sequence, []byte("entry")); sequence == first {
					close(busy)
				}
			}
			ended <- err
		}(old.newLog(fence), end+1)
		<-busy
		fence = take(t, next)
		_, seen, err := reader.Bounds(ctx)
		check(t, err)
		if err := <-ended; !errors.Is(err, cluster.ErrFenced) {
			t.Fatalf("round %d: the old holder ended with %v", round, err)
		}
		_, end, err = reader.Bounds(ctx)
		check(t, err)
		if end != seen {
			t.Fatalf("round %d: the new holder read end %d, and the old one then appended up to %d", round, seen, end)
		}
	}
}

func TestOldTermWritesNothing(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	s := open(t, devstack.Postgres(t).URL(), "")
	fence := take(t, s)
	l, kv := s.newLog(fence), controlOf(s, fence)
	fill(t, l, 1, 3)
	check(t, kv.Put(ctx, "kept", nil))
	take(t, s)
	for name, err := range map[string]error{
		"append": l.Append(ctx, 4, nil), "append to a new table": l.Append(ctx, 4, make([]byte, pieceBytes+1)),
		"trim": l.Trim(ctx, 3), "clear": l.Clear(ctx), "put": kv.Put(ctx, "new", nil), "delete": kv.Delete(ctx, "kept"),
	} {
		if !errors.Is(err, cluster.ErrFenced) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if first, last, err := l.Bounds(ctx); first != 1 || last != 3 || err != nil {
		t.Errorf("bounds %d-%d, %v", first, last, err)
	}
}

// TestSwapEndsStoppedHolder stops a holder after it has checked its term, and before it commits.
func TestSwapEndsStoppedHolder(t *testing.T) {
	t.Parallel()
	ctx, url := t.Context(), devstack.Postgres(t).LoginWithRole()
	old, next := open(t, url, ""), open(t, url, "")
	fence := take(t, old)
	stopped, resume, ended := make(chan struct{}), make(chan struct{}), make(chan error, 1)
	go func() {
		ended <- old.once(ctx, old.writers[0], dutyTimeout, func(ctx context.Context, conn *connection) error {
			return old.newLog(fence).fenced(ctx, conn, fence(), func() error {
				_, err := conn.Exec(ctx, old.sql.in(`SET idle_in_transaction_session_timeout = 0; INSERT INTO @.control VALUES ('late', '')`))
				close(stopped)
				<-resume
				return err
			})
		})
	}()
	<-stopped
	func() {
		defer close(resume)
		take(t, next)
	}()
	failure := <-ended
	if _, found, err := controlOf(next, cluster.ReadOnly).Get(ctx, "late"); found || err != nil || failure == nil {
		t.Fatalf("the stopped write ended with %v; stored: %v, %v", failure, found, err)
	}
}
