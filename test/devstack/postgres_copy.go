package devstack

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/servers"
)

// copyTimeout is the longest time for copying a data folder.
const copyTimeout = 2 * time.Minute

// DataCopy is a copy of a server's data folder.
type DataCopy struct {
	dir string
}

// Copy stops the server in order, copies its data and starts it again.
func (s *Server) Copy() DataCopy {
	s.t.Helper()
	p := s.postgres()
	to := filepath.Join(p.Dir, fmt.Sprintf("copy-%d", time.Now().UnixNano()))
	s.whileStopped(func(ctx context.Context) error { return copyData(ctx, p.Cluster, s.stack.Host(), p.Data, to) })
	return DataCopy{dir: to}
}

// Restore stops the server, replaces its data with a copy, and starts it. With recovery the copy is restored like a
// base backup: the server has lost its replication slots and continues on a new timeline.
func (s *Server) Restore(c DataCopy, recovery bool) {
	s.t.Helper()
	p := s.postgres()
	s.whileStopped(func(ctx context.Context) error {
		if err := os.RemoveAll(p.Data); err != nil {
			return err
		}
		if err := copyData(ctx, p.Cluster, s.stack.Host(), c.dir, p.Data); err != nil || !recovery {
			return err
		}
		return errors.Join(
			servers.EmptyFolder(filepath.Join(p.Data, "pg_replslot")),
			p.WriteFile(s.stack.Host(), "recovery.signal", ""),
			configure(p.Cluster, s.stack.Host(), "restore_command = 'false'"))
	})
	// During a recovery, the server already accepts sessions that read.
	Eventually(s.t, copyTimeout, func() error {
		conn, err := pgx.Connect(s.t.Context(), s.URL())
		if err != nil {
			return err
		}
		defer conn.Close(s.t.Context())
		_, err = conn.Exec(s.t.Context(), "SELECT pg_current_wal_lsn()")
		return err
	})
}

// Standby creates a standby from a copy of the server's data and starts it. The server is stopped for a moment. The
// standby streams through a replication slot of the primary. From Postgres 17 on, it also has copies of the primary's
// failover slots. These slots then send only changes that the standby has received.
func (s *Server) Standby(t testing.TB) *Server {
	t.Helper()
	p := s.postgres()
	const slot = "standby"
	ctx, cancel := context.WithTimeout(context.Background(), copyTimeout)
	defer cancel()
	admin := DatabaseOf(t, s.stack, "postgres").Exec
	admin("SELECT pg_create_physical_replication_slot('" + slot + "', true)")
	dir, err := s.stack.Host().Subdir(filepath.Base(p.Dir) + "-standby")
	if err != nil {
		t.Fatal(err)
	}
	c := servers.Cluster{Bin: p.Bin, Dir: dir, Data: filepath.Join(dir, "data"), Password: p.Password}
	s.whileStopped(func(ctx context.Context) error { return copyData(ctx, c, s.stack.Host(), p.Data, c.Data) })
	u, err := url.Parse(s.URL())
	if err != nil {
		t.Fatal(err)
	}
	settings := maps.Clone(p.Settings)
	settings["primary_conninfo"] = fmt.Sprintf("host=%s port=%s user=postgres password=%s dbname=postgres sslmode=disable", u.Hostname(), u.Port(), p.Password)
	settings["primary_slot_name"], settings["hot_standby_feedback"] = slot, "on"
	synchronized := servers.PostgresMajor(ctx, p.Bin) >= 17
	if synchronized {
		settings["sync_replication_slots"] = "on"
	}
	if err := errors.Join(servers.EmptyFolder(filepath.Join(c.Data, "pg_replslot")), c.WriteFile(s.stack.Host(), "standby.signal", "")); err != nil {
		t.Fatal(err)
	}
	started, err := c.Start(ctx, s.stack.Host(), filepath.Base(dir), settings)
	if err != nil {
		t.Fatalf("start standby: %v", err)
	}
	if synchronized {
		admin("ALTER SYSTEM SET synchronized_standby_slots = '"+slot+"'", "SELECT pg_reload_conf()")
	}
	return &Server{t: t, stack: s.stack.With(started)}
}

// Promote makes a standby the primary and returns when it accepts writes.
func (s *Server) Promote() {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), copyTimeout)
	defer cancel()
	conn := DatabaseOf(s.t, s.stack, "postgres").connect(ctx)
	defer conn.Close(ctx)
	var done bool
	if err := conn.QueryRow(ctx, "SELECT pg_promote(true, 60)").Scan(&done); err != nil || !done {
		s.t.Fatalf("promote: %t, %v", done, err)
	}
}

// PauseReceiver stops the process of a standby that receives the log (SIGSTOP). Its connection stays open.
func (s *Server) PauseReceiver() (resume func()) {
	s.t.Helper()
	ctx := s.t.Context()
	conn := DatabaseOf(s.t, s.stack, "postgres").connect(ctx)
	defer conn.Close(ctx)
	var pid int
	Eventually(s.t, copyTimeout, func() error {
		return conn.QueryRow(ctx, "SELECT pid FROM pg_stat_wal_receiver WHERE status = 'streaming'").Scan(&pid)
	})
	send := func(signal syscall.Signal) {
		if err := servers.SignalGroup(pid, signal); err != nil { // each process of Postgres leads its own group
			s.t.Error(err)
		}
	}
	send(syscall.SIGSTOP)
	resume = sync.OnceFunc(func() { send(syscall.SIGCONT) })
	s.t.Cleanup(resume)
	return resume
}

// Same returns the database with the same name on another server, such as a standby.
func (d *Database) Same(s *Server) *Database { return &Database{t: d.t, name: d.name, admin: s.URL()} }

func (s *Server) postgres() *servers.Postgres {
	s.t.Helper()
	p, ok := s.stack.OwnPostgres()
	if !ok {
		s.t.Fatal("the server was given by URL: its data is not ours")
	}
	return p
}

// whileStopped calls do while the server is shut down.
func (s *Server) whileStopped(do func(context.Context) error) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), copyTimeout)
	defer cancel()
	for _, step := range []func(context.Context) error{s.Stop, do, s.Start} {
		if err := step(ctx); err != nil {
			s.t.Fatal(err)
		}
	}
}

// copyData copies a data folder. The copy has the same owner.
func copyData(ctx context.Context, c servers.Cluster, h *servers.Host, from, to string) error {
	cmd := exec.Command("cp", "-Rp", from, to)
	cmd.Dir = c.Dir
	return h.RunAsService(ctx, cmd)
}

// configure adds a line to the server's configuration.
func configure(c servers.Cluster, h *servers.Host, line string) error {
	file := filepath.Join(c.Data, "postgresql.auto.conf")
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	return c.WriteFile(h, "postgresql.auto.conf", string(text)+line+"\n")
}
