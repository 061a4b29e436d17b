package servers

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
	"time"

	"github.com/jackc/pgx/v5"
)

// PostgresOptions select the Postgres of a stack. If none but Init is set, LANTERNIST_POSTGRES_URL can name a server
// to use instead, as a superuser.
type PostgresOptions struct {
	// Version is the major version, "14" to "18". Default: the newest one whose server binaries are on this
	// machine, else 17. With Data it is the version of the data.
	Version string
	// Vectors selects Postgres 18 with pgvector 0.8, which micromamba installs from conda-forge. The extension is not
	// created in any database. Default: a server that may lack pgvector.
	Vectors bool
	// Data is the data folder of a server that was stopped in order and has the superuser "postgres". The server
	// starts with a copy of it. Default: a new folder.
	Data string
	// Init creates the data folder if Data is not set. Default: initdb.
	Init func(context.Context, Cluster, *Host) error
	// Settings are added to the stack's own and take precedence: wal_level=logical, max_replication_slots=200,
	// max_wal_senders=200, max_connections=500, max_slot_wal_keep_size=1TB. The default for fsync is that of Postgres, on.
	Settings map[string]string
}

// PostgresSettings are the default settings of a server. They must not be modified.
var PostgresSettings = map[string]string{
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

// SlotLimit is max_slot_wal_keep_size, which a first start requires. No test reaches it.
const SlotLimit = "1TB"

// LimitSlots puts SlotLimit into the configuration file. On the command line, it would override ALTER SYSTEM.
func (c Cluster) LimitSlots() error {
	file, err := os.OpenFile(filepath.Join(c.Data, "postgresql.conf"), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(file, "\nmax_slot_wal_keep_size = '%s'\n", SlotLimit)
	return errors.Join(err, file.Close())
}

// StartPostgres starts a server on a host, unless the environment gives one.
func StartPostgres(ctx context.Context, h *Host, opts PostgresOptions) (Server, error) {
	isDefault := opts.Version == "" && len(opts.Settings) == 0 && opts.Data == "" && !opts.Vectors
	if url := os.Getenv("LANTERNIST_POSTGRES_URL"); url != "" && isDefault {
		return given(url), nil
	}
	if opts.Data != "" {
		var err error
		if opts.Version, err = DataVersion(opts.Data); err != nil {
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
	dir, err := h.Subdir(name)
	if err != nil {
		return nil, err
	}
	c := Cluster{Bin: bin, Dir: dir, Data: filepath.Join(dir, "data"), Password: rand.Text()}
	switch {
	case opts.Data != "":
		err = c.CopyIn(ctx, h, opts.Data)
	case opts.Init != nil:
		err = opts.Init(ctx, c, h)
	default:
		err = c.Init(ctx, h)
	}
	if err == nil {
		err = c.LimitSlots()
	}
	if err != nil {
		return nil, fmt.Errorf("initialize postgres: %w", err)
	}
	settings := maps.Clone(PostgresSettings)
	maps.Copy(settings, opts.Settings)
	return c.Start(ctx, h, name, settings)
}

// Start starts a server on the data folder.
func (c Cluster) Start(ctx context.Context, h *Host, name string, settings map[string]string) (Server, error) {
	d, err := StartDaemon(ctx, h, Spec{
		Name:        name,
		Dir:         c.Dir,
		Command:     func(ports []int) *exec.Cmd { return c.Command(ports[0], settings) },
		Ready:       c.ready,
		URL:         c.URL,
		StopSignal:  syscall.SIGINT,  // fast shutdown
		EndSignal:   syscall.SIGQUIT, // immediate shutdown: releases shared memory
		DeathSignal: syscall.SIGQUIT,
		ReadyWithin: 3 * time.Minute,
		StopWithin:  30 * time.Second,
	})
	return &Postgres{Daemon: d, Cluster: c, Settings: settings}, err
}

// Postgres is a server with its data folder.
type Postgres struct {
	*Daemon
	Cluster
	Settings map[string]string
}

// URL returns the superuser's URL of the database postgres.
func (s *Postgres) URL() string { return s.Daemon.URL() }

// Start starts the stopped server again.
func (s *Postgres) Start(ctx context.Context) error { return s.Daemon.Start(ctx) }

// Cluster is a Postgres data folder and the binaries that serve it.
type Cluster struct {
	Bin, Dir, Data, Password string
}

// InitOptions are the arguments of initdb for every data folder.
var InitOptions = []string{"--username", "postgres", "--auth", "scram-sha-256", "--encoding", "UTF8", "--locale", "C", "--no-sync"}

// Init creates the data folder. The password keeps other users of this machine out. It also lets a client verify that
// it is connected to this server.
func (c Cluster) Init(ctx context.Context, h *Host, options ...string) error {
	passwordFile, err := h.WriteFile(c.Dir, "password", c.Password)
	if err != nil {
		return fmt.Errorf("write password file: %w", err)
	}
	cmd := exec.Command(filepath.Join(c.Bin, "initdb"), "--pgdata", c.Data, "--pwfile", passwordFile)
	cmd.Args = slices.Concat(cmd.Args, InitOptions, options)
	cmd.Dir, cmd.Env = c.Dir, ServiceEnv(c.Dir)
	return errors.Join(h.RunAsService(ctx, cmd), os.Remove(passwordFile))
}

// Command returns the command that runs a server on the data folder.
func (c Cluster) Command(port int, settings map[string]string) *exec.Cmd {
	args := []string{"-D", c.Data, "-c", "port=" + strconv.Itoa(port)}
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		args = append(args, "-c", name+"="+settings[name])
	}
	return exec.Command(filepath.Join(c.Bin, "postgres"), args...)
}

// URL returns the superuser's URL of a server on the first of the ports.
func (c Cluster) URL(ports []int) string {
	u := url.URL{
		Scheme:   "postgres",
		User:     url.UserPassword("postgres", c.Password),
		Host:     Loopback(ports[0]),
		Path:     "/postgres",
		RawQuery: "sslmode=disable",
	}
	return u.String()
}

func (c Cluster) ready(ctx context.Context, ports []int, _ int) error {
	conn, err := pgx.Connect(ctx, c.URL(ports))
	if err != nil {
		return err
	}
	return errors.Join(conn.Ping(ctx), conn.Close(ctx))
}

// ServiceEnv returns the environment of a server. It inherits only the PATH.
func ServiceEnv(home string) []string {
	return []string{"PATH=" + os.Getenv("PATH"), "HOME=" + home, "TMPDIR=" + home, "LC_ALL=C", "TZ=UTC"}
}
