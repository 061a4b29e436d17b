package servers

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// copyIn copies the data of a stopped server to a folder of the stack, for the account that the servers run as.
func (h *Host) copyIn(from, to string) error {
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		return fmt.Errorf("copy data: %w", err)
	}
	return h.Account.OwnAll(to)
}

// OwnAll gives the account a folder and everything in it.
func (a *Account) OwnAll(dir string) error {
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return a.Own(path)
	})
}

// DataVersion returns the major version that a Postgres data folder belongs to. No other version can read it.
func DataVersion(data string) (string, error) {
	text, err := os.ReadFile(filepath.Join(data, "PG_VERSION"))
	if err != nil {
		return "", fmt.Errorf("version of the data: %w", err)
	}
	return strings.TrimSpace(string(text)), nil
}

// CopyIn creates the data folder as a copy of another one, whose superuser is "postgres". It protects the server with a
// password, as Init does.
func (c Cluster) CopyIn(ctx context.Context, h *Host, from string) error {
	if err := h.copyIn(from, c.Data); err != nil {
		return err
	}
	if err := os.Chmod(c.Data, 0o700); err != nil { // the server refuses a folder that others can read
		return err
	}
	access := "local all,replication all scram-sha-256\nhost all,replication all 127.0.0.1/32 scram-sha-256\n"
	if err := c.WriteFile(h, "pg_hba.conf", access); err != nil {
		return err
	}
	cmd := exec.Command(filepath.Join(c.Bin, "postgres"), "--single", "-D", c.Data, "-F", "-c", "wal_level=logical", "postgres")
	cmd.Dir, cmd.Env = c.Dir, ServiceEnv(c.Dir)
	cmd.Stdin = strings.NewReader("ALTER ROLE postgres PASSWORD '" + c.Password + "'\n")
	return h.RunAsService(ctx, cmd)
}

// WriteFile writes a file of the data folder.
func (c Cluster) WriteFile(h *Host, name, text string) error {
	_, err := h.WriteFile(c.Data, name, text)
	return err
}
