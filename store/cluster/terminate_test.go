package cluster

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestNode(t *testing.T) {
	db, ctx := devstack.Postgres(t), t.Context()
	name := db.Name() + ":a"
	url := db.LoginWithRole()
	session := func(application string) *pgx.Conn {
		conn, err := pgx.Connect(ctx, url)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close(ctx) })
		if _, err := conn.Exec(ctx, `SELECT set_config('application_name', $1, false)`, application); err != nil {
			t.Fatal(err)
		}
		return conn
	}
	evicted, other := []*pgx.Conn{session(name), session(name + " views")}, session(name+"b")
	elsewhere, err := pgx.Connect(ctx, url+"&dbname="+devstack.Postgres(t).Name())
	if err != nil {
		t.Fatal(err)
	}
	defer elsewhere.Close(ctx)
	if _, err := elsewhere.Exec(ctx, `SELECT set_config('application_name', $1, false)`, name); err != nil {
		t.Fatal(err)
	}
	writer := session(name)
	if _, err := writer.Exec(ctx, `BEGIN; SELECT pg_current_xact_id()`); err != nil {
		t.Fatal(err)
	}
	devstack.Eventually(t, time.Minute, func() error {
		if err := TerminateSessions(ctx, secret.Fixed(url), name, StalledWriters); err != nil || writer.Ping(ctx) != nil {
			return err
		}
		return errors.New("the writer still answers")
	})
	if err := evicted[0].Ping(ctx); err != nil {
		t.Errorf("session that has not written: %v", err)
	}
	if err := TerminateSessions(ctx, secret.Fixed(url), name, AllSessions); err != nil {
		t.Fatal(err)
	}
	for _, conn := range evicted {
		devstack.Eventually(t, time.Minute, func() error {
			if conn.Ping(ctx) == nil {
				return errors.New("the session still answers")
			}
			return nil
		})
	}
	if err := elsewhere.Ping(ctx); err != nil {
		t.Errorf("session of the same name in another database: %v", err)
	}
	if err := other.Ping(ctx); err != nil {
		t.Errorf("session of another node: %v", err)
	}
}

func TestInvalidArguments(t *testing.T) {
	const url = "postgres://app:secret@127.0.0.1:port/shop"
	for _, name := range []string{"", "node"} {
		if err := TerminateSessions(t.Context(), secret.Fixed(url), name, AllSessions); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("name %q: %v", name, err)
		}
	}
}
