package pgstate

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
)

// TestSessionOfFormerUserIsAwaited has two users with one default role. Each can end only its own sessions.
func TestSessionOfFormerUserIsAwaited(t *testing.T) {
	t.Parallel()
	db := devstack.Postgres(t)
	former := db.LoginWithRole()
	db.Exec(strings.ReplaceAll(`CREATE ROLE @_b LOGIN PASSWORD 'first' IN ROLE @_owner; ALTER ROLE @_b SET role = @_owner`, "@", db.Name()))
	connect := func(url string) *connection {
		c, err := open(t, url, "").connect(t.Context())
		check(t, err)
		t.Cleanup(c.close)
		return c
	}
	next := strings.Replace(former, ":first@", "_b:first@", 1)
	old, waiting := connect(former), connect(next)
	limited, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if err := endSession(limited, waiting, old.session); err == nil || !errors.Is(limited.Err(), context.DeadlineExceeded) {
		t.Fatalf("a session that can still commit was not awaited: %v", err)
	}
	check(t, endSession(t.Context(), connect(former), old.session))
	if old.Ping(t.Context()) == nil {
		t.Error("the session has not ended")
	}
	check(t, endSession(t.Context(), connect(next), old.session))
}
