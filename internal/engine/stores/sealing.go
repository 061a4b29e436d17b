package stores

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/erasure"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/journal"
	"github.com/lanternist/lanternist/privacy"
	"github.com/lanternist/lanternist/privacy/keys"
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

	recorded bool // the control store has the ID of Keys
}

// openSealing opens the keys that the configuration names. If their folder is an older copy, it destroys the keys of
// erased subjects again, because not even a reader may use them.
func openSealing(ctx context.Context, s *Stores) error {
	s.Sealing.Schemas = s.Registry
	c := s.cfg.Privacy
	if c == nil {
		return nil
	}
	master, err := c.Keys.Master()
	if err != nil {
		return badinput.Mark(fmt.Errorf("privacy.keys.key: %w", err))
	}
	dir := s.cfg.Path(c.Keys.Dir)
	folder, err := keys.Open(keys.Config{Dir: dir, Master: master, Disk: s.disks.control})
	if err != nil {
		return err
	}
	s.OnClose(folder.Close)
	known, found, err := s.Control.Get(ctx, keyKeys)
	if err != nil {
		return err
	}
	if found && string(known) != folder.ID() {
		return badinput.Mark(fmt.Errorf("%s holds other keys (%s) than those that personal data was sealed with (%s); let privacy.keys.dir name their folder, or restore it",
			dir, folder.ID(), known))
	}
	if _, err := erasure.Again(ctx, s.Control, folder); err != nil {
		return err
	}
	rules := PrivacyRules(c)
	sealer := privacy.NewSealer(rules, folder, s.Registry)
	s.Sealing = Sealing{Rules: rules, Keys: folder, Sealer: sealer, Schemas: journal.WithSealer(s.Registry, sealer), recorded: found}
	return nil
}

// recordKeyFolder stores the ID of the folder of keys, so that another folder is refused from now on.
func (s Sealing) recordKeyFolder(ctx context.Context, kv control.Store) error {
	if s.Keys == nil || s.recorded {
		return nil
	}
	return kv.Put(ctx, keyKeys, []byte(s.Keys.ID()))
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
