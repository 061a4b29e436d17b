package dev

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/diag"
)

// pauseTimeout limits the wait for sessions to disconnect.
const pauseTimeout = time.Minute

// errPaused ends a session, or keeps it from starting.
var errPaused = errors.New("paused")

// Pause disconnects this user's runs from the configured database, runs a command, and returns its exit code.
func Pause(ctx context.Context, o Options, words []string) (code int, err error) {
	if err := checkCommand(words); err != nil {
		return 0, err
	}
	_, f, err := loadFolders(o.File)
	if err != nil {
		return 0, err
	}
	dir, lock, err := f.create(pauseName)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.Remove(dir), lock.Close()) }()
	ctx, cancel := context.WithTimeoutCause(ctx, pauseTimeout, fmt.Errorf("a run of lanternist dev has not disconnected within %v; stop it", pauseTimeout))
	defer cancel()
	for {
		used, _, err := f.list()
		if err != nil {
			return 0, err
		}
		if delete(used, pauseName); len(used) == 0 {
			return execute(ctx, words, nil)
		}
		if err := backoff.Sleep(ctx, pollInterval); err != nil {
			return 0, err
		}
	}
}

// loadFolders returns a configuration and the folders of its database.
func loadFolders(file string) (*config.Config, folders, error) {
	cfg, err := config.Load(file)
	if err != nil {
		return nil, folders{}, diag.BadInput(err)
	}
	f, err := foldersOf(cfg)
	return cfg, f, err
}

// checkPause returns errPaused while sessions must stay disconnected.
func (f folders) checkPause() error {
	used, _, err := f.list()
	if used[pauseName] {
		return errPaused
	}
	return err
}
