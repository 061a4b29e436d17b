package shared

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/yamlfile"
	"github.com/lanternist/lanternist/views"
)

// maxViewBytes limits the view files of a cluster together. As JSON, they must fit into one value of the control store.
const maxViewBytes = 3 << 20

// Target has the tables and views that a cluster is to run. It is immutable once it is stored.
type Target struct {
	Tables    []string          `json:"tables"` // as in source.tables
	Files     []File            `json:"files"`
	Placement map[string]string `json:"placement,omitempty"` // the preferred node, by view
	Models    map[string]Model  `json:"models,omitempty"`    // by embedder
	StandIns  map[string]string `json:"stand_ins,omitempty"` // see callers.StandIns
	// KeepData means that the apply which stored the target keeps the documents of removed views.
	KeepData bool `json:"keep_data,omitempty"`
}

// MarshalJSON adds the member edition, which is part of the stored form. Without it, a node of an earlier release
// compiles the files to other views.
func (t Target) MarshalJSON() ([]byte, error) {
	type members Target
	return json.Marshal(struct {
		members
		Edition int `json:"edition"`
	}{members(t), 2027})
}

// Model is the part of an embedder that belongs to the definitions of its views.
type Model struct {
	Name       string `json:"name"`
	Dimensions int    `json:"dimensions"`
}

// File is a file that declares views.
type File struct {
	Name string `json:"name"` // relative to the configuration; only for messages
	Text string `json:"text"`
}

// TargetOf returns the view files of a configuration. It refuses only what Definitions would overlook in a stored
// text, and leaves all other mistakes to that.
func TargetOf(cfg *config.Config) (*Target, error) {
	files, err := cfg.Texts.Views.OrRead(cfg.ViewFiles)
	if err != nil {
		return nil, err
	}
	t, size := &Target{Tables: cfg.Source.Tables}, 0
	if len(cfg.Embedders) > 0 {
		t.Models = map[string]Model{}
	}
	for name, e := range cfg.Embedders {
		t.Models[name] = Model{e.Model, e.Dimensions}
	}
	if cfg.Cluster != nil {
		t.Placement = cfg.Cluster.Views
	}
	for _, file := range files {
		path, text := file.Path, file.Text
		if file.Err != nil {
			return nil, fmt.Errorf("read view: %w", file.Err)
		}
		if size += len(text); size > maxViewBytes {
			return nil, cfg.Problem("views", fmt.Sprintf("the view files of a cluster may have at most %v together", config.Size(maxViewBytes)))
		}
		if err := yamlfile.CheckRetired(path, text); err != nil {
			return nil, err
		}
		if relative, err := filepath.Rel(cfg.Dir, path); err == nil {
			path = relative
		}
		t.Files = append(t.Files, File{Name: filepath.ToSlash(path), Text: string(text)})
	}
	return t, nil
}

// Definitions parses the views. Its error has every problem of every file.
func (t *Target) Definitions() (defs []*views.Definition, err error) {
	var errs []error
	for _, f := range t.Files {
		some, err := views.ParseStoredFile(f.Name, f.Text)
		defs, errs = append(defs, some...), append(errs, err)
	}
	for _, def := range defs {
		name, _ := def.Embedder()
		if m, ok := t.Models[name]; ok {
			def.UseModel(m.Name, m.Dimensions)
		}
	}
	return defs, errors.Join(errs...)
}

// Equal reports whether two targets have the same content. Either may be nil.
func (t *Target) Equal(other *Target) bool {
	if t == nil || other == nil {
		return t == other
	}
	return slices.Equal(t.Tables, other.Tables) && slices.Equal(t.Files, other.Files) && maps.Equal(t.Placement, other.Placement) &&
		maps.Equal(t.Models, other.Models) && maps.Equal(t.StandIns, other.StandIns)
}

// Differences names the settings and the views that differ between two targets. A view with errors counts as missing.
func (t *Target) Differences(other *Target) (names []string) {
	if !slices.Equal(slices.Sorted(slices.Values(t.Tables)), slices.Sorted(slices.Values(other.Tables))) {
		names = append(names, "source.tables")
	}
	if !maps.Equal(t.Placement, other.Placement) {
		names = append(names, "cluster.views")
	}
	for _, view := range differingKeys(t.sources(), other.sources()) {
		names = append(names, "view "+view)
	}
	return names
}

// Names returns the names of the views, in order.
func (t *Target) Names() []string { return slices.Sorted(maps.Keys(t.sources())) }

// sources returns the text of each view that can be parsed.
func (t *Target) sources() map[string]string {
	defs, _ := t.Definitions() // apply and check report the errors
	texts := map[string]string{}
	for _, def := range defs {
		texts[def.Name] = def.Text()
	}
	return texts
}

// differingKeys returns the sorted keys that one map lacks, or that have different values.
func differingKeys(a, b map[string]string) []string {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(keys)
	return slices.DeleteFunc(slices.Compact(keys), func(key string) bool { return a[key] == b[key] })
}
