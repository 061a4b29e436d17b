package pgconnect

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestOnlyAFrozenHostIsAbandoned(t *testing.T) {
	testplan.Subject(t, "source/capture")
	t.Parallel()
	db := devstack.Postgres(t)
	first, url := faultproxy.ForURL(t, db.URL())
	second, _ := faultproxy.ForURL(t, db.URL())
	c := parsed(t, secret.Fixed(strings.Replace(url, first.Address(), first.Address()+","+second.Address(), 1)))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	conn, err := c.Connect(ctx)
	must(t, err)
	defer conn.Close(ctx)

	holder, answered := db.Conn(ctx), make(chan error, 1)
	_, err = holder.Exec(ctx, `SELECT pg_advisory_lock(1)`)
	must(t, err)
	go func() {
		_, err := conn.Exec(ctx, `SELECT pg_advisory_lock(1)`)
		answered <- err
	}()
	devstack.Eventually(t, time.Minute, func() error {
		if second.Stats().Connections < 2 {
			return errors.New("no probe has ended")
		}
		return nil
	})
	must(t, errors.Join(holder.Close(ctx), <-answered))

	first.Hold(faultproxy.ToServer)
	if err := conn.Ping(ctx); !errors.Is(err, errAbandoned) {
		t.Fatalf("a ping of the frozen host: %v", err)
	}
	must(t, ping(ctx, c))
}
