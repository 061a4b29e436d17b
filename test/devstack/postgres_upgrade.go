package devstack

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
)

// Upgrade runs pg_upgrade on the stopped server. Its next start is one of the major version, at the same address. If
// pg_upgrade refuses, the error has its output and the server stays as it was.
func (s *Server) Upgrade(ctx context.Context, version string) error {
	s.t.Helper()
	p := s.postgres()
	upgraded, err := p.upgrade(ctx, s.stack.host, version)
	if errors.Is(err, ErrUnavailable) {
		requireService(s.t, "pg_upgrade", err)
	}
	if err != nil {
		return err
	}
	p.cluster = upgraded
	p.daemon.command = func(ports []int) *exec.Cmd { return upgraded.command(ports[0], p.settings) }
	return upgraded.limitSlots()
}

// postgresTools returns a folder with a server and all its tools, which the binaries from Maven lack.
func postgresTools(ctx context.Context, h *host, version string) (string, error) {
	if bin := localPostgres(ctx, h.account, version); bin != "" {
		if _, err := os.Stat(filepath.Join(bin, "pg_upgrade")); err == nil {
			return bin, nil
		}
	}
	c, err := openCache(h.progress)
	if err != nil {
		return "", err
	}
	dir, err := condaPackage(ctx, h, c, "postgresql", version)
	return filepath.Join(dir, "bin"), err
}

// tool returns the command for a program of Postgres. It has the superuser's login.
func (c cluster) tool(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(c.bin, name), args...)
	cmd.Dir, cmd.Env = c.dir, append(serviceEnv(c.dir), "PGUSER=postgres", "PGPASSWORD="+c.password)
	return cmd
}

var withChecksums = regexp.MustCompile(`Data page checksum version: +[1-9]`)

// upgrade replaces the data folder of a stopped server with one of another major version.
func (c cluster) upgrade(ctx context.Context, h *host, version string) (cluster, error) {
	old, err := dataVersion(c.data)
	if err != nil {
		return c, err
	}
	if c.bin, err = postgresTools(ctx, h, old); err != nil {
		return c, err
	}
	next := cluster{dir: c.dir, data: c.data + "-next", password: c.password}
	if next.bin, err = postgresTools(ctx, h, version); err != nil {
		return c, err
	}
	control, err := c.tool("pg_controldata", c.data).Output()
	if err != nil {
		return c, err
	}
	var options []string
	if withChecksums.Match(control) {
		options = []string{"--data-checksums"}
	} else if postgresMajor(ctx, next.bin) >= 18 {
		options = []string{"--no-data-checksums"}
	}
	if err := errors.Join(os.RemoveAll(next.data), next.init(ctx, h, options...)); err != nil {
		return c, err
	}
	const settings = "-c wal_level=logical -c max_replication_slots=200 -c fsync=off"
	err = h.runAsService(ctx, next.tool("pg_upgrade", "--no-sync", "--old-bindir", c.bin, "--old-datadir", c.data,
		"--new-datadir", next.data, "--old-options", settings, "--new-options", settings))
	if err != nil {
		return c, err
	}
	c.bin = next.bin
	return c, errors.Join(os.RemoveAll(c.data), os.Rename(next.data, c.data))
}
