package cdc

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
)

// A query that is interrupted makes pgconn ask the server to cancel it. A daemon that stops has no time to wait for that.
func TestCloseDoesNotWaitForASilentServer(t *testing.T) {
	proxy, url := faultproxy.ForURL(t, devstack.Postgres(t).URL())
	conn, err := Connect(t.Context(), Config{URL: url})
	if err != nil {
		t.Fatal(err)
	}
	proxy.Hold(faultproxy.ToClient)
	before := proxy.Stats().Bytes[faultproxy.ToServer]
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	answered := make(chan error, 1)
	go func() {
		_, err := conn.Exec(ctx, "SELECT 1")
		answered <- err
	}()
	devstack.Eventually(t, time.Minute, func() error {
		if proxy.Stats().Bytes[faultproxy.ToServer] == before {
			return errors.New("the query was not sent")
		}
		return nil
	})
	proxy.Hold(faultproxy.Both)
	cancel()
	if err := <-answered; err == nil {
		t.Fatal("the server has answered")
	}
	closeConn(conn.PgConn())
	select {
	case <-conn.PgConn().CleanupDone():
		t.Error("closing has waited for the end of the cancel request")
	default:
	}
	proxy.Cut()
	<-conn.PgConn().CleanupDone()
}
