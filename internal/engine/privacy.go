package engine

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/domain"
	"github.com/lanternist/lanternist/erasure"
	"github.com/lanternist/lanternist/internal/base/disk"
	"github.com/lanternist/lanternist/journal"
	"github.com/lanternist/lanternist/privacy"
	"github.com/lanternist/lanternist/privacy/keys"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/schemas"
)

// keyKeys is the control store's key for the ID of the folder with the encryption keys.
const keyKeys = "privacy/keys"

// Sealing has the personal columns of a configuration and the keys for them.
type Sealing struct {
	rules privacy.Rules
	keys  *keys.Store // nil without a privacy section
	// sealer encrypts; nil without keys.
	sealer *privacy.Sealer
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
		return s, BadInput(fmt.Errorf("privacy.keys.key: %w", err))
	}
	dir := cfg.Path(cfg.Privacy.Keys.Dir)
	if s.keys, err = keys.Open(keys.Config{Dir: dir, Master: master, Disk: on}); err != nil {
		return s, err
	}
	if err := checkKeyFolder(ctx, kv, s.keys, dir); err != nil {
		return s, errors.Join(err, s.keys.Close())
	}
	if _, err := erasure.Again(ctx, kv, s.keys); err != nil {
		return s, errors.Join(err, s.keys.Close())
	}
	s.rules = rulesOf(cfg.Privacy)
	s.sealer = privacy.NewSealer(s.rules, s.keys, registry)
	s.Schemas = journal.WithSealer(registry, s.sealer)
	return s, nil
}

// Close closes the keys.
func (s *Sealing) Close() error {
	if s.keys == nil {
		return nil
	}
	return s.keys.Close()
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
		return BadInput(fmt.Errorf("%s holds other keys (%s) than those that personal data was sealed with (%s); let privacy.keys.dir name their folder, or restore it",
			dir, k.ID(), known))
	}
	return nil
}

func rulesOf(c *config.Privacy) privacy.Rules {
	rules := privacy.Rules{}
	for kind, tables := range c.Subjects {
		rules[kind] = map[string]privacy.Table{}
		for name, t := range tables {
			rules[kind][name] = privacy.Table{ID: t.ID, Prefix: t.Prefix, Columns: t.Columns}
		}
	}
	return rules
}

// CheckPrivacy checks the personal columns of the configuration against the captured tables.
func CheckPrivacy(cfg *config.Config, catalog []*row.Schema, versions privacy.Versions) error {
	if cfg.Privacy == nil {
		return nil
	}
	var problems config.Problems
	for _, m := range rulesOf(cfg.Privacy).Misfits(catalog, versions) {
		path := "privacy.subjects." + m.Kind + "." + m.Table
		if m.Field != "" {
			path += "." + m.Field
		}
		problems = append(problems, cfg.Problem(path, m.Text))
	}
	if len(problems) > 0 {
		return problems
	}
	return nil
}

// ClearFolds warns of folds that may store in clear text what is encrypted in their events.
func ClearFolds(cfg *config.Config, declared []*domain.Fold) (warnings []Problem) {
	if cfg.Privacy == nil {
		return nil
	}
	rules := rulesOf(cfg.Privacy)
	for _, f := range declared {
		name := f.Schema().QualifiedName()
		for _, kind := range slices.Sorted(maps.Keys(rules)) {
			events, sealed := rules[kind][domain.EventStoreTable]
			_, named := rules[kind][name]
			if streams := f.Category + "-"; !sealed || named || !strings.HasPrefix(streams, events.Prefix) && !strings.HasPrefix(events.Prefix, streams) {
				continue
			}
			warnings = append(warnings, Problem{
				Where: "privacy", Warning: true, What: fmt.Sprintf("what %s says of a %s is sealed, and %s may repeat it in clear text", domain.EventStoreTable, kind, name),
				Fix: fmt.Sprintf("name the fold's personal columns in privacy.subjects.%s: {%s: {id: id, columns: […]}}", kind, name),
			})
		}
	}
	return warnings
}
