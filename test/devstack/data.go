package devstack

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// copyIn copies the data of a stopped server to a folder of the stack, for the account that the servers run as.
func (h *host) copyIn(from, to string) error {
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		return fmt.Errorf("copy data: %w", err)
	}
	return h.account.ownAll(to)
}

// ownAll gives the account a folder and everything in it.
func (a *account) ownAll(dir string) error {
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return a.own(path)
	})
}

// Database returns an existing database of the stack's server, such as one from the option Data.
func (s *Stack) Database(t testing.TB, name string) *Database {
	t.Helper()
	return &Database{t: t, name: name, admin: s.Postgres()}
}

// dataVersion returns the major version that a Postgres data folder belongs to. No other version can read it.
func dataVersion(data string) (string, error) {
	text, err := os.ReadFile(filepath.Join(data, "PG_VERSION"))
	if err != nil {
		return "", fmt.Errorf("version of the data: %w", err)
	}
	return strings.TrimSpace(string(text)), nil
}

// copyIn creates the data folder as a copy of another one, whose superuser is "postgres". It protects the server with a
// password, as init does.
func (c cluster) copyIn(ctx context.Context, h *host, from string) error {
	if err := h.copyIn(from, c.data); err != nil {
		return err
	}
	if err := os.Chmod(c.data, 0o700); err != nil { // the server refuses a folder that others can read
		return err
	}
	access := "local all,replication all scram-sha-256\nhost all,replication all 127.0.0.1/32 scram-sha-256\n"
	if err := c.write(h, "pg_hba.conf", access); err != nil {
		return err
	}
	cmd := exec.Command(filepath.Join(c.bin, "postgres"), "--single", "-D", c.data, "-F", "-c", "wal_level=logical", "postgres")
	cmd.Dir, cmd.Env = c.dir, serviceEnv(c.dir)
	cmd.Stdin = strings.NewReader("ALTER ROLE postgres PASSWORD '" + c.password + "'\n")
	return h.runAsService(ctx, cmd)
}
