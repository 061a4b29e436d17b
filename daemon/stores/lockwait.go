package stores

import (
	"context"
	"errors"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
)

// DaemonLockWait is Options.LockWait for a daemon. Commands such as status open the folders while no daemon answers.
const DaemonLockWait = 5 * time.Second

const lockPollInterval = 50 * time.Millisecond

// whenUnlocked repeats open while it returns the error locked, for at most Options.LockWait.
func whenUnlocked(ctx context.Context, s *Stores, locked error, open func() error) error {
	err := open()
	if s.lockWait == 0 || !errors.Is(err, locked) {
		return err
	}
	s.log.Info("waiting for a folder that another process has open", "timeout", s.lockWait)
	for deadline := time.Now().Add(s.lockWait); errors.Is(err, locked) && time.Now().Before(deadline); err = open() {
		if stopped := backoff.Sleep(ctx, lockPollInterval); stopped != nil {
			return errors.Join(err, stopped)
		}
	}
	return err
}
