package demo

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/examples/storefront"
	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/internal/secret"
)

// A PageServer runs the example page of examples/storefront: its backend, and the daemon from which it reads.
//
// The backend serves the page's files, signs tokens, and writes orders. It never reads documents for the page. It has
// no login: a visitor may act as either customer, so it listens only on loopback.
//
// The page has its own daemon and database, because an access section makes every caller of a daemon send a credential.

// PageOptions configure a PageServer. All are required.
type PageOptions struct {
	Database string // URL of an empty database, whose name is also that of the slot
	Dir      string // an empty or missing directory, for the daemon's files
	API      string // address on which the daemon listens
}

// PageServer is the running backend of the page.
type PageServer struct {
	// URL is the address of the page.
	URL string

	backend *backend
	file    string // the daemon's configuration
	stop    func() error
}

// StartPage creates the tables, writes the daemon's files, and starts the backend on a free port.
func StartPage(ctx context.Context, o PageOptions) (_ *PageServer, err error) {
	database, err := pgconnect.Parse(secret.Fixed(o.Database))
	if err != nil {
		return nil, fmt.Errorf("the page's database: %w", err)
	}
	pool, err := database.Pool(func(*pgxpool.Config) {})
	if err != nil {
		return nil, fmt.Errorf("connect to the page's database: %w", err)
	}
	defer func() {
		if err != nil {
			pool.Close()
		}
	}()
	if err := createTables(ctx, pool); err != nil {
		return nil, fmt.Errorf("create the page's tables: %w", err)
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, fmt.Errorf("start the page's backend: %w", err)
	}
	b := &backend{pool: pool, api: "http://" + o.API, secret: rand.Text() + rand.Text()}
	b.port = fmt.Sprint(listener.Addr().(*net.TCPAddr).Port)
	s := &PageServer{URL: "http://" + listener.Addr().String() + "/", backend: b}
	s.SetTokenLifetime(tokenLifetime)
	s.file, err = configure(o.Dir, map[string]string{
		"DATABASE_URL": o.Database, "SLOT": pool.Config().ConnConfig.Database, "LISTEN": o.API, "PAGE_PORT": b.port, "JWT_SECRET": b.secret,
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("configure the page's daemon: %w", err), listener.Close())
	}
	s.stop = serve(&http.Server{Handler: b.handler(), ReadTimeout: time.Minute}, listener)
	return s, nil
}

func createTables(ctx context.Context, pool *pgxpool.Pool) error {
	schema, err := storefront.Files.ReadFile("schema.sql")
	if err != nil {
		return err
	}
	_, err = pool.Exec(ctx, string(schema))
	return err
}

// configure writes the example's views and configuration, and returns the path of the latter. Each variable becomes a
// reference to a file, so that the environment of the process stays as it is.
func configure(dir string, variables map[string]string) (string, error) {
	views, err := fs.Sub(storefront.Files, "views")
	if err != nil {
		return "", err
	}
	if err := os.CopyFS(filepath.Join(dir, "views"), views); err != nil {
		return "", err
	}
	template, err := storefront.Files.ReadFile("lanternist.yaml")
	if err != nil {
		return "", err
	}
	text := os.Expand(string(template), func(name string) string {
		path := filepath.Join(dir, name)
		err = errors.Join(err, os.WriteFile(path, []byte(variables[name]), 0o600))
		return "${file:" + path + "}"
	})
	file := filepath.Join(dir, "lanternist.yaml")
	return file, errors.Join(err, os.WriteFile(file, []byte(text), 0o600))
}

// SetTokenLifetime sets how long the tokens are valid that the backend signs from now on.
func (s *PageServer) SetTokenLifetime(d time.Duration) { s.backend.lifetime.Store(int64(d)) }

// RunDaemon runs the page's daemon until ctx ends or the daemon fails. It calls ready when the view is built. It may be
// called again after it has returned.
func (s *PageServer) RunDaemon(ctx context.Context, log func(config.Log) *slog.Logger, ready func()) (err error) {
	cfg, err := config.Load(s.file)
	if err != nil {
		return err
	}
	d, err := daemon.OpenDeployment(ctx, cfg, log(cfg.Log), daemon.Options{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	return d.While(ctx, func(running context.Context, n *daemon.Daemon) error {
		if err := n.WaitUntilRunning(running, nil); err != nil {
			return err
		}
		ready()
		<-running.Done()
		return nil
	})
}

// Close stops the backend.
func (s *PageServer) Close() error {
	defer s.backend.pool.Close()
	return s.stop()
}
