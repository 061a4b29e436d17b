package removal

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/store/cluster/pgstate"
)

// lockBackend opens the control store of a backend, and keeps daemons from starting. It returns nil if the store does
// not exist.
func (r *Remover) lockBackend(ctx context.Context) (*stores.Stores, error) {
	s, err := stores.Open(ctx, r.cfg, stores.Options{})
	if errors.Is(err, stores.ErrNothingStored) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if err := s.Lock(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// removeState drops the journal and the control store in Postgres.
func (r *Remover) removeState(ctx context.Context) error {
	c := stores.StateConfig(r.cfg)
	c.Existing = true
	state, err := pgstate.Open(ctx, c, daemon.Quiet)
	if err != nil {
		return err
	}
	return errors.Join(state.Remove(ctx), state.Close())
}

// removeStreams removes the journal and then the control store of a cluster on NATS. The duty must have been released,
// because that writes to both.
func (r *Remover) removeStreams(ctx context.Context) error {
	there, err := r.streams(ctx)
	for i := 0; err == nil && i < len(there); i++ {
		err = r.removeStream(there[i])(ctx)
	}
	return err
}

// lookLeftFolders finds the folders from which the journal was moved.
func (r *Remover) lookLeftFolders(ctx context.Context) {
	folders, err := stores.LeftFolders(ctx, r.cfg, r.journalID)
	if err != nil {
		r.keep("%s, because it cannot be read: %v", r.cfg.Path(r.cfg.Control.Dir), err)
	}
	for _, folder := range folders {
		r.lookFolder(folder, "the copy that journal move has left")
	}
}

// keepsKeys reports whether the control store must stay, because it has the keys for an archive that stays.
func (r *Remover) keepsKeys(ctx context.Context) (bool, error) {
	if r.cfg.Archive == nil || r.Archive {
		return false, nil
	}
	shared, err := stores.KeysShared(ctx, r.stored.Control)
	if err != nil {
		return false, fmt.Errorf("look for keys: %w", err)
	}
	if shared {
		r.keep("the journal and %s: without the keys there, the personal data in the archive cannot be read", r.controlPlace())
	}
	return shared, nil
}
