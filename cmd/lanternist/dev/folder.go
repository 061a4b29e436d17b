package dev

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/pgconnect"
)

// pauseName is the owner of a folder that asks sessions to disconnect. Other owners are the names of runs.
const pauseName = "pause"

// folders are the temporary folders of one user for one database. Each is named DATABASE-OWNER-RANDOM.
type folders struct{ root, database string }

func foldersOf(cfg *config.Config) (folders, error) {
	source, err := pgconnect.Parse(cfg.Source.URL.Renewable())
	if err != nil {
		return folders{}, cfg.Problem("source.url", err.Error())
	}
	root, err := filepath.Abs(filepath.Join(os.TempDir(), fmt.Sprint("lanternist-dev-", os.Geteuid())))
	if err != nil {
		return folders{}, err
	}
	if err := os.MkdirAll(root, 0o700); err != nil {
		return folders{}, err
	}
	info, err := os.Lstat(root)
	if err != nil {
		return folders{}, err
	}
	if stat, ok := info.Sys().(*syscall.Stat_t); !ok || int(stat.Uid) != os.Geteuid() {
		return folders{}, fmt.Errorf("%s belongs to another user; remove it, or set TMPDIR to another folder", root)
	}
	host := strings.ToLower(source.Host)
	if filepath.IsAbs(host) || net.ParseIP(host).IsLoopback() {
		host = "localhost"
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%s:%d/%s", host, source.Port, source.Database))
	return folders{root, fmt.Sprintf("%x", sum[:8])}, nil
}

// create creates a folder, which is in use until lock is closed. It gets its name only when it is locked.
func (f folders) create(owner string) (dir string, lock *os.File, err error) {
	unnamed, err := os.MkdirTemp(f.root, "")
	if err != nil {
		return "", nil, err
	}
	if lock, err = os.Open(unnamed); err != nil {
		return "", nil, errors.Join(err, os.Remove(unnamed))
	}
	dir = filepath.Join(f.root, f.database+"-"+owner+"-"+filepath.Base(unnamed))
	if err = syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err == nil {
		err = os.Rename(unnamed, dir)
	}
	if err != nil {
		return "", nil, fmt.Errorf("lock %s: %w", unnamed, errors.Join(err, lock.Close(), os.Remove(unnamed)))
	}
	return dir, lock, nil
}

// list returns the owners of the folders in use, and the other folders by their owners.
func (f folders) list() (used map[string]bool, left map[string][]string, err error) {
	entries, err := os.ReadDir(f.root)
	if err != nil {
		return nil, nil, err
	}
	used, left = map[string]bool{}, map[string][]string{}
	for _, entry := range entries {
		parts := strings.Split(entry.Name(), "-")
		if len(parts) != 3 || parts[0] != f.database {
			continue
		}
		dir, owner := filepath.Join(f.root, entry.Name()), parts[1]
		switch err := probeLock(dir); {
		case err == nil:
			left[owner] = append(left[owner], dir)
		case errors.Is(err, syscall.EWOULDBLOCK):
			used[owner] = true
		case !errors.Is(err, os.ErrNotExist):
			return nil, nil, fmt.Errorf("check the lock of %s: %w", dir, err)
		}
	}
	return used, left, nil
}

// probeLock returns EWOULDBLOCK if a folder is in use.
func probeLock(dir string) error {
	file, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer file.Close()
	return syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB)
}
