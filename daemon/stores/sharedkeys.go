package stores

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/erasure"
	"github.com/lanternist/lanternist/store/privacy/keys"
)

// oldFolder is the folder in which the keys were before they became entries of the control store. It may not exist.
type oldFolder struct {
	cfg  keys.Config
	log  *slog.Logger
	open *keys.Store // set while its keys are not copied yet
}

// openSharedKeys opens the keys in the control store. Until a writer has copied them there, it also opens their folder.
func openSharedKeys(ctx context.Context, s *Stores, record []byte) (Sealing, error) {
	c, err := keysConfig(s)
	if err != nil {
		return Sealing{}, err
	}
	old := &oldFolder{cfg: c, log: s.log}
	switch {
	case keys.IsShared(record):
	case keys.Exist(c.Dir):
		inFolder, err := openFolderKeys(ctx, s, record)
		if err != nil {
			return Sealing{}, err
		}
		old.open = inFolder.Keys
	case len(record) > 0:
		return Sealing{}, diag.BadInput(fmt.Errorf("the keys of personal data (%s) are still in a folder, and %s does not have them; "+
			"first start the node that has the folder, which copies them to the journal's servers, or let privacy.keys.dir name it", record, c.Dir))
	}
	shared, err := keys.OpenShared(ctx, keys.SharedConfig{Control: s.Control, Master: c.Master, Folder: old.open})
	if errors.Is(err, keys.ErrMaster) {
		return Sealing{}, diag.BadInput(err)
	}
	if err != nil {
		return Sealing{}, err
	}
	s.OnClose(shared.Close)
	return Sealing{Keys: shared, recorded: keys.IsShared(record), old: old}, nil
}

// share creates the shared keys, or copies them from their folder and closes it. It returns how many it has copied.
func (s Sealing) share(ctx context.Context) (int, error) {
	copied, err := s.Keys.Share(ctx)
	folder := s.old.open
	if err != nil || folder == nil {
		return copied, err
	}
	s.old.open = nil
	s.old.log.Info("keys copied to the control store; their folder can be removed", "keys", copied, "folder", s.old.cfg.Dir)
	return copied, folder.Close()
}

// ShareKeys copies the folder of keys of a configuration into a control store that has all other entries of the
// deployment. It returns the number of keys. It does nothing without a privacy section, or if the keys are there already.
func ShareKeys(ctx context.Context, cfg *config.Config, to control.Store) (copied int, err error) {
	if cfg.Privacy == nil {
		return 0, nil
	}
	record, _, err := to.Get(ctx, keys.Record)
	if err != nil {
		return 0, err
	}
	s := &Stores{Control: to, cfg: cfg, log: quiet}
	defer func() { err = errors.Join(err, s.Close()) }()
	opened, err := openSharedKeys(ctx, s, record)
	if err != nil {
		return 0, err
	}
	return opened.share(ctx)
}

// KeysShared reports whether a control store has the keys of personal data.
func KeysShared(ctx context.Context, kv control.Store) (bool, error) {
	record, _, err := kv.Get(ctx, keys.Record)
	return keys.IsShared(record), err
}

// EraseOldKeys destroys the keys of erased subjects in the folder from which they were copied into the control store. It
// does nothing if this machine has no such folder.
func (s *Stores) EraseOldKeys(ctx context.Context) (err error) {
	old := s.Sealing.old
	if old == nil || !keys.Exist(old.cfg.Dir) {
		return nil
	}
	folder := old.open
	if folder == nil {
		if folder, err = keys.Open(old.cfg); errors.Is(err, keys.ErrMaster) {
			return nil // it belongs to another deployment
		} else if err != nil {
			return fmt.Errorf("%w; the control store has the keys now, so the folder can be removed", err)
		}
		defer func() { err = errors.Join(err, folder.Close()) }()
	}
	records, err := erasure.Records(ctx, s.Control)
	if err != nil {
		return err
	}
	for _, r := range records {
		for _, k := range r.Keys {
			if err := destroyIfThere(folder, k.Ref); err != nil {
				return err
			}
		}
	}
	return nil
}

// destroyIfThere destroys a key if a folder has it. Keys that were made after the copy are missing there.
func destroyIfThere(folder *keys.Store, ref keys.Ref) error {
	_, err := folder.Get(ref)
	if errors.Is(err, keys.ErrErased) || errors.Is(err, keys.ErrLost) {
		return nil
	}
	if err == nil {
		_, err = folder.Destroy(ref)
	}
	return err
}
