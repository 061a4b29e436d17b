package daemon

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// Baseline is a deployment before a migration, as far as a Forecast needs it. It has no secrets, and is stored as JSON
// by `check --save`.
type Baseline struct {
	Names    []string                `json:"source_tables"`
	Excluded []string                `json:"exclude_columns,omitempty"`
	Mode     string                  `json:"schema_change"`
	Except   []string                `json:"schema_change_except,omitempty"`
	Sinks    sinks.Names             `json:"sinks"`
	Models   map[string]shared.Model `json:"models,omitempty"` // by embedder
	Files    map[string]string       `json:"view_files"`       // texts by name
	Tables   []*row.Schema           `json:"tables"`           // also those of folds
}

// NewBaseline reads the view files of a configuration, and returns them with its settings and tables.
func NewBaseline(cfg *config.Config, tables []*row.Schema) (Baseline, error) {
	b := Baseline{
		Names: cfg.Source.Tables, Excluded: cfg.Source.ExcludeColumns, Mode: cfg.Source.SchemaChange, Except: cfg.Source.SchemaChangeExcept,
		Sinks: sinks.Configured(cfg), Models: map[string]shared.Model{}, Files: map[string]string{}, Tables: tables,
	}
	for name, e := range cfg.Embedders {
		b.Models[name] = shared.Model{Name: e.Model, Dimensions: e.Dimensions}
	}
	files, err := cfg.ViewFiles()
	if err != nil {
		return b, err
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return b, fmt.Errorf("read view: %w", err)
		}
		if relative, err := filepath.Rel(cfg.Dir, file); err == nil {
			file = relative
		}
		b.Files[file] = string(text)
	}
	return b, nil
}

// Validate returns an error if a baseline that was read from a file is incomplete.
func (b Baseline) Validate() error {
	broken := func(s *row.Schema) bool {
		return s == nil || slices.ContainsFunc(s.Key, func(at int) bool { return at < 0 || at >= len(s.Columns) })
	}
	if len(b.Names) == 0 || len(b.Tables) == 0 || slices.ContainsFunc(b.Tables, broken) {
		return errors.New("tables or columns are missing")
	}
	_, err := b.definitions()
	return err
}

func (b Baseline) definitions() ([]*views.Definition, error) {
	t := shared.Target{Models: b.Models}
	for name, text := range b.Files {
		t.Files = append(t.Files, shared.File{Name: name, Text: text})
	}
	return t.Definitions()
}

// running returns a later configuration with the settings of the baseline.
func (b Baseline) running(later *config.Config) *config.Config {
	cfg := *later
	cfg.Source.Tables, cfg.Source.ExcludeColumns = b.Names, b.Excluded
	cfg.Source.SchemaChange, cfg.Source.SchemaChangeExcept = b.Mode, b.Except
	cfg.Postgres = &config.Postgres{} // it can hold any view, so views compile even if their sink was removed since
	return &cfg
}
