package devstack

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
)

// PostgresOptions select the Postgres of a stack.
type PostgresOptions struct {
	// URL of a server to use instead of starting one, as a superuser. Default: LANTERNIST_POSTGRES_URL
	// when the other options are not set.
	URL string
	// Version is the major version, "14" to "18". Default: the newest one whose server binaries are on this
	// machine, else 17. With Data it is the version of the data.
	Version string
	// Vectors selects Postgres 18 with pgvector 0.8, which micromamba installs from conda-forge. The extension is not
	// created in any database. Default: a server that may lack pgvector.
	Vectors bool
	// Data is the data folder of a server that was stopped in order and has the superuser "postgres". The server
	// starts with a copy of it. Default: a new folder.
	Data string
	// Settings are added to the stack's own and take precedence: wal_level=logical, max_replication_slots=200,
	// max_wal_senders=200, max_connections=500, max_slot_wal_keep_size=1TB. The default for fsync is that of Postgres, on.
	Settings map[string]string
}

var postgresSettings = map[string]string{
	"wal_level":               "logical",
	"max_replication_slots":   "200",
	"max_wal_senders":         "200",
	"max_connections":         "500",
	"listen_addresses":        "127.0.0.1",
	"unix_socket_directories": "",
	"timezone":                "UTC",
	"log_timezone":            "UTC",
	// Shared memory in the data folder is removed together with the folder, also after SIGKILL.
	"dynamic_shared_memory_type": "mmap",
}

// slotLimit is max_slot_wal_keep_size, which a first start requires. No test reaches it.
const slotLimit = "1TB"

// limitSlots puts slotLimit into the configuration file. On the command line, it would override ALTER SYSTEM.
func (c cluster) limitSlots() error {
	file, err := os.OpenFile(filepath.Join(c.data, "postgresql.conf"), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(file, "\nmax_slot_wal_keep_size = '%s'\n", slotLimit)
	return errors.Join(err, file.Close())
}

func newPostgres(ctx context.Context, h *host, opts PostgresOptions) (server, error) {
	variable := ""
	if opts.Version == "" && len(opts.Settings) == 0 && opts.Data == "" && !opts.Vectors {
		variable = "LANTERNIST_POSTGRES_URL"
	}
	if url := givenURL(opts.URL, variable); url != "" {
		return given(url), nil
	}
	if opts.Data != "" {
		var err error
		if opts.Version, err = dataVersion(opts.Data); err != nil {
			return nil, fmt.Errorf("postgres: %w", err)
		}
	}
	name, binaries := "postgres", postgresBinaries
	if opts.Vectors {
		name, binaries = "postgres-vectors", vectorBinaries
	}
	bin, err := binaries(ctx, h, opts.Version)
	if err != nil {
		return nil, fmt.Errorf("postgres %s: %w", opts.Version, err)
	}
	if opts.Version != "" {
		name += "-" + opts.Version
	}
	if n := h.postgresServers.Add(1); n > 1 {
		name += fmt.Sprintf(".%d", n)
	}
	dir, err := h.subdir(name)
	if err != nil {
		return nil, err
	}
	c := cluster{bin: bin, dir: dir, data: filepath.Join(dir, "data"), password: rand.Text()}
	switch {
	case opts.Data != "":
		err = c.copyIn(ctx, h, opts.Data)
	case testing.Testing(): // the demo starts only one server
		err = c.copyPrepared(ctx, h)
	default:
		err = c.init(ctx, h)
	}
	if err == nil {
		err = c.limitSlots()
	}
	if err != nil {
		return nil, fmt.Errorf("initialize postgres: %w", err)
	}
	settings := maps.Clone(postgresSettings)
	maps.Copy(settings, opts.Settings)
	return c.start(ctx, h, name, settings)
}

// start starts a server on the data folder.
func (c cluster) start(ctx context.Context, h *host, name string, settings map[string]string) (server, error) {
	d, err := startDaemon(ctx, h, daemonSpec{
		name:        name,
		ports:       1,
		command:     func(ports []int) *exec.Cmd { return c.command(ports[0], settings) },
		ready:       c.ready,
		url:         c.url,
		stopSignal:  syscall.SIGINT,  // fast shutdown
		endSignal:   syscall.SIGQUIT, // immediate shutdown: releases shared memory
		deathSignal: syscall.SIGQUIT,
		readyWithin: 3 * time.Minute,
		stopWithin:  30 * time.Second,
	})
	return &postgresServer{daemon: d, cluster: c, settings: settings}, err
}

// postgresServer is a server with its data folder.
type postgresServer struct {
	*daemon
	cluster
	settings map[string]string
}

func (s *postgresServer) url() string { return s.daemon.url() }

func (s *postgresServer) start(ctx context.Context) error { return s.daemon.start(ctx) }

// cluster is a Postgres data folder and the binaries that serve it.
type cluster struct {
	bin, dir, data, password string
}

var initOptions = []string{"--username", "postgres", "--auth", "scram-sha-256", "--encoding", "UTF8", "--locale", "C", "--no-sync"}

// init creates the data folder. The password keeps other users of this machine out. It also lets a client verify that
// it is connected to this server.
func (c cluster) init(ctx context.Context, h *host, options ...string) error {
	passwordFile := filepath.Join(c.dir, "password")
	if err := os.WriteFile(passwordFile, []byte(c.password), 0o600); err != nil {
		return fmt.Errorf("write password file: %w", err)
	}
	if err := h.account.own(passwordFile); err != nil {
		return err
	}
	cmd := exec.Command(filepath.Join(c.bin, "initdb"), "--pgdata", c.data, "--pwfile", passwordFile)
	cmd.Args = slices.Concat(cmd.Args, initOptions, options)
	cmd.Dir, cmd.Env = c.dir, serviceEnv(c.dir)
	return errors.Join(h.runAsService(ctx, cmd), os.Remove(passwordFile))
}

func (c cluster) command(port int, settings map[string]string) *exec.Cmd {
	args := []string{"-D", c.data, "-c", "port=" + strconv.Itoa(port)}
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		args = append(args, "-c", name+"="+settings[name])
	}
	cmd := exec.Command(filepath.Join(c.bin, "postgres"), args...)
	cmd.Dir, cmd.Env = c.dir, serviceEnv(c.dir)
	return cmd
}

func (c cluster) url(ports []int) string {
	u := url.URL{
		Scheme:   "postgres",
		User:     url.UserPassword("postgres", c.password),
		Host:     loopback(ports[0]),
		Path:     "/postgres",
		RawQuery: "sslmode=disable",
	}
	return u.String()
}

func (c cluster) ready(ctx context.Context, ports []int, _ int) error {
	conn, err := pgx.Connect(ctx, c.url(ports))
	if err != nil {
		return err
	}
	return errors.Join(conn.Ping(ctx), conn.Close(ctx))
}

// serviceEnv returns the environment of a server. It inherits only the PATH.
func serviceEnv(home string) []string {
	return []string{"PATH=" + os.Getenv("PATH"), "HOME=" + home, "TMPDIR=" + home, "LC_ALL=C", "TZ=UTC"}
}
