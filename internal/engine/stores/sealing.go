package stores

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/erasure"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/internal/base/disk"
	"github.com/lanternist/lanternist/journal"
	"github.com/lanternist/lanternist/privacy"
	"github.com/lanternist/lanternist/privacy/keys"
	"github.com/lanternist/lanternist/schemas"
)

// keyKeys is the control store's key for the ID of the folder with the encryption keys.
const keyKeys = "privacy/keys"

// Sealing has the personal columns of a configuration and the keys for them.
type Sealing struct {
	Rules privacy.Rules
	Keys  *keys.Store // nil without a privacy section
	// Sealer encrypts; nil without keys.
	Sealer *privacy.Sealer
	// Schemas are the registered definitions. With them, encrypted values can be read.
	Schemas journal.Schemas
}

// OpenSealing opens the keys that the configuration names. The caller closes them.
func OpenSealing(ctx context.Context, cfg *config.Config, kv control.Store, registry *schemas.Registry, on *disk.Disk) (s Sealing, err error) {
	s.Schemas = registry
	if cfg.Privacy == nil {
		return s, nil
	}
	master, err := cfg.Privacy.Keys.Master()
	if err != nil {
		return s, badinput.Mark(fmt.Errorf("privacy.keys.key: %w", err))
	}
	dir := cfg.Path(cfg.Privacy.Keys.Dir)
	if s.Keys, err = keys.Open(keys.Config{Dir: dir, Master: master, Disk: on}); err != nil {
		return s, err
	}
	if err := checkKeyFolder(ctx, kv, s.Keys, dir); err != nil {
		return s, errors.Join(err, s.Keys.Close())
	}
	if _, err := erasure.Again(ctx, kv, s.Keys); err != nil {
		return s, errors.Join(err, s.Keys.Close())
	}
	s.Rules = PrivacyRules(cfg.Privacy)
	s.Sealer = privacy.NewSealer(s.Rules, s.Keys, registry)
	s.Schemas = journal.WithSealer(registry, s.Sealer)
	return s, nil
}

// Close closes the keys.
func (s *Sealing) Close() error {
	if s.Keys == nil {
		return nil
	}
	return s.Keys.Close()
}

// checkKeyFolder refuses a folder of keys that this journal was not encrypted with.
func checkKeyFolder(ctx context.Context, kv control.Store, k *keys.Store, dir string) error {
	known, found, err := kv.Get(ctx, keyKeys)
	switch {
	case err != nil:
		return err
	case !found:
		return kv.Put(ctx, keyKeys, []byte(k.ID()))
	case string(known) != k.ID():
		return badinput.Mark(fmt.Errorf("%s holds other keys (%s) than those that personal data was sealed with (%s); let privacy.keys.dir name their folder, or restore it",
			dir, k.ID(), known))
	}
	return nil
}

// PrivacyRules returns the personal columns of a privacy section.
func PrivacyRules(c *config.Privacy) privacy.Rules {
	rules := privacy.Rules{}
	for kind, tables := range c.Subjects {
		rules[kind] = map[string]privacy.Table{}
		for name, t := range tables {
			rules[kind][name] = privacy.Table{ID: t.ID, Prefix: t.Prefix, Columns: t.Columns}
		}
	}
	return rules
}
