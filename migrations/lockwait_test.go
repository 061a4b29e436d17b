package migrations_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/test/devstack"
)

// The application's statements queue behind one that waits for a lock.
func TestLockWaitsAreLimited(t *testing.T) {
	for name, change := range map[string]func(context.Context, *pgx.Conn) error{
		"apply": func(ctx context.Context, conn *pgx.Conn) error {
			_, err := migrations.Apply(ctx, conn)
			return err
		},
		"event types": func(ctx context.Context, conn *pgx.Conn) error {
			_, err := migrations.SetEventTypes(ctx, conn, []string{"cart.opened"})
			return err
		},
		"remove": migrations.Remove,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db := devstack.Postgres(t)
			conn := db.Conn(t.Context())
			if _, err := migrations.Apply(t.Context(), conn); err != nil {
				t.Fatal(err)
			}
			db.Exec(`DELETE FROM lanternist.migrations WHERE number = 3`)
			if _, err := db.Conn(t.Context()).Exec(t.Context(), `BEGIN; LOCK TABLE lanternist.events IN ROW EXCLUSIVE MODE`); err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()
			if err := change(ctx, conn); err == nil || !strings.Contains(err.Error(), "try again when it has ended") {
				t.Errorf("got %v", err)
			}
		})
	}
}
