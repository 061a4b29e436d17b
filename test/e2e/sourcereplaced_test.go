//go:build linux

package e2e

import (
	"errors"
	"net/http"
	"net/url"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestNotReadyOnAnEmptyServer(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	db, empty := devstack.Postgres(t), devstack.PostgresServer(t, servers.PostgresOptions{})
	proxy, source := faultproxy.ForURL(t, db.URL())
	in := installMemos(t, db, source, "")
	startMemos(in)
	lead := func(to string) {
		u, err := url.Parse(to)
		check(t, err)
		proxy.SetTarget(u.Host)
		proxy.Cut()
	}
	admin, err := pgx.Connect(t.Context(), empty.URL())
	check(t, err)
	defer admin.Close(t.Context())
	_, created := admin.Exec(t.Context(), "CREATE DATABASE "+db.Name())
	_, err = admin.Exec(t.Context(), "ALTER ROLE CURRENT_USER PASSWORD '"+db.Conn(t.Context()).Config().Password+"'")
	check(t, errors.Join(created, err))

	lead(empty.URL())
	in.awaitAnswer("/v1/status", http.StatusOK, "source-other-system")
	in.awaitAnswer("/v1/views/memo/1", http.StatusServiceUnavailable, "")
	in.awaitAnswer("/readyz?for=reads", http.StatusServiceUnavailable, "cannot be read")
	in.want(t, 1, "cannot be read", "status", "--check")
	lead(db.URL())
	in.awaitAnswer("/readyz", http.StatusOK, "ready")
	in.changeMemo("back")
}
