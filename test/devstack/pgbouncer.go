package devstack

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os/exec"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/internal/servers"
)

// PgBouncer starts a pooler in front of a database and returns the URL that leads to the database through it. mode is
// its pool_mode: "session", "transaction" or "statement". The pooler admits only the user of databaseURL, opens at most
// 20 connections to the server, and reuses the one that was released last. It ends with the test.
// settings are further lines of its configuration.
func PgBouncer(t testing.TB, databaseURL, mode string, settings ...string) string {
	t.Helper()
	return ownServer(t, "pgbouncer", func(ctx context.Context, h *servers.Host) (*servers.Daemon, error) {
		return newPgBouncer(ctx, h, databaseURL, mode, settings)
	}).URL()
}

func newPgBouncer(ctx context.Context, h *servers.Host, databaseURL, mode string, settings []string) (*servers.Daemon, error) {
	binary, err := exec.LookPath("pgbouncer")
	if err != nil {
		if binary, err = exec.LookPath("/usr/sbin/pgbouncer"); err != nil { // Debian's place, which is not on every PATH
			return nil, fmt.Errorf("%w: %w", servers.ErrUnavailable, err)
		}
	}
	server, err := pgconn.ParseConfig(databaseURL)
	if err != nil {
		return nil, err
	}
	dir, err := h.Subdir("pgbouncer")
	if err != nil {
		return nil, err
	}
	quoted := func(text string) string { return `"` + strings.ReplaceAll(text, `"`, `""`) + `"` }
	if _, err := h.WriteFile(dir, "users", quoted(server.User)+" "+quoted(server.Password)+"\n"); err != nil {
		return nil, err
	}
	authentication := "scram-sha-256"
	if server.Password == "" {
		authentication = "trust"
	}
	pooled := func(ports []int) string {
		u := url.URL{
			Scheme: "postgres", User: url.UserPassword(server.User, server.Password), Host: servers.Loopback(ports[0]),
			Path: "/" + server.Database, RawQuery: "sslmode=disable",
		}
		return u.String()
	}
	return servers.StartDaemon(ctx, h, servers.Spec{
		Name: "pgbouncer",
		Dir:  dir,
		Command: func(ports []int) *exec.Cmd {
			cmd := exec.Command(binary, "pgbouncer.ini")
			_, cmd.Err = h.WriteFile(dir, "pgbouncer.ini", fmt.Sprintf(pgBouncerSettings, server.Host, server.Port, ports[0], authentication, mode)+strings.Join(settings, "\n")+"\n")
			return cmd
		},
		Ready: func(ctx context.Context, ports []int, _ int) error {
			conn, err := pgconn.Connect(ctx, pooled(ports))
			if err != nil {
				return err
			}
			return errors.Join(conn.Ping(ctx), conn.Close(ctx))
		},
		URL: pooled,
	})
}

const pgBouncerSettings = `[databases]
* = host=%s port=%d

[pgbouncer]
listen_addr = 127.0.0.1
listen_port = %d
unix_socket_dir =
auth_type = %s
auth_file = users
pool_mode = %s
server_login_retry = 1
`
