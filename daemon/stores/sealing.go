package stores

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/daemon/sensitive"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/erasure"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/privacy"
	"github.com/lanternist/lanternist/store/privacy/keys"
)

// Sealing has the personal columns of a configuration and the keys for them.
type Sealing struct {
	Rules privacy.Rules
	Keys  *keys.Store // nil without a privacy section
	// Sealer encrypts; nil without keys.
	Sealer *privacy.Sealer
	// Schemas are the registered definitions. With them, encrypted values can be read, and withheld ones cannot.
	Schemas journal.Schemas

	recorded bool       // the control store identifies Keys
	old      *oldFolder // nil unless Keys are shared
}

// openSealing opens the keys. They are in the control store in a cluster, with a journal in Postgres, and after they
// were once copied there. Otherwise they are in their folder.
func openSealing(ctx context.Context, s *Stores) error {
	s.Withholding = NewWithholding(s.cfg, s.Registry)
	s.Sealing.Schemas = s.Withholding
	c := s.cfg.Privacy
	if err := ReadExclusions(ctx, s); err != nil || c == nil {
		return err
	}
	record, _, err := s.Control.Get(ctx, keys.Record)
	if err != nil {
		return err
	}
	open := openFolderKeys
	if s.cfg.Cluster != nil || s.cfg.Journal.InPostgres() || keys.IsShared(record) {
		open = openSharedKeys
	}
	opened, err := open(ctx, s, record)
	if err != nil {
		return err
	}
	opened.Rules = sensitive.PrivacyRules(c)
	opened.Sealer = privacy.NewSealer(opened.Rules, opened.Keys, s.Registry)
	opened.Schemas = journal.WithSealer(s.Withholding, opened.Sealer)
	s.Sealing = opened
	return nil
}

// keysConfig returns the configuration of the folder of keys.
func keysConfig(s *Stores) (keys.Config, error) {
	c := s.cfg.Privacy.Keys
	master, err := c.Master()
	if err != nil {
		return keys.Config{}, diag.BadInput(fmt.Errorf("privacy.keys.key: %w", err))
	}
	return keys.Config{Dir: s.cfg.Path(c.Dir), Master: master, Disk: s.disks.control}, nil
}

// openFolderKeys opens the folder that record identifies. If it is an older copy, it destroys the keys of erased subjects
// again, because not even a reader may use them.
func openFolderKeys(ctx context.Context, s *Stores, record []byte) (Sealing, error) {
	c, err := keysConfig(s)
	if err != nil {
		return Sealing{}, err
	}
	var folder *keys.Store
	err = whenUnlocked(ctx, s, keys.ErrLocked, func() (err error) {
		folder, err = keys.Open(c)
		return err
	})
	if err != nil {
		return Sealing{}, err
	}
	s.OnClose(folder.Close)
	if len(record) > 0 && string(record) != folder.ID() {
		return Sealing{}, diag.BadInput(fmt.Errorf("%s holds other keys (%s) than those that personal data was sealed with (%s); let privacy.keys.dir name their folder, or restore it",
			c.Dir, folder.ID(), record))
	}
	if _, err := erasure.Again(ctx, s.Control, folder); err != nil {
		return Sealing{}, err
	}
	return Sealing{Keys: folder, recorded: len(record) > 0}, nil
}

// recordKeyFolder stores the identity of the keys, so that others are refused from now on. Shared keys are first copied
// from their folder, if they had one.
func (s Sealing) recordKeyFolder(ctx context.Context, kv control.Store) error {
	switch {
	case s.Keys == nil || s.recorded:
		return nil
	case s.Keys.Shared():
		_, err := s.share(ctx)
		return err
	}
	return kv.Put(ctx, keys.Record, []byte(s.Keys.ID()))
}
