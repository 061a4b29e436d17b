package pgconnect

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/internal/secret"
	"github.com/lanternist/lanternist/test/devstack"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func ping(ctx context.Context, c *Config) error {
	conn, err := c.Connect(ctx)
	if err != nil {
		return err
	}
	return errors.Join(conn.Ping(ctx), conn.Close(ctx))
}

func parsed(t *testing.T, url *secret.Value) *Config {
	t.Helper()
	c, err := Parse(url)
	must(t, err)
	return c
}

func TestInvalidURLs(t *testing.T) {
	for url, want := range map[string]string{
		"postgres://a:hunter/2@db/shop":                               "not a valid URL",
		"host=db sslcrl=revoked.pem":                                  "sslcrl=revoked.pem is not supported: remove it",
		"host=db password='hunter":                                    "not a valid URL",
		"postgres://a:hunter@db/shop?sslmode=always":                  "sslmode is invalid",
		"postgres://a:hunter@db/shop?keepalives=y&gssencmode=require": "whole number\ngssencmode=require is not supported",
	} {
		if _, err := Parse(secret.Fixed(url)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter") {
			t.Errorf("%s: %v, want %q", url, err, want)
		}
	}
}

func TestKeepalives(t *testing.T) {
	d, err := takeDialer(map[string]string{"keepalives_idle": "30", "keepalives_count": "1000"})
	if want := (net.KeepAliveConfig{Enable: true, Idle: 30 * time.Second, Interval: 10 * time.Second, Count: 127}); err != nil || d.KeepAliveConfig != want {
		t.Errorf("%+v, %v", d.KeepAliveConfig, err)
	}
	if d, err = takeDialer(map[string]string{"keepalives": "0"}); err != nil || d.KeepAliveConfig.Enable || d.KeepAlive >= 0 {
		t.Errorf("keepalives=0: %+v, %v", d, err)
	}
}

func TestSilentHostLeavesTimeForTheNext(t *testing.T) {
	t.Parallel()
	db := devstack.Postgres(t)
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer silent.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 8*time.Second)
	defer cancel()
	url := secret.Fixed(strings.Replace(db.URL(), "@", "@"+silent.Addr().String()+",", 1))
	must(t, ping(ctx, parsed(t, url)))

	conn, err := parsed(t, url).Connect(t.Context())
	must(t, err)
	defer conn.Close(t.Context())
	if order := Addresses(&conn.Config().Config); len(order) != 2 || order[1] != silent.Addr().String() {
		t.Errorf("the next connection tries %q, want the silent host last", order)
	}
}

func TestRotation(t *testing.T) {
	for _, name := range []string{"connection", "pool"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db := devstack.Postgres(t)
			first := db.LoginWithRole()
			stored := first
			c := parsed(t, secret.New(first, func() (string, error) { return stored, nil }))
			pool, err := c.Pool(func(*pgxpool.Config) {})
			must(t, err)
			defer pool.Close()
			for _, step := range []struct{ server, file, more, refusal string }{
				{server: "first", file: "first"},
				{server: "first", file: "second"},
				{server: "second", file: "second"},
				{server: "third", file: "second", refusal: "password authentication failed"},
				{server: "third", file: "third", more: "&dbname=postgres", refusal: "needs a restart"},
				{server: "third", file: "third", more: "&sslmode=always", refusal: "sslmode is invalid"},
				{server: "third", file: "third"},
			} {
				db.Exec("ALTER ROLE " + db.Name() + " PASSWORD '" + step.server + "'")
				stored = strings.Replace(first, ":first@", ":"+step.file+"@", 1) + step.more
				if pool.Reset(); name == "pool" {
					err = c.Explain(pool.Ping(t.Context()))
				} else {
					err = ping(t.Context(), c)
				}
				if (err == nil) != (step.refusal == "") || err != nil && !(errors.Is(err, secret.ErrRotating) && strings.Contains(err.Error(), step.refusal)) {
					t.Fatalf("%+v: %v", step, err)
				}
			}
		})
	}
}

func TestWrongFirstLoginIsFinal(t *testing.T) {
	url := strings.Replace(devstack.Postgres(t).LoginWithRole(), ":first@", ":wrong@", 1)
	err := ping(t.Context(), parsed(t, secret.New(url, func() (string, error) { return url, nil })))
	if !isRefusedLogin(err) || errors.Is(err, secret.ErrRotating) {
		t.Error(err)
	}
}

func TestRotationBehindPooler(t *testing.T) {
	url := devstack.PgBouncer(t, devstack.Postgres(t).LoginWithRole(), "transaction")
	must(t, ping(t.Context(), parsed(t, secret.New(strings.Replace(url, ":first@", ":old@", 1), func() (string, error) { return url, nil }))))
}

func TestUserThatOnlyThePoolerAccepts(t *testing.T) {
	t.Parallel()
	db := devstack.Postgres(t)
	first := devstack.PgBouncer(t, db.LoginWithRole(), "transaction")
	db.Exec("ALTER ROLE "+db.Name()+" NOLOGIN", "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = current_database()")
	url := secret.New(first, func() (string, error) { return strings.Replace(first, ":first@", "_b:first@", 1), nil })
	c := parsed(t, url)
	c.DefaultTimeout = time.Second
	devstack.Eventually(t, time.Minute, func() error {
		if err := ping(t.Context(), c); url.Text() == first {
			return errors.Join(errors.New("the file was not read again"), err)
		}
		return nil
	})
}

func TestPassfileIsReadAgain(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pgpass")
	must(t, os.WriteFile(file, []byte("*:*:*:*:old\n"), 0o600))
	c := parsed(t, secret.Fixed(strings.Replace(devstack.Postgres(t).LoginWithRole(), ":first@", "@", 1)+"&passfile="+file))
	must(t, os.WriteFile(file, []byte("*:*:*:*:first\n"), 0o600))
	must(t, ping(t.Context(), c))
}
