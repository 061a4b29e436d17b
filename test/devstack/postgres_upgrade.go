package devstack

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"

	"github.com/lanternist/lanternist/internal/servers"
)

// Upgrade runs pg_upgrade on the stopped server. Its next start is one of the major version, at the same address. If
// pg_upgrade refuses, the error has its output and the server stays as it was.
func (s *Server) Upgrade(ctx context.Context, version string) error {
	s.t.Helper()
	p := s.postgres()
	upgraded, err := upgrade(ctx, p.Cluster, s.stack.Host(), version)
	if errors.Is(err, servers.ErrUnavailable) {
		requireService(s.t, "pg_upgrade", err)
	}
	if err != nil {
		return err
	}
	p.Cluster = upgraded
	p.Daemon.Command = func(ports []int) *exec.Cmd { return upgraded.Command(ports[0], p.Settings) }
	return upgraded.LimitSlots()
}

// postgresTools returns a folder with a server and all its tools, which the binaries from Maven lack.
func postgresTools(ctx context.Context, h *servers.Host, version string) (string, error) {
	if bin := servers.LocalPostgres(ctx, h.Account, version); bin != "" {
		if _, err := os.Stat(filepath.Join(bin, "pg_upgrade")); err == nil {
			return bin, nil
		}
	}
	dir, err := servers.CondaPackage(ctx, h, "postgresql", version)
	return filepath.Join(dir, "bin"), err
}

// tool returns the command for a program of Postgres. It has the superuser's login.
func tool(c servers.Cluster, name string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(c.Bin, name), args...)
	cmd.Dir, cmd.Env = c.Dir, append(servers.ServiceEnv(c.Dir), "PGUSER=postgres", "PGPASSWORD="+c.Password)
	return cmd
}

var withChecksums = regexp.MustCompile(`Data page checksum version: +[1-9]`)

// upgrade replaces the data folder of a stopped server with one of another major version.
func upgrade(ctx context.Context, c servers.Cluster, h *servers.Host, version string) (servers.Cluster, error) {
	old, err := servers.DataVersion(c.Data)
	if err != nil {
		return c, err
	}
	if c.Bin, err = postgresTools(ctx, h, old); err != nil {
		return c, err
	}
	next := servers.Cluster{Dir: c.Dir, Data: c.Data + "-next", Password: c.Password}
	if next.Bin, err = postgresTools(ctx, h, version); err != nil {
		return c, err
	}
	control, err := tool(c, "pg_controldata", c.Data).Output()
	if err != nil {
		return c, err
	}
	var options []string
	if withChecksums.Match(control) {
		options = []string{"--data-checksums"}
	} else if servers.PostgresMajor(ctx, next.Bin) >= 18 {
		options = []string{"--no-data-checksums"}
	}
	if err := errors.Join(os.RemoveAll(next.Data), next.Init(ctx, h, options...)); err != nil {
		return c, err
	}
	const settings = "-c wal_level=logical -c max_replication_slots=200 -c fsync=off"
	err = h.RunAsService(ctx, tool(next, "pg_upgrade", "--no-sync", "--old-bindir", c.Bin, "--old-datadir", c.Data,
		"--new-datadir", next.Data, "--old-options", settings, "--new-options", settings))
	if err != nil {
		return c, err
	}
	c.Bin = next.Bin
	return c, errors.Join(os.RemoveAll(c.Data), os.Rename(next.Data, c.Data))
}
