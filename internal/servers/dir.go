package servers

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"
)

const (
	// lockFile marks the folder of a stack. Folders without it are never removed.
	lockFile = ".lanternist-stack"
	// baseLockFile is locked while the folders of stacks are created, removed or looked up.
	baseLockFile = ".lanternist-lock"
)

// Dir is the folder of one stack. As long as its owner lives, it holds a lock on a file in the folder. If the lock
// is free, the owner has ended.
type Dir struct {
	path string
	held *fileLock
}

// NewDir creates a folder for a stack in base ("" = the default). It removes the folders that dead owners have left
// there.
func NewDir(base, pattern string) (*Dir, error) {
	base, unlock, err := OpenBase(base)
	if err != nil {
		return nil, err
	}
	defer unlock()
	if err := Sweep(base); err != nil {
		return nil, err
	}
	path, err := os.MkdirTemp(base, pattern)
	if err != nil {
		return nil, fmt.Errorf("make stack folder: %w", err)
	}
	return HoldDir(path)
}

// HoldDir locks a folder for this process.
func HoldDir(path string) (*Dir, error) {
	if err := os.Chmod(path, 0o755); err != nil {
		return nil, fmt.Errorf("open stack folder to services: %w", err)
	}
	held, err := tryLock(filepath.Join(path, lockFile))
	if err != nil {
		return nil, err
	}
	if held == nil {
		return nil, fmt.Errorf("stack folder %s is in use", path)
	}
	return &Dir{path: path, held: held}, nil
}

// Remove deletes the folder. A process that is ending may still create files meanwhile.
func (d *Dir) Remove() error {
	defer d.held.unlock()
	return removeAll(d.path)
}

func removeAll(path string) error {
	deadline := time.Now().Add(5 * time.Second)
	for {
		err := os.RemoveAll(path)
		if err == nil || time.Now().After(deadline) {
			return err
		}
		time.Sleep(20 * time.Millisecond) //nolint:forbidigo // polls with a deadline: a dying server may still write
	}
}

// OpenBase creates and locks the folder that contains the folders of stacks.
func OpenBase(base string) (path string, unlock func(), err error) {
	if base == "" {
		if base, err = defaultBase(); err != nil {
			return "", nil, err
		}
	} else if base, err = filepath.Abs(base); err != nil {
		return "", nil, fmt.Errorf("stack folder: %w", err)
	}
	if err := os.MkdirAll(base, 0o755); err != nil {
		return "", nil, fmt.Errorf("make folder for stacks: %w", err)
	}
	l, err := lock(filepath.Join(base, baseLockFile))
	if err != nil {
		return "", nil, err
	}
	return base, func() { _ = l.unlock() }, nil
}

// defaultBase returns our folder under the system's temporary folder, or under /var/tmp if the services' user cannot
// reach that one.
func defaultBase() (string, error) {
	return ownFolder(os.TempDir(), "lanternist-"+strconv.Itoa(os.Geteuid()))
}

// ownFolder returns parent/name, or /var/tmp/name if the services could not reach parent. It creates the folder if
// necessary. Other users cannot write to it.
func ownFolder(parent, name string) (string, error) {
	acc, err := serviceAccount()
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(parent, 0o755); err != nil || !acc.CanReach(parent) {
		parent = "/var/tmp"
	}
	path := filepath.Join(parent, name)
	if err := os.Mkdir(path, 0o755); err != nil && !errors.Is(err, os.ErrExist) {
		return "", fmt.Errorf("make folder: %w", err)
	}
	if err := checkOwned(path); err != nil {
		return "", err
	}
	return path, nil
}

// Sweep removes the folders in base whose owners have ended. The caller holds the lock of base.
func Sweep(base string) error {
	entries, err := os.ReadDir(base)
	if err != nil {
		return fmt.Errorf("list stack folders: %w", err)
	}
	for _, entry := range entries {
		path := filepath.Join(base, entry.Name())
		if _, err := os.Lstat(filepath.Join(path, lockFile)); err != nil {
			continue // not a folder of a stack
		}
		held, err := tryLock(filepath.Join(path, lockFile))
		if err != nil || held == nil {
			continue // in use
		}
		// If this fails, the next start tries again.
		_ = os.RemoveAll(path)
		_ = held.unlock()
	}
	return nil
}

// EmptyFolder removes everything in a folder.
func EmptyFolder(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
	}
	return err
}
