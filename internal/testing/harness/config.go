package harness

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/base/starter"
)

// ofDeployment lists the settings of init that each test chooses itself. All others reach every test. The retention is
// the default of a journal in a folder, and does not fit other journals.
var ofDeployment = []string{
	"source.url", "source.slot", "source.tables", "journal.dir", "journal.retention.age", "journal.retention.size",
	"elasticsearch.url", "elasticsearch.prefix", "redis.url", "redis.prefix", "postgres.url", "postgres.schema",
	"http.listen", "views",
}

// Setting is one value of a file.
type Setting struct {
	Path  string // keys, separated by dots
	Value string // YAML on one line
}

// Config returns a lanternist.yaml with each setting of init that the text does not name.
func Config(text string) (string, error) {
	settings, err := Settings()
	if err != nil {
		return "", err
	}
	return Add(text, settings...)
}

// View is Config for a file of views. Lines keep their numbers up to the end of the first view.
func View(text string) (string, error) {
	settings, err := settingsOf("values: sql")
	if err != nil {
		return "", err
	}
	return Add(text, settings...)
}

// MustConfig is Config for a test.
func MustConfig(t testing.TB, text string) string {
	t.Helper()
	text, err := Config(text)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// MustView is View for a test.
func MustView(t testing.TB, text string) string {
	t.Helper()
	text, err := View(text)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// Complete applies Config to the lanternist.yaml of a folder, and View to its files views/*.yaml.
func Complete(t testing.TB, dir string) {
	t.Helper()
	rewrite := func(file string, edit func(testing.TB, string) string) error {
		text, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		return os.WriteFile(file, []byte(edit(t, string(text))), 0o600)
	}
	views, err := filepath.Glob(filepath.Join(dir, "views", "*.yaml"))
	for _, file := range views {
		err = errors.Join(err, rewrite(file, MustView))
	}
	if err := errors.Join(err, rewrite(filepath.Join(dir, "lanternist.yaml"), MustConfig)); err != nil {
		t.Fatal(err)
	}
}

// Settings returns the settings that Config adds.
func Settings() ([]Setting, error) {
	// No file of init has all three sinks.
	return settingsOf(starter.Config{}.Text() + "---\n" + starter.Config{Name: "n", Elasticsearch: "e", Redis: "r"}.Text())
}

// settingsOf returns each setting of a text once, except those of a deployment.
func settingsOf(text string) (settings []Setting, err error) {
	roots, err := parse(text)
	var walk func(path string, n *yaml.Node)
	walk = func(path string, n *yaml.Node) {
		if n.Kind == yaml.MappingNode && len(n.Content) > 0 {
			for pair := range slices.Chunk(n.Content, 2) {
				walk(strings.TrimPrefix(path+"."+pair[0].Value, "."), pair[1])
			}
			return
		}
		if slices.Contains(ofDeployment, path) {
			return
		}
		value, failed := yaml.Marshal(&yaml.Node{Kind: n.Kind, Style: n.Style | yaml.FlowStyle, Value: n.Value, Content: n.Content})
		err = errors.Join(err, failed)
		if s := (Setting{path, strings.TrimSpace(string(value))}); !slices.Contains(settings, s) {
			settings = append(settings, s)
		}
	}
	for _, root := range roots {
		walk("", root)
	}
	return settings, err
}
