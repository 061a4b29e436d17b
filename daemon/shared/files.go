package shared

import (
	"context"
	"fmt"
	"os"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
)

const (
	keyFiles    = "deployment/files"
	filesFormat = 1
)

// storedFiles has the texts of the files in force. They outlast the files on the disk, which a release replaces first.
type storedFiles struct {
	Format int    `json:"format"`
	Texts  []byte `json:"texts"` // see config.Texts.Pack
}

// WriteFiles stores the texts of a configuration as those in force.
func WriteFiles(ctx context.Context, store control.Store, cfg *config.Config) error {
	packed, err := cfg.Texts.Pack()
	if err == nil {
		err = jsonrecord.Write(ctx, store, keyFiles, storedFiles{filesFormat, packed})
	}
	if err != nil {
		return fmt.Errorf("store the files in force: %w", err)
	}
	return nil
}

// ReadFiles returns the stored configuration with its texts, as if it had a path. It returns nil if none is stored.
// If the error is config.Problems, the configuration is returned as far as it could be read.
func ReadFiles(ctx context.Context, store control.Store, path string) (*config.Config, error) {
	var stored storedFiles
	if found, err := jsonrecord.Read(ctx, store, keyFiles, filesFormat, &stored); err != nil || !found {
		return nil, err
	}
	texts, contracts, err := config.UnpackTexts(stored.Texts)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", keyFiles, err)
	}
	cfg, err := config.Parse(path, texts.Config, os.LookupEnv)
	if cfg != nil {
		cfg.Texts = texts
		cfg.Texts.Contracts = config.LoadContracts(contracts, cfg.Path(cfg.Events.Contracts.Dir), cfg.Events.Contracts.Compatibility)
	}
	return cfg, err
}
